/// Jobs of pairs of a chosen and a rejected response; `PreferenceFile` reads their rows.
struct PreferenceKind: KindDefinition {
    let traits = KindTraits(verifier: AnswerRule.exact.rawValue, format: 2)

    func name(in header: Job.Header) -> String { "preferences (pairs of a chosen and a rejected response)" }
}
