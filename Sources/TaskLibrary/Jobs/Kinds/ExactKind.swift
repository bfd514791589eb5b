/// Jobs whose answers are texts that must be equal character by character.
struct ExactKind: KindDefinition {
    let traits = KindTraits(verifier: "verbatim", format: 5, mayResemblePrompt: true)

    func name(in header: Job.Header) -> String { "answers that must be equal character by character" }

    func measures(for header: Job.Header) -> [JobMeasure] { [.chrF] }

    func isChosenByAccuracy(_ header: Job.Header) -> Bool { true }
}
