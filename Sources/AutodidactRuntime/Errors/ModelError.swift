public import Foundation

/// An error of an `ImprovedModel`, with a code for programs and a message for people.
///
/// ```swift
/// do {
///     _ = try await ImprovedModel(contentsOf: folder)
/// } catch let error as ModelError where error.code == .invalidModel {
///     print(error)
/// }
/// ```
public struct ModelError: LocalizedError, CustomStringConvertible {
    /// The kind of fault.
    public enum Code: String, Sendable, Hashable, CaseIterable {
        /// An argument or an option is out of range, or does not suit the rows.
        case invalidArgument
        /// The rows cannot be read, or hold no job that can be learned.
        case invalidRows
        /// The model is missing, damaged, of a newer release, or not one that answers rows.
        case invalidModel
        /// A question is empty, or too long for the model.
        case unanswerable
        /// The work failed for another reason, such as a full disk or a failed download.
        case failed
    }

    /// The kind of fault.
    public let code: Code
    /// The argument or the property of the request to change, such as `seconds` or `fields.answer`; nil if none is to blame.
    public let property: String?
    /// The index of the faulty row, from 0; nil if the fault is not in one row.
    public let row: Int?
    /// One sentence with the cause and the remedy.
    public let description: String

    /// The same sentence.
    public var errorDescription: String? { description }

    package init(_ code: Code, _ description: String, property: String? = nil, row: Int? = nil) {
        self.code = code
        self.description = description
        self.property = property
        self.row = row
    }

    /// Performs work, and gives any other error than a cancellation this code and property.
    package static func catching<Result>(as code: Code, property: String? = nil, _ work: () async throws -> Result) async throws -> Result {
        do { return try await work() } catch let error where !(error is CancellationError || error is ModelError) {
            throw ModelError(code, errorMessage(for: error), property: property)
        }
    }
}
