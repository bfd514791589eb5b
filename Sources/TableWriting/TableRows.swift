package import Foundation
import Texts

/// A column of a table that is to be written.
package struct TableColumn: Sendable, Hashable {
    let name: String
    let infersNumbers: Bool

    /// - Parameter infersNumbers: Whether the cells come from a format without types, such as CSV. An empty text is then null, and the
    ///   column holds numbers if that changes the spelling of none of its texts.
    package init(_ name: String, infersNumbers: Bool = false) {
        self.name = name
        self.infersNumbers = infersNumbers
    }
}

/// The rows of a table in a file of JSON lines, which is read anew for each pass, a line at a time.
///
/// Each line is an object with one member for each column, in their order.
package struct TableRows {
    private(set) var count = 0
    private let url: URL
    private let columns: [TableColumn]
    /// For each column, whether its texts are taken for numbers.
    private var holdsNumbers: [Bool]

    /// Counts the rows, and finds the columns of numbers.
    package init(jsonLines url: URL, columns: [TableColumn]) throws {
        self.url = url
        self.columns = columns
        holdsNumbers = columns.map { _ in false }
        var (count, areNumbers) = (0, columns.map(\.infersNumbers))
        try read { cells in
            count += 1
            for case (let index, .text(let text)) in cells.enumerated() where areNumbers[index] {
                areNumbers[index] = TableCell.isPlainNumber(text)
            }
        }
        self.count = count
        holdsNumbers = areNumbers
    }

    var names: [String] { columns.map(\.name) }

    /// Passes the cells of each row to `take`.
    func read(_ take: ([TableCell]) throws -> Void) throws {
        let file = try FileHandle(forReadingFrom: url)
        var rest: [UInt8] = []
        var number = 0
        while let chunk = try file.read(upToCount: 1 << 20), !chunk.isEmpty {
            try Task.checkCancellation()
            let lines = (rest + chunk).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            for line in lines.dropLast() {
                number += 1
                try take(try cells(in: line, number: number))
            }
            rest = Array(lines[lines.count - 1])
        }
        if !rest.isEmpty { try take(try cells(in: rest[...], number: number + 1)) }
    }

    private func cells(in line: ArraySlice<UInt8>, number: Int) throws(TableError) -> [TableCell] {
        guard let members = JSONNode.parts(of: String(decoding: line, as: UTF8.self)), members.count == columns.count else {
            throw TableError("\(url.path):\(number) is damaged")
        }
        return members.indices.map { index in
            let cell = TableCell(json: members[index].text)
            guard columns[index].infersNumbers, case .text(let text) = cell else { return cell }
            return text.isEmpty ? .null : holdsNumbers[index] ? .number(text) : cell
        }
    }
}
