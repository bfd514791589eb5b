import Foundation
import Texts

/// Named columns with the shift and the factor that standardise each; a model keeps them, so that users see their own units.
public struct ColumnScales: Sendable, Hashable, Codable {
    /// The names of the columns.
    public let names: [String]
    /// The value of each column that becomes 0.
    public let centers: [Float]
    /// The distance in each column that becomes 1; above 0.
    public let scales: [Float]

    /// Scales as they are given.
    public init(names: [String], centers: [Float], scales: [Float]) { (self.names, self.centers, self.scales) = (names, centers, scales) }

    /// The mean and the standard deviation of each column of at least one row; a constant column gets the scale 1.
    ///
    /// A scale is widened if one of these rows would lie beyond half of `reach`, as a rare 1 among zeros does.
    public init(names: [String], rows: [[Float]]) {
        let moments = names.indices.map { column in
            let mean = rows.reduce(0) { $0 + Double($1[column]) } / Double(rows.count)
            let deviation = (rows.reduce(0) { $0 + pow(Double($1[column]) - mean, 2) } / Double(rows.count)).squareRoot()
            let least = 2 * rows.reduce(0) { max($0, abs(Double($1[column]) - mean)) } / Double(Self.reach)
            return (Float(mean), Float(max(least, deviation > max(1e-7 * abs(mean), 1e-30) ? deviation : 1)))
        }
        self.init(names: names, centers: moments.map(\.0), scales: moments.map(\.1))
    }

    /// Scales that change nothing.
    public init(unscaled names: [String]) { self.init(names: names, centers: names.map { _ in 0 }, scales: names.map { _ in 1 }) }

    /// The number of columns.
    public var count: Int { names.count }

    /// Whether the lists are equally long and all scales positive, as they are unless a file was damaged.
    public var isValid: Bool { centers.count == count && scales.count == count && scales.allSatisfy { $0 > 0 } }

    /// A row in standard units.
    public func standardized(_ row: [Float]) -> [Float] { names.indices.map { (row[$0] - centers[$0]) / scales[$0] } }

    /// A standardised row in the user's units.
    public func restored(_ row: [Float]) -> [Float] { names.indices.map { centers[$0] + scales[$0] * row[$0] } }

    /// The most scales by which an input may lie from its centre; a model says nothing reliable about values so far from its table.
    public static let reach: Float = 100

    /// These columns of a table in standard units.
    ///
    /// - Throws: Also an error for the first value beyond `reach`.
    public func standardized(_ table: NumberTable) throws(NumberError) -> [[Float]] {
        try standardized(table.numbers(names), of: table)
    }

    /// The same for numbers that were already read from the table's first rows; `remedy` ends the error for a value beyond `reach`.
    package func standardized(
        _ rows: [[Float]], of table: NumberTable, remedy: String = "check its unit, or leave the row out"
    ) throws(NumberError) -> [[Float]] {
        guard rows.allSatisfy({ $0.count == count }) else {
            throw NumberError("\(table.name) has lists in the columns \(names.joined(separator: ", ").shown); give one number for each")
        }
        let standard = rows.map(standardized)
        for (row, values) in standard.enumerated() {
            guard let far = values.firstIndex(where: { abs($0) > Self.reach }) else { continue }
            throw table.fault(
                row: row, column: names[far],
                "\(rows[row][far]) is far outside the model's range, \(centers[far]) ± \(scales[far]); \(remedy)")
        }
        return standard
    }

    /// These columns in a prompt or an observation, in the user's units.
    ///
    /// The text is a JSON object with the columns' names, or the values in order: a JSON list, or numbers between spaces or commas.
    public func values(in text: String) throws(NumberError) -> [Float] {
        if names.isEmpty { return [] }
        let listed = names.joined(separator: ", ").shown
        guard text.withoutOuterSpace.first == "{" else {
            let values = Self.items(in: text).map { Float($0) ?? .nan }
            if values.count == count, values.allSatisfy(\.isFinite) { return values }
            throw NumberError("'\(text.shown)' does not hold the model's \(count) input numbers; send \(listed) as a JSON list or object")
        }
        // Invalid JSON lacks every column, which the error below reports with the text.
        let object = try? JSONNode.read(text, keepsNumbers: true)
        var values: [Float] = []
        for name in names {
            guard let value = object?.number(at: name), value.isFinite else {
                throw NumberError("'\(text.shown)' has no number '\(name.shown)'; send the model's inputs, \(listed)")
            }
            values.append(value)
        }
        return values
    }

    /// The parts of a JSON list, or of a text with spaces or commas between its values.
    package static func items(in text: String) -> [Substring] { text.split { $0.isWhitespace || ",[]".contains($0) } }
}

extension JSONNode {
    /// The number of a column, whose name may lead through objects and lists, as `position.0` does.
    fileprivate func number(at column: String) -> Float? {
        let node =
            self[[column]]
            ?? column.split(separator: ".").reduce(self as JSONNode?) { node, part in
                guard case .array(let elements)? = node else { return node?[[String(part)]] }
                return Int(part).flatMap { elements.indices.contains($0) ? elements[$0] : nil }
            }
        return switch node {
        case .number(let text)?, .string(let text)?: Float(text)
        case .bool(let value)?: value ? 1 : 0
        default: nil
        }
    }
}
