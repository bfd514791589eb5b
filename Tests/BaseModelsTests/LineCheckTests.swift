import Autodidact
import LanguageModel
import Randomness
import TaskLibrary
import Testing

@testable import BaseModels
@testable import Composition

@Suite("Checks of solutions line by line")
struct LineCheckTests {
    /// Every level that the plans teach to check, with the lines of its solutions.
    static let levels = [("arithmetic", 1, 2), ("arithmetic", 2, 4), ("countdown", 1, 2), ("countdown", 2, 3), ("countdown", 3, 4)]

    private func checks(_ task: String, _ level: Int, count: Int = 1200) throws -> [LineCheck] {
        let family = try TaskCatalogue.family(named: task)
        return (0..<count).map { number in
            var generator = SeedTree(root: 11)("check", number).generator
            let problem = family.problem(level: level, using: &generator)
            return LineCheck(of: problem, using: &generator)
        }
    }

    /// The first wrong line by the rules of the task, read off prompt and lines alone; 0 where there is none.
    private func firstWrong(in lines: [String], to problem: Problem) throws -> Int {
        func numbers(in text: String) -> [Int] { text.split { !$0.isNumber }.compactMap { Int($0) } }
        let isArithmetic = problem.task == "arithmetic"
        let signs = problem.prompt.filter { "+-*".contains($0) }
        var there = numbers(in: problem.prompt)
        let target = isArithmetic ? 0 : there.removeLast()
        for (index, line) in lines.enumerated() {
            let parts = numbers(in: line)
            let sign = try #require(line.first { !$0.isNumber })
            try #require(parts.count == 3 && line == "\(parts[0])\(sign)\(parts[1])=\(parts[2])")
            let isTrue =
                switch sign {
                case "+": parts[0] + parts[1] == parts[2]
                case "-": parts[0] - parts[1] == parts[2]
                case "*": parts[0] * parts[1] == parts[2]
                default: parts[2] * parts[1] == parts[0]
                }
            if isArithmetic {
                guard isTrue && parts.prefix(2) == there.prefix(2) && sign == Array(signs)[index] else { return index + 1 }
                there.replaceSubrange(0...1, with: [parts[2]])
            } else {
                for number in parts.prefix(2) {
                    guard let place = there.firstIndex(of: number) else { return index + 1 }
                    there.remove(at: place)
                }
                there.append(parts[2])
                if !isTrue || index + 1 == lines.count && there != [target] { return index + 1 }
            }
        }
        return 0
    }

    @Test("are right about every line", arguments: levels)
    func labels(task: String, level: Int, lines: Int) async throws {
        let family = try TaskCatalogue.family(named: task)
        for check in try checks(task, level) {
            let solution = check.solution
            #expect(solution.lines.count == lines)
            #expect(solution.firstWrong == (try firstWrong(in: solution.lines, to: check.problem)), "\(check.question)")
            let verdict = await family.verifier.verdict(on: solution.lines.joined(separator: "\n"), for: check.problem)
            #expect(verdict.isCorrect == (solution.firstWrong == 0), "\(check.question)")
            // A verdict for each line up to the first wrong one, all but that one yes.
            let verdicts = check.answer.split(separator: "\n").compactMap { $0.split(separator: " ").last }
            let agreed = solution.firstWrong == 0 ? lines : solution.firstWrong - 1
            #expect(verdicts == Array(repeating: "yes", count: agreed) + (agreed < lines ? ["no"] : []), "\(check.answer)")
        }
    }

    @Test("find each line wrong equally often, and one solution in three right", arguments: levels)
    func balance(task: String, level: Int, lines: Int) throws {
        let places = Dictionary(grouping: try checks(task, level), by: \.solution.firstWrong).mapValues(\.count)
        #expect(places.keys.sorted() == Array(0...lines))
        for (place, count) in places {
            let expected = place == 0 ? 400 : 800 / Double(lines)
            // More than four standard deviations.
            #expect(abs(Double(count) - expected) < 4 * expected.squareRoot(), "\(count) with line \(place) wrong")
        }
    }

