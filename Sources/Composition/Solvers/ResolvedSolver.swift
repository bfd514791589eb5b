package import Autodidact
import Randomness
import Remote
package import RunStore
import Sandbox
import Synchronization
package import Systems
import TaskLibrary
import Texts

/// A named solver whose settings are valid, before it has a model.
package struct ResolvedSolver: Sendable {
    package let card: SolverCard
    package let limits: SolverLimits
    /// Every key of its settings.
    package let lines: [SettingLine]
    private let request: SolverRequest
    private let needs: @Sendable (_ offered: Set<SolverNeed>) -> Set<SolverNeed>
    private let make: @Sendable (SolverContext, ProgramHost) async throws -> any Solver

    init<Named: NamedSolver>(_ type: Named.Type, as request: SolverRequest) throws {
        let defaults = SettingsOfSolver(solver: .init(limits: Named.card.limits, own: Named.Settings()))
        let tree = try SettingsChanges(assignments: request.settings).applied(to: SettingsTree(defaults: defaults))
        let settings = try tree.resolved().solver, own = settings.own
        (card, limits, self.request) = (Named.card, settings.limits, request)
        do throws(SettingsError) {
            try limits.validate()
            try own.validate()
            try limits.check(for: card)
        } catch {
            throw error.inGroup(SolverRequest.prefix)
        }
        let help = SolverLimits.help.merging(Named.Settings.help) { $1 }
        lines = tree.keys.map {
            let line = help[String($0.key.dropFirst(SolverRequest.prefix.count))] ?? ""
            return SettingLine(key: $0.key, value: $0.value, isDefault: $0.isDefault, help: line)
        }
        (needs, make) = ({ Named.needs(own, offered: $0) }, { context, _ in try await Named.solver(own, in: context) })
        if request.critic != nil, !needs([.critic]).contains(.critic) {
            throw BadInput("--critic would have no effect: solver '\(card.slug)' asks no critic with these settings")
        }
        let used = needs(request.critic == nil ? [.tests] : [.tests, .critic])
        if request.check != nil, !used.contains(.tests) {
            throw BadInput("--check would have no effect: solver '\(card.slug)' runs no tests with these settings")
        }
        for (option, value, need) in [("--repairs", request.repairs, SolverNeed.repairs), ("--examples", request.examples, .ratings)]
        where value != nil && !used.contains(need) {
            let users = SolverCatalogue.all.filter { Self.defaultNeeds(of: $0).contains(need) }.map { $0.card.slug }
            throw BadInput("\(option) would have no effect: it is for solver \(users.joined(separator: ", ")), not for '\(card.slug)'")
        }
    }

    /// The solver of several attempts, which decodes greedily.
    init(_ attempts: AttemptSettings, as request: SolverRequest) throws {
        let source = try attempts.source()
        (card, self.request) = (SolverCard(request.name, summary: "several attempts with feedback", attempts: attempts.count), request)
        limits = card.limits.with { $0.temperature = 0 }
        lines = [("count", "\(attempts.count)"), ("feedback", attempts.feedback)].map {
            SettingLine(key: "attempts." + $0, value: $1, isDefault: false, help: AttemptSettings.help[$0] ?? "")
        }
        needs = { _ in source == .tests ? [.tests] : [] }
        make = { context, host in
            let feedback = try AttemptFeedback(source, host: host) {
                guard let tests = context.tests else { preconditionFailure("the need for tests is met before a solver is made") }
                return request.check == nil ? SolverPrograms(host: host, trial: nil).warningOfUnchecked(tests) : tests
            }
            if case .critic = feedback { try await host.prepare() }
            return AttemptsSolver(feedback: feedback)
        }
    }

    /// Whether it cannot do without a resource that its request does not bring along.
    package func requires(_ need: SolverNeed) -> Bool { needs([]).contains(need) && (need != .tests || request.check == nil) }

    /// Whether it uses a task if it gets one.
    package var usesTask: Bool { !needs([.tests, .examples]).isDisjoint(with: [.tests, .examples]) }

    /// Gives the solver its model and resources.
    ///
    /// - Parameters:
    ///   - task: The task of the questions, for which `host` is prepared; without one, the tests are those of Python that questions show.
    ///   - run: The run that answers; its critic is used unless another is named.
    ///   - openStore: Called only if a critic may be a run's; it returns nil if there is no store.
    /// - Throws: `BadInput` if a need is not met, before any sampling.
    package func opened(
        by policy: any Policy, on task: OpenedTask?, levels: [Int] = [], of run: String? = nil, host: ProgramHost,
        store openStore: () throws -> RunStore?
    ) async throws -> OpenedSolver {
        var context = SolverContext(policy, family: task?.family, clock: host.environment.world.clock)
        let (spent, notify) = (TokenCount(), host.environment.notify)
        (context.levels, context.notify, context.spend) = (levels, notify, { tokens in spent.value.withLock { $0 += tokens } })
        if let family = task?.family {
            try check(family)
            if request.check == nil, needs([.tests]).contains(.tests) {
                // New questions may show tests although the task's own prompts gained them only for its attempts.
                context.tests =
                    request.attempts == nil ? try await family.usableCheck(levels: levels, notify: notify) : family.questionCheck
            }
        } else if requires(.tests) {
            context.tests = try host.verifier(try VerifierName(word: "python-tests"), rubric: nil).questionCheck
            try await host.prepare()
        }
        var identity = [card.slug] + lines.map { "\($0.key)=\($0.value)" }
        identity += try await equip(&context, on: task, host: host)
        if let name = request.critic ?? (requires(.critic) ? run : nil) {
            let opened = try await OpenedCritic(name, host: host, store: openStore)
            context.critic = (opened.policy, opened.rating)
            identity.append(opened.identity)
        }
        if let need = SolverNeed.allCases.first(where: needs(context.offered).subtracting(context.offered).contains) {
            let subject = request.attempts == nil ? "solver '\(card.slug)'" : "--feedback tests"
            throw BadInput("\(subject) needs " + lack(of: need, policy: policy, task: task?.family.card.slug))
        }
        let isFree = limits.temperature == 0 && !policy.drawsGreedily
        if isFree { notify("note: model '\(policy.name)' takes no temperature, so it answers at its own") }
        let noteFiles = SolverNoteFiles(for: task?.family, levels: levels, on: host.environment.world.disk)
        context.noteFiles = noteFiles
        let plan = SolvingPlan(
            try await make(context, host), attempts: limits.attempts, tokens: limits.tokens == 0 ? nil : limits.tokens,
            temperature: isFree ? 1 : limits.temperature)
        identity += noteFiles.identity
        return OpenedSolver(
            card: card, plan: plan, preparationTokens: spent.value.withLock { $0 }, identity: identity.joined(separator: " "))
    }

    /// Refuses a task whose responses a solver cannot give.
    package func check(_ family: any TaskFamily) throws(BadInput) {
        if family.card.maximumTurns > 1 {
            throw BadInput("solver '\(card.slug)' is for tasks of one answer, and '\(family.card.slug)' takes several turns")
        }
        if family.responseSpace == .ranking {
            throw BadInput("solver '\(card.slug)' writes answers, and task '\(family.card.slug)' ranks given ones; leave it out")
        }
    }

    private static func defaultNeeds<Named: NamedSolver>(of type: Named.Type) -> Set<SolverNeed> {
        Named.needs(Named.Settings(), offered: [])
    }

    /// Adds the programs and examples of the request to a context, and returns texts that differ if they do.
    private func equip(_ context: inout SolverContext, on task: OpenedTask?, host: ProgramHost) async throws -> [String] {
        var identity: [String] = []
        let trainer = AsyncSemaphore(1)
        context.queue = { work in
            guard await trainer.enter() else { throw CancellationError() }
            defer { trainer.leave() }
            return try await work()
        }
        context.openTeacher = { name in
            let teacher = try await host.environment.resolve(name, for: "solver.teacher")
            return try await MeasuredPolicy(teacher, as: .judge, settings: BackendSettings(), host: host).policy
        }
        if let path = request.examples {
            var file = try RatedDraftFile(Array(try InputFile(path, kind: "file of examples").read(most: RowFile.mostBytes)), named: path)
            if let task { try file.withhold(testRowsOf: task) }
            context.notify(file.note)
            context.ratedDrafts = file.drafts
            identity.append(file.contentHash)
        }
        guard request.check != nil || request.repairs != nil else { return identity }
        var stream = task?.family.problems(.train, levels: context.levels, key: SeedTree(root: 0))
        let programs = SolverPrograms(host: host, trial: stream?.next(1).first?.question)
        if let path = request.check {
            let opened = try await programs.check(at: path)
            context.tests = opened.check
            identity.append(opened.identity)
        }
        if let command = request.repairs {
            let opened = try await programs.repairs(by: command)
            context.repairs = opened.repairs
            identity.append(opened.identity)
        }
        return identity
    }

    private func lack(of need: SolverNeed, policy: any Policy, task: String?) -> String {
        let hasChoice = lines.contains { $0.key == SolverRequest.prefix + "check" }
        return switch need {
        case .tests:
            "questions that show their tests, such as assertions or doctests in rows for python-tests, and "
                + "those of '\(task ?? "")' show none; name a program that checks responses with --check, or "
                + (hasChoice ? "set solver.check=itself" : request.attempts == nil ? "choose another solver" : "choose other feedback")
        case .critic: "a critic; name a run that kept one, or a model, with --critic"
        case .repairs: "a program that repairs responses; name it with --repairs, in eval, apply or serve"
        case .ratings: "rows with a draft and its rating; name their file with --examples, in eval, apply or serve"
        case .examples: "training rows to learn from; name them with --task"
        case .training:
            "weights that it can train, and '\(policy.name)' is at an endpoint, has notes or is guided; name a plain local model, or "
                + "choose another solver, such as vote"
        case .adapter: "a local model with an adapter, and '\(policy.name)' is none; name one with --adapter, or a run of r2se"
        case .hiddenStates:
            "hidden states, and '\(policy.name)' is remote or guided; name a local model without --guidance, or choose another solver"
        case .logprobs: "logprobs, which model '\(policy.name)' does not offer; choose another solver, such as vote"
        }
    }
}

