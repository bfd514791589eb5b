import Autodidact
import Texts

// The names of labels that are numbers.
extension JobReader {
    /// Records the names that the file declares for its answers, or else those that the model has learned with.
    ///
    /// The responses stay numbers. A file that a model is only measured on does not change its names.
    ///
    /// - Throws: `JobError` if the model is to learn labels under other numbers than before.
    mutating func recordLabelNames(declaredIn file: File) throws(JobError) {
        let kinds: [JobKind] = [.labels, .labelSets, .entities, .numbers, .objects]
        guard options.readsLabelNames, kinds.contains(job.header.kind) else { return }
        let learned = options.learned?.labelNames
        job.header.labelNames = learned
        guard let declared = declaredNames(in: file) else { return }
        if let learned, !options.isTestOnly { try Self.checkNumbers(of: declared, in: file.name, against: learned, of: "the model") }
        if let learned, let number = zip(learned, declared).map(==).firstIndex(of: false) {
            notes.append(
                "\(file.name) calls label \(number) '\(declared[number].shown)', but the model has learned it as "
                    + "'\(learned[number].shown)'; if the labels have other numbers now, give them their earlier ones")
        }
        if options.isTestOnly && options.learned != nil { return }
        job.header.labelNames = declared + (learned ?? []).dropFirst(declared.count)
        notes.append("\(file.name) names its labels, from 0: \(JobColumns.listed(declared)); 'apply' writes the names beside the numbers")
    }

    /// Refuses a test file that declares the labels of the training file under other numbers.
    mutating func checkLabelNames(ofTest test: File, trainedOn file: File) throws(JobError) {
        guard options.readsLabelNames, let own = declaredNames(in: file), let tested = declaredNames(in: test) else { return }
        try Self.checkNumbers(of: tested, in: test.name, against: own, of: file.name)
    }

    /// Removes the answer -1 from the rows of a file that declares its labels, where it stands for no label.
    mutating func removeUndeclaredLabel(from rows: inout [Job.Row], of file: File) {
        let unlabelled = rows.indices.filter { rows[$0].response == "-1" }
        guard options.readsLabelNames, !unlabelled.isEmpty, declaredNames(in: file) != nil else { return }
        for index in unlabelled {
            rows[index] = Job.Row(
                line: rows[index].line, prompt: rows[index].prompt, conversation: rows[index].conversation, reference: nil)
        }
        notes.append("\(file.name): -1 is taken for an unknown label in \(counted(unlabelled.count, "row"))")
    }

    private static func checkNumbers(of names: [String], in file: String, against earlier: [String], of owner: String) throws(JobError) {
        for (number, name) in names.enumerated() {
            guard let other = earlier.firstIndex(of: name), other != number else { continue }
            throw JobError(
                "\(file): label '\(name.shown)' has the number \(number), but \(other) in \(owner); give the labels the same numbers")
        }
    }

    /// The names for the column of the answers; nil if there are none, or they only repeat the numbers.
    private mutating func declaredNames(in file: File) -> [String]? {
        guard let declared = DeclaredLabels(inFile: file.bytes) else {
            let note = "the metadata of \(file.name) is damaged, so any names of labels in it are not read"
            if !notes.contains(note) { notes.append(note) }
            return nil
        }
        guard let column = job.header.columns.answer ?? job.header.columns.impliedAnswer else { return nil }
        let alike: String? = declared.names.keys.filter { JobColumns.key($0) == JobColumns.key(column) }.min()
        guard let names = declared.names[column] ?? declared.names[alike ?? column] else { return nil }
        return names.enumerated().allSatisfy { "\($0)" == $1 } ? nil : names
    }
}
