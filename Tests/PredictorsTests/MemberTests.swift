import Testing

@testable import Predictors

@Suite("The types of a predictor's members")
struct MemberTests {
    @Test("the name of a folder is one that a card admits, and belongs to one type")
    func prefixes() {
        let prefixes: [String] = MemberFolder.types.map { $0.folderPrefix }
        #expect(Set(prefixes).count == prefixes.count)
        for prefix in prefixes { #expect(prefix.wholeMatch(of: /[a-z]+-/) != nil, "\(prefix)") }
    }

    @Test("a blend needs the latest format among its members")
    func formats() {
        #expect(MemberFolder.format(of: ["words-1", "encoder-2"]) == 1)
        #expect(MemberFolder.format(of: ["network-3", "encoder-2"]) == 6)
    }
}
