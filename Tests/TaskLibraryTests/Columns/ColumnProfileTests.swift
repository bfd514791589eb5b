import Testing
import Texts

@testable import TaskLibrary

@Suite("The profile of a column")
struct ColumnProfileTests {
    private func profile(_ pattern: (Int) -> String) -> ColumnProfile {
        ColumnProfile("x", in: (0..<90).map { JobFields(["x": .string(SampleTable.filled(pattern($0), row: $0))]) })
    }

    @Test(
        "follows from its values, whatever its name is",
        arguments: [
            ("same", .constant), ("§", .identifier), ("QX #n", .identifier), ("9f3a#n0c", .identifier), ("https://a.test/#2", .identifier),
            ("#w@a.test", .identifier), ("2024-03-1#5", .date), ("1#5.03.2024", .date), ("2024-03-01T11:0#5:00Z", .date),
            ("Tue Mar 1#5 11:00:00 2024", .date), ("#n", .number), ("$#n.50", .number), ("#5", .category), ("#c", .category),
            ("broken #c in hall", .category), ("#w", .phrase), ("C#n(=O)N", .phrase), ("Ada Marie Z#w", .phrase), ("#t", .text),
            ("走廊的灯从星期一开始一直在闪§", .text),
            ("The #c is broken again today.", .text), (##"["#c"]"##, .list), (##"[[0, 4, "#c"]]"##, .spans),
            (##"[{"start": 0, "end": #n, "label": "a"}]"##, .spans), (##"{"a": #n}"##, .object),
        ] as [(String, ColumnProfile.Content)])
    func content(pattern: String, expected: ColumnProfile.Content) { #expect(profile { _ in pattern }.content == expected) }

    @Test("takes numbers with marks of missing values for numbers")
    func missingNumbers() { #expect(profile { $0 % 4 == 0 ? "NA" : "#n" }.content == .number) }

    @Test("is mostly empty if fewer than half of the rows have a value", arguments: [2, 3])
    func mostlyEmpty(step: Int) { #expect(profile { $0 % step == 0 ? "#t" : " " }.isMostlyEmpty == (step == 3)) }

    @Test("has its commonest values as examples, or the beginning of the first text")
    func examples() {
        #expect(profile { $0 < 50 ? "usual" : "k#5" }.examples == ["usual", "k0", "k1"])
        #expect(profile { _ in "#t" }.examples == ["the lamp in room zbo has been flickering since M…"])
    }

    @Test(
        "finds the words of a name in any spelling", arguments: ["Review Texts", "reviewText", "review-text", "REVIEW_TEXT", "reviewtext"])
    func words(name: String) { #expect(ColumnName(name).words == ["review", "text"]) }
}
