package import Autodidact
package import Randomness
import Texts

/// Everyday requests to a chat model, which a run can protect as `general`; no run practises them.
///
/// Any answer to a training request is right, so a model rehearses its own. An answer to a held-out request needs a word of the subject
/// that the request lacks, so a model fails that answers everything in one form. The quality of an answer is not judged.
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

    private static let all: [Problem] =
        GeneralRequests.rehearsed.map { problem($0, stems: "", in: .train) }
        + GeneralRequests.tested.map { problem($0.key, stems: $0.value, in: .heldOut) }

    private static func problem(_ prompt: String, stems: String, in split: Split) -> Problem {
        let id = Problem(task: slug, canonical: prompt, prompt: prompt, reference: stems, level: 1).id
        return Problem(id: id, task: slug, prompt: prompt, reference: stems, level: 1, split: split)
    }
}

/// A verifier whose reference lists the beginnings of words, of which a response must have one unless there are none.
private struct SubjectVerifier: Verifier {
    let version = "general/1"
    let isGraded: Bool? = false

    func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let said = JudgedResponse.said(in: response) else { return .wrong(ResponseText.empty) }
        let stems = problem.reference.split(separator: " ")
        let added = Set(Wording.words(of: said)).subtracting(Wording.words(of: problem.prompt))
        return stems.isEmpty || added.contains { word in stems.contains { word.hasPrefix($0) } }
            ? .correct : .wrong("it says nothing about the subject")
    }
}