    @Test("are not given away by the end: many wrong solutions reach the target too", arguments: [1, 2, 3])
    func ends(level: Int) throws {
        let wrong = try checks("countdown", level).filter { $0.solution.firstWrong > 0 }
        let reaching = wrong.count { check in
            let target = check.problem.prompt.split(whereSeparator: \.isWhitespace).last ?? ""
            return check.solution.lines.last?.hasSuffix("=\(target)") == true
        }
        #expect(Double(reaching) > 0.25 * Double(wrong.count), "\(reaching) of \(wrong.count)")
    }

    @Test("write what a line is compared with before the verdict on it", arguments: levels)
    func findings(task: String, level: Int, lines: Int) throws {
        for check in try checks(task, level, count: 200) {
            for (index, (line, finding)) in zip(check.solution.lines, check.solution.findings).enumerated() {
                let claim = finding.split(separator: " ")[0]
                if task == "arithmetic" {
                    #expect((claim == line) == (index + 1 != check.solution.firstWrong), "\(check.question)\(check.answer)")
                } else {
                    #expect(finding.contains(" from ") && claim.prefix { $0 != "=" } == line.prefix { $0 != "=" })
                }
            }
        }
    }

    @Test("read their own answers")
    func answers() throws {
        for check in try checks("countdown", 3, count: 200) {
            #expect(check.firstWrong(in: check.answer) == check.solution.firstWrong)
            #expect(check.answer.utf8.count < LineCheck.longestAnswer)
        }
    }

    @Test("do not guess what an answer means that says too little, too much or something else")
    func unclear() throws {
        let right = try #require(try checks("arithmetic", 1).first { $0.solution.firstWrong == 0 })
        #expect(right.firstWrong(in: "x yes\ny yes") == 0 && right.firstWrong(in: "x yes\ny no") == 2 && right.firstWrong(in: "no") == 1)
        for reply in ["", "yes", "x yes\n", "x yes\ny yes\nz yes", "x yes\ny yes\nz no", "x maybe\ny no", "yes yes no?"] {
            #expect(right.firstWrong(in: reply) == nil, "'\(reply)'")
        }
    }

    @Test("show the question in their demonstrations, token by token, and teach results of right lines beside the answer")
    func demonstrations() throws {
        let checks = try Self.levels.flatMap { try self.checks($0.0, $0.1, count: 40) }
        let tokenizer = try BPETrainer(vocabularySize: 400, specialTokens: [PretrainingPlan.endOfText]).train(
            on: checks.map(\.question))
        for check in checks {
            let sequence = DemonstrationSequence(check.demonstration, tokenizer: tokenizer, endOfText: 0)
            let (question, answer) = (tokenizer.encode(check.question), tokenizer.encode(check.answer) + [0])
            #expect(sequence.scoring.context + sequence.scoring.targets == question + answer)
            let (shown, written) = (sequence.weights.dropLast(answer.count), sequence.weights.suffix(answer.count))
            #expect(written.allSatisfy { $0 == max(1, DemonstrationSequence.leastWeight / Float(answer.count)) })
            let right = check.solution.firstWrong == 0 ? check.solution.lines.count : check.solution.firstWrong - 1
            let results = check.solution.lines.prefix(right).map { $0.split(separator: "=")[1].count }
            #expect(shown.allSatisfy { $0 == 0 || $0 == 1 } && shown.count { $0 == 1 } == results.reduce(0, +))
        }
    }

    @Test("are of training problems alone where models learn from them")
    func training() async throws {
        let mixture = [PretrainingPlan.Share(.lines, task: "arithmetic", level: 1, weight: 1)]
        var stream = try Demonstrations(mixture, labelNoise: 1, key: SeedTree(root: 2))
        for _ in 0..<400 {
            guard case .shown(let prompt)? = await stream.next().first else { throw BadInput("a demonstration begins otherwise") }
            let chain = String(prompt.dropFirst("arithmetic ".count).dropLast())
            #expect(Problem(task: "arithmetic", canonical: chain, prompt: prompt, reference: chain, level: 1).split == .train)
        }
    }
}
