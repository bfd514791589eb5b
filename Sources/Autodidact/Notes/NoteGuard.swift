import Randomness

/// A guard that finds the prompts of evaluation problems in notes, regardless of case, spacing and punctuation.
package struct NoteGuard: Sendable {
    /// A prompt of fewer words may occur in any text by chance, and leaks only as a note's whole topic.
    private static let fewestWords = 4
    private var whole: [String: Problem] = [:]
    /// The words of the longer prompts, by their first words.
    private var prompts: [[String]: [(words: [String], problem: Problem)]] = [:]

    /// A guard of the given problems, and of all held-out and sealed rows if the task is a file, since a later test may read them.
    package init(_ evaluated: [Problem], of family: any TaskFamily, levels: [Int]) {
        self.init(Self.guarded(evaluated, of: family, levels: levels))
    }

    /// The given problems, and all held-out and sealed rows if the task is a file.
    static func guarded(_ evaluated: [Problem], of family: any TaskFamily, levels: [Int]) -> [Problem] {
        var problems = evaluated
        for split in [Split.heldOut, .sealed] where !family.isGenerated {
            var stream = family.problems(split, levels: levels, key: SeedTree(root: 0))
            problems += stream.next(20_000)
        }
        return problems
    }

    /// A guard of exactly these problems.
    init(_ problems: [Problem]) {
        for problem in problems {
            let text = problem.conversation?.lastQuestion ?? problem.prompt, words = Wording.words(of: text)
            whole[Wording.comparable(text)] = problem
            if words.count >= Self.fewestWords { prompts[Array(words.prefix(Self.fewestWords)), default: []].append((words, problem)) }
        }
    }

    /// The first problem whose prompt a note holds; nil if there is none.
    package func problem(in note: Note) -> Problem? {
        if !note.topic.isEmpty, let problem = whole[Wording.comparable(note.topic)] { return problem }
        for words in [note.topic, note.text].map(Wording.words) where words.count >= Self.fewestWords {
            for start in 0...(words.count - Self.fewestWords) {
                let known = prompts[Array(words[start..<start + Self.fewestWords])] ?? []
                if let found = known.first(where: { words[start...].starts(with: $0.words) }) { return found.problem }
            }
        }
        return nil
    }
}
