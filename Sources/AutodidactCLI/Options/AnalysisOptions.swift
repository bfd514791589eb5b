import ArgumentParser
import Autodidact
import Composition
import LanguageModel
import Tensors

/// The options with which `study` analyses a model on a task.
struct AnalysisOptions: ParsableArguments {
    @Option(help: "\(TaskOptions.help)") var task: String?

    @OptionGroup var own: OwnTaskOptions
    @OptionGroup var job: JobOptions
    @OptionGroup var played: HarnessOptions
    @OptionGroup var levels: LevelOptions
    @OptionGroup var programs: ProgramOptions

    @Option(help: ArgumentHelp("Analyse the model with this adapter, a directory in PEFT's format.", valueName: "dir"))
    var adapter: String?

    @Option(help: "Held-out problems. (default: the analysis' own)", transform: WholeNumber.reader(1...CountLimits.items))
    var problems: Int?

    @Option(
        name: .customLong("k"), help: "Samples of each problem. (default: the analysis' own)",
        transform: WholeNumber.reader(1...CountLimits.samples))
    var samplesPerProblem: Int?

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("For rlg: the weights to compare with 1, the adapter; 0 is its base. (default: 0,0.5,1.5,2)", valueName: "w"),
        transform: Self.weights)
    var guidance: [[Float]] = []

    @Option(help: ArgumentHelp("For realcritic: also measure this model as a critic of --model.", valueName: "model"))
    var critic: String?

    @Option(help: ArgumentHelp("\(ConversationHelp.text). (default: \(ConversationFormat.automatic))", valueName: "format"))
    var conversation: String?

    @OptionGroup var precision: PrecisionOptions
    @OptionGroup var elsewhere: ElsewhereOptions
    @OptionGroup var resumption: ResumptionOptions

    func validate() throws {
        try precision.validateWithoutPredictors()
        if let conversation { try ConversationHelp.check(conversation) }
    }

    /// The first given option that needs `--task`.
    var firstGiven: String? {
        let options = [
            ("--level", !levels.numbers.isEmpty), ("--unsafe-exec", programs.isUnconfined), ("--adapter", adapter != nil),
            ("--problems", problems != nil), ("--k", samplesPerProblem != nil), ("--guidance", !guidance.isEmpty),
            ("--conversation", conversation != nil), ("--weights", precision.uses8BitWeights), ("--precision", precision.products != nil),
            ("--set", !elsewhere.assignments.isEmpty), ("--api-key-file", elsewhere.remote.keyFile != nil), ("--resume", resumption.resume),
            ("--critic", critic != nil),
        ]
        return own.firstGiven ?? job.firstGiven ?? played.harness?.options.first?.name ?? options.first(where: \.1)?.0
    }

    /// The analysis of that name.
    func request(_ name: String, model: String, output: String?) -> AnalysisRequest {
        var subject = ModelRequest(
            model, adapter: adapter, conversation: conversation ?? ConversationFormat.automatic, settings: elsewhere.assignments)
        subject.precision = precision.products
        var request = AnalysisRequest(name, model: subject, task: job.adding(to: own.request(task)), problems: problems)
        (request.samplesPerProblem, request.levels, request.guidance) = (samplesPerProblem, levels.numbers, guidance.flatMap(\.self))
        (request.uses8BitWeights, request.resumes, request.critic) = (precision.uses8BitWeights, resumption.resume, critic)
        (request.isUnconfined, request.output, request.task.harness) = (programs.isUnconfined, output, played.harness)
        return request
    }

    /// Reads one weight, or several with commas between them.
    private static func weights(_ text: String) throws -> [Float] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map { part in
            guard let weight = Float(part) else { throw ValidationError("allowed: numbers such as 1.5, or 0.5,1.5 for several") }
            return weight
        }
    }
}
