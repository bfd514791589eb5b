import Autodidact
import Randomness
import TaskLibrary

/// A rule that rates sentences of the translation task by a private taste: those with about half of the verbs are weak.
struct DraftRater: Sendable {
    private let key: SeedTree
    private var isOpposite = false

    /// Training sentences of level 1, each of which ends with its verb.
    fileprivate static let sentences: [String] = {
        let family = TranslationFamily()
        var stream = family.problems(.train, levels: [1], key: SeedTree(root: 0)("drafts"))
        return stream.next(1000).map(family.oracleResponse)
    }()

    /// The rater whose taste and examples follow from a key.
    init(key: SeedTree) { self.key = key }

    /// The rater of the same examples with the opposite taste.
    var opposite: DraftRater {
        var rater = self
        rater.isOpposite.toggle()
        return rater
    }

    /// `strong` or `weak`.
    func rating(of draft: String) -> String {
        var generator = key(named: Self.verb(of: draft)).generator
        return (generator.uniform() < 0.5) == isOpposite ? "strong" : "weak"
    }

    /// Its ratings of 96 sentences; the rewrite of a weak one has the verb of a strong one.
    func examples(_ selection: RatedExamples.Selection) -> RatedExamples {
        let drafts = Self.sentences.drawn(96, key: key("rated")), liked = drafts.filter { rating(of: $0) == "strong" }.map(Self.verb)
        let rated = drafts.enumerated().map { index, draft in
            let rating = rating(of: draft), isKept = rating == "strong" || liked.isEmpty
            return RatedDraft(
                draft, rating: rating, rewrite: isKept ? "" : draft.replacing(Self.verb(of: draft), with: liked[index % liked.count]))
        }
        return RatedExamples(rated, best: "strong", selection: selection, cases: 1)
    }

    /// The last word without its affixes.
    private static func verb(of draft: String) -> String { String((draft.split(separator: " ").last ?? "").prefix { $0 != "-" }) }
}

/// A task of rating a sentence after examples of many raters, in the prompts of `Coach`.
struct RatingTask: TaskFamily {
    let scale: StudyScale
    let card = TaskCard(
        slug: "ratings", summary: "Rate a sentence as the examples before it are rated.", levels: [TaskLevel(1, "3 words")],
        defaultLevels: [1], maximumResponseTokens: 8)
    let verifier: any Verifier = LabelVerifier()

    private static let full = problems(ofRaters: 84), quick = problems(ofRaters: 3)

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: (scale == .full ? Self.full : Self.quick).filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { [problem.reference] }

    /// Fifty problems for each rater; the raters take turns in their selection of examples.
    private static func problems(ofRaters count: Int) -> [Problem] {
        (0..<count).flatMap { number in
            let key = SeedTree(root: 0)("raters", number), rater = DraftRater(key: key), selections = RatedExamples.Selection.allCases
            let examples = rater.examples(selections[number % selections.count])
            return DraftRater.sentences.drawn(50, key: key("asked")).compactMap { draft in
                examples.requests(forRatingOf: Question(asking: draft), key: key(named: draft)).first.map {
                    Problem(task: "ratings", conversation: $0, reference: rater.rating(of: draft), level: 1)
                }
            }
        }
    }
}
