import Autodidact
import Texts

/// Measures an endpoint's features with a few short completions: servers silently ignore unknown fields, or reject them.
///
/// A refusal that names a field teaches the connection to leave it out (`EndpointDialect.learn`). Only if none is named are fields tried
/// one by one.
struct EndpointProbe: Sendable {
    private static let tokens = 16
    private static let seed = 1
    /// Mean |Δ| in nats within which a sample's logprobs and those of its text, read again, are of one distribution.
    private static let tolerance = 0.05

    let connection: EndpointConnection
    let model: String

    /// A minimal request; any text with many possible continuations will do.
    static func plainest(_ model: String, in form: OpenAIOptions.Form) -> EndpointRequest {
        let prompt: EndpointRequest.Prompt =
            switch form {
            case .chat: .messages([ChatMessage(role: .user, content: "Write a story about the sea, a lighthouse and seven ships.")])
            case .text: .text("Once upon a time, there was a lighthouse near")
            }
        return EndpointRequest(model: model, prompt: prompt, maximumTokens: tokens, seed: seed)
    }

    private var plainest: EndpointRequest { Self.plainest(model, in: connection.form) }

    private var dialect: EndpointDialect { connection.dialect.now }

    /// All readings.
    ///
    /// - Throws: `OpenAIError`, if the endpoint does not even answer the minimal request.
    func traits() async throws -> EndpointTraits {
        let work = LongWork("probing the features of \(connection.url) with short requests", of: 0)
        defer { work.end() }
        try await askPlainly()
        // Measure on the model's own distribution, as far as the endpoint allows.
        let choices = try await choicesOfEverything()
        var traits = EndpointTraits()
        let sample = choices.first.flatMap(Self.told)
        traits.reportsTokens = sample != nil
        traits.drawsSeveral = choices.count == 2 && choices[0].text != choices[1].text
        traits.reportsStops = try await reportsStops()
        traits.scoring = try await scoring(of: sample)
        traits.reportsOwnDistribution = try await reportsOwnDistribution(traits)
        return traits
    }

    /// Sends the minimal request; if it is rejected without a reason, again without the optional fields.
    private func askPlainly() async throws {
        do {
            _ = try await connection.ask(plainest)
        } catch let error as OpenAIError {
            guard case .refused(_, let status, _) = error, [400, 422].contains(status) else { throw error }
            let before = dialect
            let suspects: [Set<RequestField>] = [[.topP], [.seed, .randomSeed], [.temperature], [.maxTokens]]
            let all = suspects.reduce(into: Set()) { $0.formUnion($1) }
            for fields in suspects + [all.subtracting([.maxTokens]), all] {
                connection.dialect.change {
                    $0 = before
                    $0.leaveOut(fields)
                }
                if try await connection.tries(plainest) != nil { return }
            }
            throw error
        }
    }

    /// Two completions with their logprobs, with all the overrides of server defaults that the endpoint accepts.
    private func choicesOfEverything() async throws -> [EndpointChoice] {
        func ask(
            _ neutral: Set<RequestField>, allTokens: Int? = nil, count: Int = 1, logprobs: Bool = false
        ) async throws -> [EndpointChoice]? {
            connection.dialect.change { dialect in
                (dialect.neutral, dialect.allTokens) = (neutral.subtracting(dialect.refused), allTokens)
            }
            var request = plainest
            (request.count, request.wantsLogprobs) = (count, logprobs)
            return try await connection.tries(request)?.choices
        }
        let all = Set(RequestField.neutral.keys)
        for count in [2, 1] where count == 2 || dialect.mostCompletions == 1 {
            if let choices = try await ask(all, allTokens: -1, count: count, logprobs: true) { return choices }
        }
        // The error names no field, so each has to be tried separately.
        var (neutral, allTokens) = (dialect.neutral, Int?.none)
        if try await ask(neutral) == nil {
            var taken: Set<RequestField> = []
            for field in RequestField.allCases where neutral.contains(field) {
                if try await ask([field]) != nil { taken.insert(field) }
            }
            neutral = taken
        }
        for value in [-1, 0] where allTokens == nil && dialect.takes(.topK) {
            if try await ask(neutral, allTokens: value) != nil { allTokens = value }
        }
        for (count, logprobs) in [(2, true), (1, true), (2, false)] {
            if let choices = try await ask(neutral, allTokens: allTokens, count: count, logprobs: logprobs) { return choices }
        }
        return []
    }

