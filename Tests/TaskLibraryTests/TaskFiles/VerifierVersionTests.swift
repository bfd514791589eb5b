import Autodidact
import Testing

@testable import TaskLibrary

@Suite("Versions of row verifiers")
struct VerifierVersionTests {
    /// The hash of each version's verdicts on the labelled responses in Tests/Verdicts.
    private static let pins = [
        "answer/4": "f9559a31bce8",
        "answer:marked/4": "ed436d9e862e",
        "choice/4": "a09542f60a29",
        "choice:marked/4": "653d0c75c605",
        "exact/2": "d8a01d51982f",
        "json-schema/2": "a80faf3be39d",
        "json/1": "5cd3d1b883fa",
        "label/1": "1a71797cab8e",
        "math/5": "c42dae533c71",
        "math:marked/5": "27266b7c6485",
        "number/5": "07fb2b55b1ba",
        "number:marked/5": "f29a1da9674c",
        "regex/2": "f16281ede836",
    ]

    private static let verifiers: [any RowVerifier] =
        AnswerRule.allCases.map { AnswerVerifier($0) } + AnswerRule.allCases.dropFirst().map { AnswerVerifier($0, requiresMark: true) }
        + [LabelVerifier(), JSONValueVerifier(), RegexVerifier(), JSONSchemaVerifier()]

    @Test("a version stands for its verdicts", arguments: verifiers.indices)
    func pinned(index: Int) async throws {
        let verifier = Self.verifiers[index], name = (verifier as? AnswerVerifier)?.rule.rawValue ?? verifier.name
        var verdicts: [UInt8] = []
        for file in ["responses", "blind", "sentences", "chat", "languages", "hedges", "values"] {
            for labelled in try ResponseVerdictTests.Labelled.read(file) where labelled.verifier == name {
                verdicts.append(try await labelled.isAccepted(by: verifier) ? 1 : 0)
            }
        }
        try #require(verdicts.contains(0) && verdicts.contains(1))
        let (version, hash) = (verifier.verifier.version, String(ContentHash.hexadecimal(of: verdicts).prefix(12)))
        #expect(
            Self.pins[version] == hash,
            """
            The verdicts give "\(version)": "\(hash)". If the rules changed, raise the verifier's version and pin the new one; \
            if only the labelled responses changed, update the pin.
            """)
    }
}
