package import Autodidact
import Texts

// Files whose rows are the goals of episodes.
extension JobReader {
    /// Reads a file whose episodes are played in a harness; the parameters are those of the other initialiser.
    ///
    /// An agent may give its own verdicts, so its rows need no answers; their kind is recognised if they allow it.
    package init(
        goals file: File, test: File?, fields: RowFields, kind: JobKind?, hasDatabase: Bool, harness: Harness, options: Options,
        verifier: (JobKind) throws -> any RowVerifier
    ) async throws {
        self.options = options
        let main = try GoalFile(file.bytes, named: file.name, fields: fields)
        let tested = try test.map { (name: $0.name, goals: try GoalFile($0.bytes, named: $0.name, fields: fields, testing: main)) }
        let namesVerifier = kind != nil || hasDatabase || fields.answer != nil || options.verifier != nil
        if harness.environment != nil && namesVerifier {
            throw JobError("--verifier, --kind, --database and --answer-field would have no effect: the environment judges its episodes")
        }
        let isOptional = harness.agent != nil && !namesVerifier
        var verified: JobReader?
        do {
            if harness.environment == nil {
                // The rows are split, and their number is checked, once they have their goals.
                var plain = Options()
                plain.areGoals = true
                plain.verifier = options.verifier
                plain.keepsColumns = options.keepsColumns
                plain.learned = options.learned?.isUnverified == true ? nil : options.learned
                plain.isTestOnly = options.isTestOnly || !options.rehearsed.isEmpty
                verified = try await JobReader(
                    (file.name, main.bytes), test: tested.map { ($0.name, $0.goals.bytes) }, foundTests: [], fields: fields, kind: kind,
                    hasDatabase: hasDatabase, options: plain, verifier: verifier)
            }
        } catch let error where isOptional && (error is JobError || error is TaskFileError) {
            // The job's summary says that the agent must then give its own verdicts.
        }
        if let job = verified?.job, isOptional, !main.covers(job.rows.count { $0.reference != nil && (test == nil || $0.split != .sealed) })
        {
            verified = nil
        }
        if verified?.job.header.kind == .preferences { throw JobError("\(file.name): \(harness.option) needs goals, not preferences") }
        let name = String(file.name.split(separator: "/").last ?? "")
        job = verified?.job ?? Job(header: Job.Header(name: name, kind: .shortAnswers, columns: JobColumns()), rows: [])
        (job.header.harness, job.header.labels, job.header.isUnverified) = (harness, [], verified == nil ? true : nil)
        job.header.codec = nil
        (notes, testName) = (verified?.notes ?? [], test?.name)
        func rows(of goals: GoalFile, isTest: Bool) throws -> [Job.Row] {
            let read =
                try verified?.job.rows.filter { $0.reference != nil && (test != nil && $0.split == .sealed) == isTest }
                ?? goals.unverifiedTask().problems.map { Job.Row(line: $0.line, prompt: $0.problem.prompt, reference: "") }
            return read.map { row in
                let goal = goals.goals[row.line]
                return Job.Row(
                    line: row.line, prompt: row.prompt, conversation: row.conversation, reference: row.reference,
                    response: goal?.episode?.joined(separator: "\n"), goal: goal, columns: row.columns)
            }
        }
        // Splitting anew keeps rows with a recorded episode for training, if the others are enough to measure on.
        let own = try rows(of: main, isTest: false)
        let testRows = try tested.map { try rows(of: $0.goals, isTest: true) }
        let splits = split(own, test: testRows)
        if verified == nil {
            notes += [main.note].compactMap(\.self)
            if splits.testTwins > 0 {
                notes.append("\(counted(splits.testTwins, "test goal")) also occur in \(file.name), and are not trained on")
            }
        }
        try checkSize(file: file.name, test: testName, fewest: JobSplits.fewestRows - (test == nil ? 0 : JobSplits.fewestMeasured))
    }
}
