import Autodidact
import Foundation
import Testing

@testable import Reports

@Suite("The headline and the model card of an improvement")
struct ImprovementTextTests {
    private static func right(_ count: Int) -> [Bool] { (0..<100).map { $0 < count } }

    /// A predictor that is right on 80 of 100 rows, beside the commonest answer and two stronger baselines.
    private func result(neighbour: Int = 40, linear: Int = 60) -> ImprovementResult {
        func score(_ name: String, _ count: Int) -> ImprovementResult.Score {
            ImprovementResult.Score(name, right: Self.right(count), improved: Self.right(80))
        }
        var result = ImprovementResult(after: .init("improved model", right: Self.right(80)), before: score("commonest answer", 20))
        result.winner = "encoder"
        result.baselines = [score("linear model", linear), score("neighbour", neighbour)]
        result.settleClaim(rivals: ["commonest answer", "neighbour"])
        return result
    }

    @Test("the headline begins with the strongest baseline that is clearly beaten, and does not hide a rival that is not")
    func strongest() {
        #expect(result().headline == "Better than the linear model and the commonest answer on rows it had never seen")
        #expect(result(linear: 79).headline.hasPrefix("Better than the neighbour and the commonest answer"))
        #expect(result(neighbour: 10, linear: 79).headline.hasPrefix("Better than the commonest answer on rows"))
        #expect(result(neighbour: 79).headline.hasPrefix("Not clearly ahead of the neighbour"))
    }

    @Test("the rows that a proof needs are rounded to two digits")
    func rowsToProve() {
        var result = ImprovementResult(
            after: .init("improved model", right: Self.right(80)),
            before: .init("base model", right: Self.right(79), improved: Self.right(80)))
        result.winner = "encoder"
        result.settleClaim()
        result.rowsToDecide = 17_160
        #expect(result.headline.hasSuffix("a difference of this size takes about 17000 test rows to prove"), "\(result.headline)")
    }

    @Test("a card names the columns, the labels and the measure, and shows them as plain text")
    func card() {
        var result = result()
        result.inputColumns = ["subject", "body"]
        result.answerColumns = ["team"]
        result.labels = ["billing", "a|`b"]
        let lines = ["- Input columns: `subject`, `body`", "- Answer columns: `team`", "- Labels (2): `billing`, `a¦'b`"]
        #expect(result.cardSection.hasPrefix("## Job\n\n" + lines.joined(separator: "\n") + "\n- Measure: accuracy\n\n## Result"))
        result.labels = (0..<203).map { "label \($0)" }
        #expect(result.cardSection.contains("`label 199`, and 3 more\n"))
    }

    @Test("a record without columns and labels decodes, and its card names the measure alone")
    func earlierRecord() throws {
        let decoded = try JSONDecoder().decode(ImprovementResult.self, from: JSONEncoder().encode(result()))
        #expect(decoded.cardSection.hasPrefix("## Job\n\n- Measure: accuracy\n"))
    }

    @Test("accuracy stands beside an F-score, in the front matter after it, but not beside a correlation", arguments: ["chrF", "spearman"])
    func accuracyBesidePrimary(key: String) throws {
        var result = result()
        result.primaryMeasure = key
        result.after.measures = [MeasuredValue(key: key, name: key, text: "0.5", value: Estimate(0.5, low: 0.4, high: 0.6))]
        #expect(result.text().contains("80.0 %") == (key == "chrF"))
        var card = RunCard(try SampleRun.dossier(isFinished: true), of: .model)
        card.finalTest = result
        let types = card.text.split(separator: "\n").filter { $0.hasPrefix("    - type: ") }.map { $0.split(separator: "\"")[1] }
        #expect(types == (key == "chrF" ? ["chrF", "accuracy"] : ["spearman"]))
    }

    private static func row(remark: String) -> ImprovementResult.Row {
        ImprovementResult.Row(place: "rows.csv:2", prompt: "late", given: "a", answered: "b", remark: remark)
    }

    @Test("an unchanged continuation advises to check answers only if the report lists some")
    func adviceOnAnswers() {
        var result = result()
        result.from = "earlier"
        result.keepsEarlier = true
        #expect(result.text().hasSuffix("next    give it more --time or more rows"))
        result.suspects = [Self.row(remark: "line 9 asks the same and gives the other answer")]
        #expect(result.text().hasSuffix("next    check the 1 doubtful answer that the report lists; or give it more --time or more rows"))
    }

    @Test("the report lists its notes as sentences, in which names keep their case")
    func notes() {
        var result = result()
        result.notes = ["a label is rare", "rows.csv: 2 rows repeat", "is it a table?"]
        let items = result.html.matches(of: #/<li class="feedback">([^<]*)</li>/#).map(\.output.1)
        #expect(items == ["A label is rare.", "rows.csv: 2 rows repeat.", "Is it a table?"])
    }

    @Test("the report states once the remark that most errors share")
    func remarks() {
        func count(of text: String, among remarks: [String]) -> Int {
            var result = result()
            result.errors = remarks.map(Self.row)
            return result.html.ranges(of: text).count
        }
        #expect(count(of: "wrong label", among: ["wrong label", "cut off", "wrong label"]) == 1)
        #expect(count(of: "Unless a row says otherwise: wrong label.", among: ["wrong label", "cut off", "wrong label"]) == 1)
        #expect(count(of: "cut off", among: ["wrong label", "cut off", "wrong label"]) == 1)
        #expect(count(of: "wrong label", among: ["wrong label", "", "wrong label"]) == 2)
    }

    @Test("the report marks a baseline that is ahead, but not the choice of the model")
    func notices() {
        var result = result(linear: 81)
        result.trials = []
        let notices = result.html.matches(of: #/<p class="notice">([^<]*)</p>/#).map(\.output.1)
        #expect(notices == ["The linear model is ahead, but within the noise: 81.0 % against 80.0 %."])
        #expect(result.html.contains("<p>The encoder was chosen on the held-out rows"))
    }

    @Test("a gate's sentence on a user's file counts rows, and keeps the names of settings")
    func rows() {
        #expect(PlainWords.aboutRows("on 9 problems; no problem; evaluation.problems") == "on 9 rows; no row; evaluation.problems")
    }
}
