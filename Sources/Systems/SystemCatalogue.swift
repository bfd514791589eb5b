public import Autodidact
import Synchronization

/// The catalogue of all published systems; a new one is a file in the folder of its family and a name here.
public enum SystemCatalogue {
    /// Every system of this module, by family, the plainest first.
    public static let all: [SystemEntry] =
        baselines + selfTraining + preferences + reinforcement + critics + search + agents + corrections + coEvolution + monitoring
        + beyondLanguage

    private static let baselines = [
        SystemEntry(ExpertIteration.self), SystemEntry(GRPO.self), SystemEntry(CorrectionSFT.self), SystemEntry(FromUse.self),
        SystemEntry(SFT.self), SystemEntry(OnlineRFT.self), SystemEntry(PseudoLabels.self), SystemEntry(Teacher.self),
        SystemEntry(PromptNotes.self), SystemEntry(TrainedJudge.self), SystemEntry(SelfInstruct.self), SystemEntry(HardEM.self),
        SystemEntry(RankedDrafts.self), SystemEntry(Practice.self),
    ]

    private static let selfTraining = [
        SystemEntry(RAFT.self), SystemEntry(NFT.self), SystemEntry(MSTaR.self), SystemEntry(BSTaR.self), SystemEntry(Sharpening.self),
        SystemEntry(SelfSampledSolutions.self), SystemEntry(LiST.self), SystemEntry(PerStepDPO.self), SystemEntry(CYCLE.self),
        SystemEntry(LeDex.self), SystemEntry(RISE.self), SystemEntry(SELF.self), SystemEntry(PIT.self), SystemEntry(ISC.self),
        SystemEntry(FourHabits.self), SystemEntry(S3cMath.self), SystemEntry(LEMMA.self), SystemEntry(SelfCodeAlign.self),
        SystemEntry(TTSIStudy.self),
    ]

    private static let preferences = [
        SystemEntry(DPO.self), SystemEntry(KTO.self), SystemEntry(SCL.self), SystemEntry(CREAM.self), SystemEntry(TSR.self),
        SystemEntry(OnlineRLHF.self), SystemEntry(SPPO.self), SystemEntry(UPO.self), SystemEntry(SelfReinforce.self),
        SystemEntry(MCTSDPO.self), SystemEntry(SRPO.self), SystemEntry(EVOLVE.self), SystemEntry(RISEErrors.self),
        SystemEntry(SuperCorrect.self), SystemEntry(SelfRationalization.self), SystemEntry(DirectionalPreference.self),
        SystemEntry(RLHS.self), SystemEntry(Anyprefer.self), SystemEntry(EVA.self),
    ]

    private static let reinforcement = [
        SystemEntry(SEC.self), SystemEntry(SCoRe.self), SystemEntry(SSRZero.self), SystemEntry(CoPG.self), SystemEntry(ReMix.self),
        SystemEntry(SPEAR.self), SystemEntry(ReSeek.self), SystemEntry(EvoScale.self), SystemEntry(SPOC.self), SystemEntry(EvolRL.self),
        SystemEntry(RLCCF.self), SystemEntry(AMFT.self),
    ]

    private static let critics = [
        SystemEntry(InternalConsistency.self), SystemEntry(ConfidenceCritique.self), SystemEntry(RewardRanker.self),
        SystemEntry(PTrueStudy.self), SystemEntry(CriticBenchStudy.self), SystemEntry(CorrectBenchStudy.self),
        SystemEntry(EditScoreStudy.self), SystemEntry(RealCriticStudy.self), SystemEntry(GenerationVsChoiceStudy.self),
        SystemEntry(SPC.self), SystemEntry(SPCT.self), SystemEntry(MathCritique.self),
    ]

    private static let monitoring = [
        SystemEntry(MisevolutionStudy.self), SystemEntry(InfiniteLRStudy.self), SystemEntry(TIPREGOStudy.self),
        SystemEntry(BehaviouralScienceStudy.self), SystemEntry(InstructionTuningShiftStudy.self),
        SystemEntry(
            survey: "survey-self-evolving-agents", name: "Survey of self-evolving agents", arxiv: "2507.21046",
            summary: "a taxonomy of what evolves, when and how, mapped to this program"),
        SystemEntry(
            survey: "survey-agent-evolution", name: "Survey of agent evolution", arxiv: "2508.07407",
            summary: "one loop for all systems and three laws, mapped to this program"),
    ]

    private static let search = [
        SystemEntry(AlphaLLM.self), SystemEntry(ReSTMCTS.self), SystemEntry(SelfDebugStudy.self),
        SystemEntry(IterativeDeepeningStudy.self), SystemEntry(RAINStudy.self), SystemEntry(SEAgentStudy.self),
        SystemEntry(SWESearchStudy.self), SystemEntry(LyraStudy.self),
        SystemEntry(CyberVStudy.self),
        SystemEntry(AutoEvolve.self), SystemEntry(SRGenStudy.self),
    ]

