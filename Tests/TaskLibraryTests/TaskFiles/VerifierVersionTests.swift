import Autodidact
import Testing

@testable import TaskLibrary

@Suite("Versions of row verifiers")
struct VerifierVersionTests {
    /// The hash of each version's verdicts on the labelled responses in Tests/Verdicts.
    private static let pins = [
        "": ""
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
            PIN "\(version)": "\(hash)". If the rules changed, raise the verifier's version and pin the new one; if only the labelled \
            responses changed, update the pin.
            """)
    }
}
