package import Foundation

/// A value as SQLite stores it.
package enum DatabaseValue: Sendable, Hashable {
    case null
    case integer(Int64)
    case real(Double)
    /// Text of any characters, NUL among them.
    case text(String)
    case blob(Data)

    package var isNull: Bool { self == .null }
}

/// A type whose values a database can hold.
package protocol DatabaseValueConvertible {
    /// The value as it is stored.
    var databaseValue: DatabaseValue { get }

    /// The value that is stored so, or nil if that is of another type.
    static func fromDatabaseValue(_ value: DatabaseValue) -> Self?
}

extension DatabaseValue: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { self }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> DatabaseValue? { value }
}

extension Int64: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .integer(self) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> Int64? {
        if case .integer(let number) = value { number } else { nil }
    }
}

extension Int: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .integer(Int64(self)) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> Int? {
        Int64.fromDatabaseValue(value).flatMap { Int(exactly: $0) }
    }
}

/// SQLite's truth values are numbers: 0 is false.
extension Bool: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .integer(self ? 1 : 0) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> Bool? {
        Int64.fromDatabaseValue(value).map { $0 != 0 }
    }
}

extension Double: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .real(self) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> Double? {
        switch value {
        case .real(let number): number
        case .integer(let number): Double(number)
        case .null, .text, .blob: nil
        }
    }
}

extension String: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .text(self) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> String? {
        if case .text(let text) = value { text } else { nil }
    }
}

extension Data: DatabaseValueConvertible {
    package var databaseValue: DatabaseValue { .blob(self) }

    package static func fromDatabaseValue(_ value: DatabaseValue) -> Data? {
        if case .blob(let bytes) = value { bytes } else { nil }
    }
}

/// The values of a statement's parameters, in order.
package struct StatementArguments: ExpressibleByArrayLiteral {
    let values: [DatabaseValue]

    package init(_ values: [DatabaseValue]) { self.values = values }

    /// Nothing is stored as null.
    package init(arrayLiteral elements: (any DatabaseValueConvertible)?...) {
        values = elements.map { $0?.databaseValue ?? .null }
    }
}

/// A row of a result: values under the names of their columns.
package struct Row: Sendable, Hashable {
    package let columnNames: [String]
    package let databaseValues: [DatabaseValue]

    /// The value in the first column of this name; nil if there is none.
    package subscript(column: String) -> DatabaseValue? {
        columnNames.firstIndex(of: column).map { databaseValues[$0] }
    }
}
