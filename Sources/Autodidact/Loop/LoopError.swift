/// An error that prevents a run from starting or resuming, reported before any work.
public enum LoopError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The recipe needs capabilities that the policy lacks.
    case missingCapabilities(recipe: String, policy: String, missing: [Capability])
    /// The run's manifest does not match the parts that the loop was given.
    case manifestMismatch(field: String, manifest: String, given: String)
    /// The run began under a different version of the gate's rules.
    case gateRulesDiffer(run: String, recorded: String, known: String)
    /// The task has so few held-out problems that no improvement can be significant.
    case tooFewProblems(task: String, count: Int, needed: Int)
    /// The task has no problem of this split on the chosen levels.
    case noProblems(task: String, split: Split)
    /// Preferences were supplied, but the recipe with its current settings does not use them.
    case unreadPreferences(recipe: String)
    /// The recipe is set to learn from given preferences, and there is none of this form in the training split.
    case noPreferences(recipe: String, form: PreferenceForm)

    /// The error message.
    public var description: String {
        switch self {
        case .missingCapabilities(let recipe, let policy, let missing):
            "recipe '\(recipe)' needs \(missing.map(\.rawValue).joined(separator: " and ")), which policy '\(policy)' does not offer"
        case .manifestMismatch(let field, let manifest, let given):
            "the run was created with \(field) '\(manifest)' and cannot resume with '\(given)'"
        case .gateRulesDiffer(let run, let recorded, let known):
            "run \(run) began under version \(recorded) of the gate's rules, this program decides by version \(known); finish it with the "
                + "program that began it, or start a new run"
        case .tooFewProblems(let task, let count, let needed):
            "task '\(task)' gave \(count) held-out problem\(count == 1 ? "" : "s") on the chosen levels, and the gate can promote "
                + "nothing on fewer than \(needed); add problems, choose more levels, or run without a gate"
        case .noProblems(let task, let split):
            "task '\(task)' gave no \(split.rawValue) problem on the chosen levels; choose more or other levels"
        case .unreadPreferences(let recipe):
            "recipe '\(recipe)' with these settings does not learn from given preferences; leave them out, or change the recipe"
        case .noPreferences(let recipe, let form):
            "recipe '\(recipe)' is set to learn from given preferences, and got no \(form.inWords) for the training split (a prompt's text "
                + "decides its split: 80 % train); supply some, or let the recipe generate its own"
        }
    }
}