    private static let agents = [
        SystemEntry(AgentR.self), SystemEntry(AgentGym.self), SystemEntry(LTMOMNEStudy.self), SystemEntry(ChemAgentStudy.self),
        SystemEntry(GUIReflection.self), SystemEntry(UIGenie.self), SystemEntry(WebEvolver.self), SystemEntry(NExTSearch.self),
        SystemEntry(CoSC.self), SystemEntry(SMART.self), SystemEntry(SymAgent.self), SystemEntry(ImbueStudy.self),
        SystemEntry(Cradle.self), SystemEntry(EvoPresent.self),
    ]

    private static let corrections = [SystemEntry(DROC.self), SystemEntry(FeedbackMarkovStudy.self)]

    private static let coEvolution = [
        SystemEntry(Agent0.self), SystemEntry(C2Evo.self), SystemEntry(SelfRedTeam.self), SystemEntry(CoMAS.self), SystemEntry(XLand.self),
        SystemEntry(AgentEvolver.self),
    ]

    private static let beyondLanguage = [
        SystemEntry(GroupwiseRegretStudy.self), SystemEntry(FairOneSidedStudy.self), SystemEntry(OnlineMatchingStudy.self),
        SystemEntry(ReLoop2Study.self), SystemEntry(MateChoiceGPStudy.self), SystemEntry(RLGStudy.self), SystemEntry(SurgicalFeedback.self),
        SystemEntry(SLIM.self), SystemEntry(OneReward.self), SystemEntry(ASPL.self), SystemEntry(PSEC.self), SystemEntry(R2SE.self),
        SystemEntry(ReLIC.self), SystemEntry(Agent0VL.self), SystemEntry(ViPERStudy.self), SystemEntry(SRUMStudy.self),
    ]

    /// The systems of `all`, and those that other modules have added; names are looked up among these.
    public static var known: [SystemEntry] {
        entries.withLock { entries in
            let additions = pending.withLock { additions -> [@Sendable () -> [SystemEntry]] in
                defer { additions.removeAll() }
                return additions
            }
            for system in additions.flatMap({ $0() }) {
                if let place = entries.firstIndex(where: { $0.slug == system.slug }) {
                    entries[place] = system
                } else {
                    entries.append(system)
                }
            }
            return entries
        }
    }

    private static let entries = Mutex(all)
    private static let pending = Mutex<[@Sendable () -> [SystemEntry]]>([])

    /// Adds the systems of another module, for the rest of the process; each replaces a known one of its slug.
    ///
    /// The next use of `known` evaluates the argument, which must therefore not read `known` itself.
    package static func add(_ systems: @autoclosure @escaping @Sendable () -> [SystemEntry]) { pending.withLock { $0.append(systems) } }

    /// The system of a slug; nil if there is none.
    public static func system(named slug: String) -> SystemEntry? { known.first { $0.slug == slug } }

    /// The description of a metric that generations record; nil if no recipe explains it.
    public static func metric(named name: String) -> MetricCard? {
        metrics[name] ?? RecipeCatalogue.known.flatMap { $0.metrics }.first { $0.name == name }
    }

    private static let metrics = Dictionary(
        (MetricCard.shared + RecipeCatalogue.all.flatMap { $0.metrics }).map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
}

/// The catalogue of the systems that have a study.
public enum StudyCatalogue {
    /// Every study, in the order of the systems.
    public static let all: [any Study] = SystemCatalogue.all.compactMap(\.study)

    /// The studies of `SystemCatalogue.known`.
    public static var known: [any Study] { SystemCatalogue.known.compactMap(\.study) }

    /// The study of a slug.
    ///
    /// - Throws: `UnknownStudy` with the slug that was probably meant.
    public static func study(named slug: String) throws(UnknownStudy) -> any Study {
        for study in known where study.card.slug == slug { return study }
        throw UnknownStudy(slug: slug, nearest: nearestName(to: slug, among: known.map(\.card.slug)))
    }
}

/// The error for a name that is not a study.
public struct UnknownStudy: Error, Hashable, Sendable, CustomStringConvertible {
    /// The requested name.
    public let slug: String
    /// The closest name of a study, if one is close.
    public let nearest: String?

    /// One sentence for people.
    public var description: String {
        if let system = SystemCatalogue.system(named: slug), system.form == .survey {
            return "'\(slug)' is a survey and has no experiment to run; see \(system.file)"
        }
        return "there is no study '\(slug)'; " + (nearest.map { "did you mean '\($0)'?" } ?? "see 'autodidact recipes'")
    }
}
