import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Systems

/// The program at commit `8d4967c9` wrote the files in `CommandTests/Fixtures/8d4967c9`; they are never edited.
@Suite("Cells that a released study wrote")
struct GoldenCellTests {
    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../CommandTests/Fixtures/8d4967c9").standardized

    @Test("a finished cell is found by its fingerprint, with its measurements")
    func cell() throws {
        let name = "cells/8cbb9671e5205603b18f629e.json"
        let disk = MemoryDisk(["/" + name: try Data(contentsOf: Self.fixtures.appendingPathComponent(name))])
        let cells = CellFolder(URL(fileURLWithPath: "/cells"), disk: disk)
        let found = try cells.cell("8cbb9671e5205603b18f629edc54ae9efc03453042590a97ba70a507b3391b35")
        let cell = try #require(found)
        #expect(cell.arm == "replay" && cell.seed == 1 && cell.tokens == StudyTokens())
        #expect(cell.measurements["newest share"] == 0.9 && cell.measurements.problems == 40)
    }
}