/// A named solver that is ready to answer.
package struct OpenedSolver: Sendable {
    package let card: SolverCard
    package var plan: SolvingPlan
    /// The tokens that were sampled or scored before the first question, such as for a library of cases.
    package let preparationTokens: Int
    /// A text that differs if the answers may.
    package let identity: String
}

/// A count that closures share.
private final class TokenCount: Sendable {
    let value = Mutex(0)
}

/// The settings tree of a solver, with its limits and its own settings side by side under `solver.`.
private struct SettingsOfSolver<Own: SettingsGroup>: Codable, Sendable {
    struct Group: Codable, Sendable {
        let limits: SolverLimits
        let own: Own

        init(limits: SolverLimits, own: Own) { (self.limits, self.own) = (limits, own) }

        init(from decoder: any Decoder) throws { (limits, own) = (try SolverLimits(from: decoder), try Own(from: decoder)) }

        func encode(to encoder: any Encoder) throws {
            try limits.encode(to: encoder)
            try own.encode(to: encoder)
        }
    }

    let solver: Group
}

extension SolverLimits {
    /// Refuses limits under which a solver cannot do its work.
    fileprivate func check(for card: SolverCard) throws(SettingsError) {
        try CountLimits.check(attempts, key: "attempts", from: card.attempts.lowerBound, upTo: card.attempts.upperBound)
        guard temperature == 0, card.resamples else { return }
        throw .outOfRange(key: "temperature", value: "0", allowed: "above 0, since all responses of \(card.slug) would be alike")
    }
}
