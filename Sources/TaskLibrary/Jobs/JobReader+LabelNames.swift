import Autodidact
import Texts

// The names of labels that are numbers.
extension JobReader {
    /// Records the names that the file declares for its answers, or else those that the model has learned with.
    ///
    /// The responses stay numbers. A file that a model is only measured on does not change its names.
    mutating func recordLabelNames(declaredIn file: File) {
        let kinds: [JobKind] = [.labels, .labelSets, .entities, .numbers, .objects]
        guard options.readsLabelNames, kinds.contains(job.header.kind) else { return }
        let learned = options.learned?.labelNames
        job.header.labelNames = learned
        guard let declared = declaredNames(in: file) else { return }
        if let learned, let number = zip(learned, declared).map(==).firstIndex(of: false) {
            notes.append(
                "\(file.name) calls label \(number) '\(declared[number].shown)', but the model has learned it as "
                    + "'\(learned[number].shown)'; if the labels have other numbers now, give them their earlier ones")
        }
        if options.isTestOnly && options.learned != nil { return }
        job.header.labelNames = declared + (learned ?? []).dropFirst(declared.count)
        notes.append("\(file.name) names its labels, from 0: \(JobColumns.listed(declared)); 'apply' writes the names beside the numbers")
    }

    /// The names for the column of the answers; nil if there are none, or they only repeat the numbers.
    private mutating func declaredNames(in file: File) -> [String]? {
        guard let declared = DeclaredLabels(inFile: file.bytes) else {
            notes.append("the metadata of \(file.name) is damaged, so any names of labels in it are not read")
            return nil
        }
        guard let column = job.header.columns.answer ?? job.header.columns.impliedAnswer else { return nil }
        let alike: String? = declared.names.keys.filter { JobColumns.key($0) == JobColumns.key(column) }.min()
        guard let names = declared.names[column] ?? declared.names[alike ?? column] else { return nil }
        return names.enumerated().allSatisfy { "\($0)" == $1 } ? nil : names
    }
}
