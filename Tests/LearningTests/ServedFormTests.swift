import Autodidact
import Randomness
import TaskLibrary
import Testing

@testable import Learning
@testable import Serving

@Suite("The form of a served job's answers")
struct ServedFormTests {
    @Test("a list always parses, and has new labels only if the server learns", arguments: [true, false])
    func lists(learns: Bool) throws {
        var job = Job.Header(name: "rows", kind: .labelSets, columns: JobColumns())
        job.shape = .list(item: .literal(texts: [#""old""#]))
        var options = ServerOptions()
        options.follow(job, learns: learns)
        let grammar = try #require(options.grammar)
        #expect(grammar.writes(#"["old"]"#) && !grammar.writes("old"))
        #expect(grammar.writes(#"["new"]"#) == learns)
    }

    @Test("the client gets the value of a calculation, and the journal its expression", arguments: [("2 * 3", "6"), ("2 / 0", "2 / 0")])
    func calculations(written: String, sent: String) {
        var options = ServerOptions()
        options.follow(Job.Header(name: "rows", kind: .calculations, columns: JobColumns()), learns: true)
        var held = HeldText(stops: [], spelling: nil)
        held.computed = options.computed
        var output = SequenceOutput(index: 0, prompt: "", calls: nil, key: SeedTree(root: 0), held: held, shape: options.shape)
        _ = output.take(.end(sequence: 0, .endOfText, text: written), keepsScores: false)
        #expect(output.text == sent && output.expression == written)
        #expect(output.isMalformed == (sent == written))
    }
}
