import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("Answers in sentences that repeat the question")
struct RestatedQuestionTests {
    private func isRight(_ response: String, to question: String, answer: String) throws -> Bool {
        let row = JSONNode.object(["prompt": .string(question), "answer": .string(answer)]).text
        let task = try JSONLTask(Array(row.utf8), file: "f.jsonl", verifier: AnswerVerifier(.stated))
        return AnswerVerifier(.stated).verdict(on: response, for: task.problems[0].problem).isCorrect
    }

    @Test(
        "count as the answer",
        arguments: [
            ("What is the capital of France?", "Paris", "The capital of France is Paris."),
            ("What is the capital of France?", "Paris", "The capital of France is **Paris**."),
            ("What is the capital of France?", "Paris", "Paris is the capital of France."),
            ("What is the capital of France?", "Paris", "It's Paris."),
            (
                "What is the capital of France?", "Paris",
                "The capital of France is Paris, which lies on the Seine. It is known for the Louvre."
            ),
            (
                "What is the capital of Mozambique?", "Maputo",
                "Mozambique is a country located in southern Africa. It has a long coast. The capital of Mozambique is Maputo."
            ),
            ("What is the capital of Mexico?", "Mexico City", "The capital of Mexico is Mexico City."),
            ("What is the capital of Colombia?", "Bogota", "The capital of Colombia is Bogotá."),
            ("What is the capital of Peru?", "Lima", "The answer is lima."),
            ("Who wrote Hamlet in 1600?", "William Shakespeare", "William Shakespeare wrote Hamlet."),
            ("What is the longest river of Africa?", "The Nile", "The longest river of Africa is the Nile."),
            ("Which planet has the most moons?", "Saturn", "Saturn has the most moons."),
            ("Which of these is not a fish: shark, dolphin?", "dolphin", "The dolphin is not a fish."),
            ("When do you close?", "We close at 6.", "We close at 6."),
            ("What is the capital of France?", "The capital of France is Paris.", "Paris"),
            ("What is the capital of France?", "Paris", "**Paris** 🇫🇷\n\nLet me know if you have any questions!"),
            ("Who wrote Hamlet?", "William Shakespeare", "Hamlet was written by William Shakespeare around 1600. It is a tragedy."),
            ("Who wrote Hamlet?", "William Shakespeare", "William Shakespeare wrote Hamlet in 1600. Its hero is a prince."),
            ("Which element has the atomic number 1?", "Hydrogen", "The element with atomic number 1 is **hydrogen (H)**."),
            ("Wer schrieb den Roman „Der Prozess“?", "Franz Kafka", "Der Roman „Der Prozess“ wurde von Franz Kafka geschrieben."),
            ("中国的首都是哪里？", "北京", "中国的首都是北京。"), ("Which fruit?", "🍎", "🍎"),
            ("What is the capital of France?", "The capital of France is Paris.", "The capital of France is Paris."),
            ("If she mixes blue and yellow, which colour does she get?", "green", "If she mixes blue and yellow, she would get green."),
            ("If she mixes blue and yellow, which colour does she get?", "green", "If she mixes blue and yellow then she gets green."),
        ])
    func right(question: String, answer: String, response: String) throws {
        #expect(try isRight(response, to: question, answer: answer))
    }

    @Test(
        "are wrong where they say something else, deny it, ask it or take it back",
        arguments: [
            ("What is the capital of France?", "Paris", "The capital of France is Lyon."),
            ("What is the capital of France?", "Paris", "The capital of France is not Paris."),
            ("What is the capital of France?", "Paris", "The capital of Germany is Paris."),
            ("What is the capital of France?", "Paris", "Is the capital of France Paris?"),
            ("What is the capital of France?", "Paris", "The capital of France is Paris. No, wait, it is Lyon."),
            ("What is the capital of France?", "Paris", "The capital of France is Paris or Lyon."),
            ("What is the capital of France?", "Paris", "Some say that the capital of France is Paris. The capital of France is Lyon."),
            ("What is the capital of France?", "Paris", "If the capital of France is Paris, I would know it."),
            ("If she mixes blue and yellow, which colour does she get?", "orange", "If she mixes red and yellow, she would get orange."),
            ("What is the capital of France?", "France", "The capital of France is France's largest city."),
            ("What is the capital of France?", "Paris", "Paris is a city in France."),
            ("Which of these is not a fish: shark, dolphin?", "shark", "The shark is a fish."),
            ("What colours has the flag?", "red", "The colours of the flag are red, white and blue."),
            ("What colour has the flag?", "yellow", "The colour of the flag is yellow and green and blue."),
            ("What is the capital of France?", "Paris", "The capital of France is Paris. The answer is Lyon."),
            ("What is the capital of France?", "Paris", "The capital of France is Paris, so \\boxed{Lyon}."),
            ("What is the capital of France?", "Paris", "I thought it was Paris at first, but the capital of France is Lyon."),
            ("What is the capital of France?", "Paris", "The capital of France is Paris. That's wrong; it is Lyon."),
            ("What is the capital of France?", "Paris", "Until 1940, the capital of France was Paris. Now it's Lyon."),
            ("What is the largest planet?", "Jupiter", "The largest planet is Saturn. Jupiter is the second largest planet."),
            ("What is the largest city of Australia?", "Sydney", "The oldest city of Australia is Sydney and the largest is Perth."),
            ("Who wrote Hamlet?", "Marlowe", "Hamlet was written by Marlowe's friend Shakespeare."),
            ("When does it open?", "10", "It is open at 10:45."), ("What is the capital of France?", "Paris", "Paris (or Lyon)"),
            ("法国的首都是哪里？", "巴黎", "法国的首都不是巴黎"), ("法国的首都是哪里？", "巴黎", "是伦敦还是巴黎"),
        ])
    func wrong(question: String, answer: String, response: String) throws {
        #expect(try !isRight(response, to: question, answer: answer))
    }
}