    /// The completion, if its tokens are reported and spell its text.
    private static func told(_ choice: EndpointChoice) -> EndpointChoice? {
        guard let tokens = choice.tokens, !tokens.isEmpty else { return nil }
        let spelled = tokens.flatMap(\.bytes)
        return spelled.starts(with: choice.text.utf8) && tokens.allSatisfy { $0.logprob?.isFinite == true } ? choice : nil
    }

    /// Stops at the last letter of the most probable continuation, and checks whether the stop string is reported.
    ///
    /// This also shows whether the model accepts a temperature of 0.
    private func reportsStops() async throws -> Bool {
        var request = plainest
        request.temperature = 0
        guard let last = try await connection.tries(request)?.choices.first?.text.last(where: \.isLetter) else { return false }
        request.stop = [String(last)]
        return try await connection.tries(request)?.choices.first?.stopString == String(last)
    }

    /// How a sample can be read again as a given text so that the two readings agree.
    private func scoring(of sample: EndpointChoice?) async throws -> EndpointTraits.Scoring {
        for room in [0, 1] where try await isConfirmed(sample, sampled: room) { return .echo(sampled: room) }
        return .none
    }

    /// Whether logprobs at other temperatures are also those of the model's own distribution, which only scoring can show.
    private func reportsOwnDistribution(_ traits: EndpointTraits) async throws -> Bool {
        guard case .echo(let room) = traits.scoring else { return false }
        var request = plainest
        (request.temperature, request.wantsLogprobs) = (0.5, true)
        return try await isConfirmed(try await connection.tries(request)?.choices.first.flatMap(Self.told), sampled: room)
    }

    /// Whether scoring a sample as a given text confirms its reported logprobs.
    private func isConfirmed(_ sample: EndpointChoice?, sampled room: Int) async throws -> Bool {
        guard case .text(let context) = plainest.prompt, let sample, let tokens = sample.tokens, !sample.text.isEmpty else { return false }
        // The tokens of the text, without its end token.
        var (told, length) = ([EndpointToken](), 0)
        for token in tokens where length < sample.text.utf8.count {
            told.append(token)
            length += token.bytes.count
        }
        let request = EchoReading.request(for: context + sample.text, model: model, sampled: room)
        guard let echoed = try await connection.tries(request)?.choices.first?.tokens else { return false }
        let reading = EchoReading(of: echoed, context: Array(context.utf8), targets: told.map(\.bytes))
        guard case .success(let logprobs) = reading.result else { return false }
        let differences = zip(logprobs, told).map { abs(Double($0) - Double($1.logprob ?? -.infinity)) }
        return differences.reduce(0, +) <= Self.tolerance * Double(differences.count)
    }
}

/// The measured features of an endpoint's responses; its dialect covers the requests.
struct EndpointTraits: Sendable, Hashable {
    /// How a given text can be scored.
    enum Scoring: Sendable, Hashable {
        case none
        /// The text comes back with its logprobs; that many tokens have to be sampled with it.
        case echo(sampled: Int)
    }

    /// Whether it reports sampled tokens with their logprobs.
    var reportsTokens = false
    /// Whether one request gives several completions that differ.
    var drawsSeveral = false
    /// Whether it reports which stop string was met.
    var reportsStops = false
    var scoring = Scoring.none
    /// Whether its logprobs are those of the model's own distribution at any temperature; otherwise they are trusted only at 1.
    var reportsOwnDistribution = false
}
