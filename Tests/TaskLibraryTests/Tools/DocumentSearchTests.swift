import Autodidact
import Testing

@testable import TaskLibrary

@Suite("search of documents")
struct DocumentSearchTests {
    @Test("rare words outweigh common ones, short passages long ones, and ties keep their order")
    func ranking() {
        let search = DocumentSearch(passages: ["the cat", "the the dog", "an owl in a tall old tree", "an owl", "the bat", "東京の塔"])
        func best(_ query: String) -> [String] { search.passages(matching: query).map(\.text) }
        #expect(best("The OWL?") == ["an owl", "the the dog", "the cat"])
        #expect(best("owl") == ["an owl", "an owl in a tall old tree"])
        #expect(best("bat cat") == ["the cat", "the bat"])
        #expect(best("京") == ["東京の塔"] && best("fox").isEmpty && best("").isEmpty)
    }

    @Test("a result names its file")
    func result() async {
        let search = DocumentSearch([.init("Thirty days.", source: "returns.md")])
        let problem = Problem(task: "t", canonical: "q", prompt: "q", reference: "", level: 1)
        #expect(await search.result(of: search.tools[0].call(with: "returns"), for: problem) == .output("[returns.md] Thirty days."))
        #expect(await search.result(of: search.tools[0].call(with: "fox"), for: problem) == .output("no passage matches"))
    }

    @Test("passages begin at headings, end after sentences, and lose no text")
    func passages() {
        func cut(_ text: String) -> [String] { DocumentSearch.passages(of: text, length: 20).map(\.text) }
        #expect(cut("# A\n\n## B\n\none\n \ntwo\n\n# C\n\nthree\n") == ["# A\n## B\none\ntwo", "# C\nthree"])
        #expect(cut("It costs 3.50 now. It was 4.20 then.") == ["It costs 3.50 now.", "It was 4.20 then."])
        #expect(cut(String(repeating: "x", count: 55)).map(\.count) == [20, 20, 15] && cut(" \n").isEmpty)
    }
}
