package import Texts

extension JobReader {
    /// Whether a row with these fields holds a call of a model, so that its file is read as a log.
    package static func isLoggedCall(_ members: [String: JSONNode]) -> Bool { !LogRecord.all(in: JobFields(members).members).isEmpty }
}
