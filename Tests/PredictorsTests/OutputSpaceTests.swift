import Foundation
import TaskLibrary
import Testing

@testable import Predictors

@Suite("The logits of task heads")
struct OutputSpaceTests {
    static let targets: [(Target.Kind, Target)] = [
        (.label, .label(1)), (.labelSet, .labels([0, 2])), (.labelSet, .labels([])), (.score, .score(3.5)),
        (.entities, .spans([Target.Span(0..<3, type: 2), Target.Span(4..<12, type: 2)])), (.entities, .spans([])),
        (.passage, .spans([Target.Span(4..<12, type: 0)])), (.passage, .spans([])),
    ]

    @Test("slopes agree with central differences, and descending them leads to the target", arguments: targets)
    func slopes(kind: Target.Kind, target: Target) {
        let example = Example(texts: ["Zoë New York."], target: target, kind: kind)
        let space = OutputSpace(kind, names: ["a", "b", "c"], training: [example])
        var logits = space.divided((0..<100).map { sin(Float($0)) }, among: [example])[0]
        for (index, slope) in space.loss(of: logits, for: example).slopes.enumerated() {
            let sides = [Float(0.01), -0.01].map { change in
                var moved = logits
                moved[index] += change
                return space.loss(of: moved, for: example).value
            }
            #expect(abs((sides[0] - sides[1]) / 0.02 - Double(slope)) < 1e-3)
        }
        for _ in 0..<20 { logits = LBFGS.sum(logits, -1, times: space.loss(of: logits, for: example).slopes) }
        #expect(space.target(of: logits, for: example) == target)
    }

    @Test("an entity never begins with an inside tag")
    func viterbi() {
        let example = Example(texts: ["New York"], target: nil, kind: .entities)
        let space = OutputSpace(.entities, names: ["city"], training: [])
        #expect(space.target(of: [1, 0, 0, 0, 0, 5], for: example) == .spans([Target.Span(0..<8, type: 0)]))
        #expect(space.target(of: [], for: Example(texts: [" "], target: nil, kind: .entities)) == .spans([]))
    }

    @Test("words are runs of letters and digits, or single characters in scripts without spaces")
    func words() {
        let words = Word.all(in: "e\u{301}a 7pm,東京へ")
        #expect(words.map(\.text) == ["éa", "7pm", ",", "東", "京", "へ"])
        #expect(words.map(\.range) == [0..<3, 4..<7, 7..<8, 8..<9, 9..<10, 10..<11])
    }

    @Test("words are divided further only if that makes over 1 % of the spans exact")
    func divisions() {
        func fitted(_ texts: [String]) -> [String] {
            let target = Target.spans([Target.Span(0..<2, type: 0)])
            let given: [Example] = texts.map { Example(texts: [$0], target: target, kind: .passage) }
            return Example.fittingWords(of: given, kind: .passage)[0].spacedWords
        }
        #expect(fitted(["서울 25kg"]) == ["서울", " 25kg"])
        #expect(fitted(["25kg 서울"]) == ["25", "kg", " 서울"])
        #expect(fitted(["서울에 25kg"]) == ["서", "울", "에", " 25", "kg"])
        #expect(fitted(["Als 25kg"]) == ["Als", " 25kg"])
        let rare: [String] = ["25kg"] + [String](repeating: "25 kg", count: 99)
        #expect(fitted(rare) == ["25kg"])
    }

    @Test("a blend gives a misleading model little weight")
    func blend() throws {
        let examples = (0..<200).map { Example(texts: [""], target: .label($0 % 2), kind: .label) }
        let right: [[Float]] = (0..<200).map { $0 % 2 == 0 ? [1, 0] : [0, 1] }
        let blend = try Blend(
            [right, right.map { $0.reversed() }], on: examples, space: OutputSpace(.label, names: ["a", "b"], training: []))
        #expect(blend.weights[0] > 10 * blend.weights[1])
        #expect(blend.loss < 0.05)
    }

    @Test(
        "only English rows start with an English encoder",
        arguments: [
            ("Where is the parcel that I ordered?", false), ("Wo bleibt das Paket, das ich bestellt habe?", true),
            ("Di mana paket yang saya pesan?", true), ("Где моя посылка the Box?", true),
        ])
    func language(text: String, isForeign: Bool) {
        #expect(EncoderChoice.names(for: [text], kind: .label)[0].contains("multilingual") == isForeign)
    }
}
