import Autodidact
import Texts

/// The guide from the data that a user has, and the result that they want, to a few systems.
///
/// ```swift
/// import Systems
///
/// for advice in try SystemGuide.advice(have: "answers", want: "accuracy") {
///     print(advice.command ?? "", advice.recommended.map(\.slug))
/// }
/// ```
public enum SystemGuide {
    /// A kind of data or model that a user has.
    public struct Situation: Sendable {
        /// The value of `--have`.
        public let name: String
        /// A description that completes "You have …".
        public let summary: String
        /// The goals that can be reached from it, the most common first.
        public let goals: [Goal]

        init(_ name: String, _ summary: String, _ goals: [Goal]) { (self.name, self.summary, self.goals) = (name, summary, goals) }
    }

    /// A result that a user wants in a situation, with the systems that serve it.
    public struct Goal: Sendable {
        /// The value of `--want`.
        public let name: String
        /// A description that completes "You want …".
        public let summary: String
        /// The page of the manual, as a path in the repository.
        public let page: String
        /// The slugs of the systems to try first, in that order.
        public let recommended: [String]
        /// The slugs of the other systems that serve it.
        public let others: [String]
        /// A limit or a measured result to know beforehand; nil if there is none.
        public let note: String?
        /// The arguments of the command to try before any single system; nil if there is none.
        let start: String?
        /// The arguments for the recommended systems whose usual command does not fit this goal, by slug.
        let arguments: [String: String]

        init(
            _ name: String, _ summary: String, page: String, start: String? = nil, recommended: [String], others: [String] = [],
            arguments: [String: String] = [:], note: String? = nil
        ) {
            (self.name, self.summary, self.page, self.start) = (name, summary, "docs/\(page).md", start)
            (self.recommended, self.others, self.arguments, self.note) = (recommended, others, arguments, note)
        }
    }

    /// The advice for one goal in one situation.
    public struct Advice: Sendable, Hashable, Encodable {
        /// The name of the situation.
        public let have: String
        /// The name of the goal.
        public let want: String
        /// The goal, in words.
        public let summary: String
        /// The command to try before any single system; nil if there is none.
        public let command: String?
        /// A limit or a measured result to know beforehand; nil if there is none.
        public let note: String?
        /// The page of the manual, as a path in the repository.
        public let page: String
        /// The systems to try first, in that order.
        public let recommended: [Suggestion]
        /// The other systems that serve the goal.
        public let others: [Suggestion]
    }

    /// A system in a piece of advice.
    public struct Suggestion: Sendable, Hashable, Encodable {
        /// The name on the command line.
        public let slug: String
        /// A description in one sentence.
        public let summary: String
        /// The verdict of its study; nil if none is recorded.
        public let verdict: StudyVerdict?
        /// A result of its study that the verdict alone would hide; nil if there is none.
        public let finding: StudyFinding?
        /// The verdict, or the reason why there is none, in a word or two.
        public let standing: String
        /// Its result on a real model; nil if none is recorded.
        public let realModel: RealModelLead?
        /// The command that uses it, or else that runs its study; nil for a survey.
        public let command: String?

        init(_ system: SystemEntry, arguments: String?) {
            (slug, summary, verdict, standing) = (system.slug, system.summary, system.verdict, system.standing)
            finding = system.finding
            realModel = RecordedLeads.bySlug[system.slug]
            let own = system.ownUse.commands.map(\.line)
            let naming = own.first { $0.split(separator: " ").contains(system.slug[...]) }
            command = arguments.map(commandLine) ?? naming ?? own.first ?? system.study.map { _ in commandLine("study " + system.slug) }
        }
    }

    /// The error for a name that is no situation, or no goal of the situation.
    public struct UnknownName: Error, Hashable, Sendable, CustomStringConvertible {
        /// One sentence with the nearest name, and all names.
        public let description: String

        init(_ name: String, option: String, among names: [String], context: String = "") {
            let guess = nearestName(to: name, among: names).map { "did you mean '\($0)'? It takes" } ?? "it takes"
            description = "\(option) does not take '\(name.shown)'\(context); \(guess) \(names.joined(separator: ", "))"
        }
    }

    /// Every situation: those of language models, then those of numbers.
    public static let situations = training + using + numbers

    /// The advice for every goal that matches, in the order of the guide.
    ///
    /// It leaves out systems that are not in `SystemCatalogue.known`, and goals that then have none.
    ///
    /// - Parameters:
    ///   - have: The name of a situation; nil for all.
    ///   - want: The name of a goal; nil for all.
    /// - Throws: `UnknownName` with the name that was probably meant.
    public static func advice(have: String? = nil, want: String? = nil) throws(UnknownName) -> [Advice] {
        try advice(have: have, want: want, among: SystemCatalogue.known)
    }

    /// The same with only these systems.
    static func advice(have: String?, want: String?, among systems: [SystemEntry]) throws(UnknownName) -> [Advice] {
        let chosen = situations.filter { have == nil || $0.name == have }
        if let have, chosen.isEmpty { throw UnknownName(have, option: "--have", among: situations.map(\.name)) }
        let goals = chosen.flatMap(\.goals).map(\.name)
        if let want, !goals.contains(want) {
            throw UnknownName(want, option: "--want", among: Set(goals).sorted(), context: have.map { " with --have \($0)" } ?? "")
        }
        return chosen.flatMap { situation in
            situation.goals.filter { want == nil || $0.name == want }.compactMap { advice(for: $0, in: situation, among: systems) }
        }
    }

    private static func advice(for goal: Goal, in situation: Situation, among systems: [SystemEntry]) -> Advice? {
        func suggestions(_ slugs: [String]) -> [Suggestion] {
            slugs.compactMap { slug in systems.first { $0.slug == slug } }.map { Suggestion($0, arguments: goal.arguments[$0.slug]) }
        }
        let (recommended, others) = (suggestions(goal.recommended), suggestions(goal.others))
        guard !recommended.isEmpty || !others.isEmpty else { return nil }
        return Advice(
            have: situation.name, want: goal.name, summary: goal.summary, command: goal.start.map(commandLine), note: goal.note,
            page: goal.page, recommended: recommended, others: others)
    }

    private static func commandLine(_ arguments: String) -> String { OwnUse.Command.line(of: arguments) }
}

extension SystemEntry {
    /// Whether it is a recipe that can run on a language model; `sail` needs a denoiser.
    public var isLanguageRecipe: Bool { recipe.map { !($0 is any NeedsPluginModel.Type) } ?? false }
}
