package import Autodidact
package import Randomness
import Texts

/// Everyday requests to a chat model, which a run can protect as `general`; no run practises them.
///
/// An answer is right if it has a word of the subject that the request lacks. So a model fails that answers everything in one form, or
/// only repeats the request. The quality of an answer is not judged.
package struct GeneralFamily: TaskFamily {
    package static let slug = "general"

    package let card = TaskCard(
        slug: slug, summary: "Everyday requests to a chat model.", levels: [TaskLevel(1, "requests on common subjects")],
        defaultLevels: [1], maximumResponseTokens: 32)

    package let verifier: any Verifier = SubjectVerifier()

    package init() {}

    package func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: Self.all.filter { $0.split == split }, recycles: false, key: key)
    }

    private static let all: [Problem] = {
        let open = GeneralRequests.subjects.flatMap { subject in
            GeneralRequests.ways.map { (prompt: $0.before + subject.key + $0.after, stems: subject.value) }
        }
        let closed = GeneralRequests.questions.flatMap { question in
            GeneralRequests.openings.map { (prompt: $0 + question.key, stems: question.value) }
        }
        return (open + closed).map { Problem(task: slug, canonical: $0.prompt, prompt: $0.prompt, reference: $0.stems, level: 1) }
    }()
}

/// A verifier whose reference lists the beginnings of words, of which a response must have one.
private struct SubjectVerifier: Verifier {
    let version = "general/1"
    let isGraded: Bool? = false

    func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let said = JudgedResponse.said(in: response) else { return .wrong(ResponseText.empty) }
        let stems = problem.reference.split(separator: " ")
        let added = Set(Wording.words(of: said)).subtracting(Wording.words(of: problem.prompt))
        return added.contains { word in stems.contains { word.hasPrefix($0) } } ? .correct : .wrong("it says nothing about the subject")
    }
}
