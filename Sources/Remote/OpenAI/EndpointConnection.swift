import Autodidact
import Foundation
import Synchronization

/// A connection to an endpoint: asks in the way that the place takes, again where that helps, and reads answers.
///
/// A completion changes nothing there, so that every request may be repeated.
struct EndpointConnection: Sendable {
    let url: String
    let form: OpenAIOptions.Form
    let pacing: Pacing
    let budget: TokenBudget
    /// What the place takes of a request.
    let dialect: LearnedDialect
    private let contact: Contact
    private let concurrency: ConcurrencyLimit
    private let transport: any Transport
    private let hasKey: Bool

    /// - Parameters:
    ///   - hasKey: Whether the transport sends a key, so that it can be told which of the two is wrong.
    ///   - connections: How many requests are under way at most.
    init(
        to url: String, form: OpenAIOptions.Form, over transport: any Transport, hasKey: Bool = false, pacing: Pacing, budget: TokenBudget,
        connections: Int = 64
    ) {
        (self.url, self.form, self.pacing, self.budget) = (url, form, pacing, budget)
        (self.transport, self.hasKey) = (transport, hasKey)
        contact = Contact(with: url, pacing: pacing)
        concurrency = ConcurrencyLimit(most: connections)
        dialect = LearnedDialect { [tell = pacing.tell] in tell("note: \(url) \($0)") }
    }

    /// Where requests go.
    var place: String { "\(url)/\(form.path)" }

    /// The statuses by which servers say that they do not know a field or a value, beside those that may pass.
    private static let refusals: Set = [400, 404, 405, 422, 500, 501]

    /// How long is waited before an answer that made no sense is asked for again: one may be garbled on its way, and all are the server's.
    private static let rereadings: [Duration] = [.milliseconds(500), .seconds(1), .seconds(2)]

    /// Asks until there is an answer, or no further attempt has a purpose.
    ///
    /// - Parameter reading: Makes of the answer what is wanted; one that it calls unreadable or inconsistent is asked for again.
    /// - Throws: `OpenAIError` or `CancellationError`; `.budgetSpent` before anything is sent.
    func ask<Result>(_ request: EndpointRequest, reading: (EndpointAnswer) throws -> Result) async throws -> Result {
        for wait in Self.rereadings {
            do {
                return try await askOnce(request, reading)
            } catch let error as OpenAIError where error.isOfAnswer {
                try await pacing.pause(wait)
            }
        }
        return try await askOnce(request, reading)
    }

    /// As above, with the answer as it is.
    func ask(_ request: EndpointRequest) async throws -> EndpointAnswer { try await ask(request) { $0 } }

    private func askOnce<Result>(_ request: EndpointRequest, _ reading: (EndpointAnswer) throws -> Result) async throws -> Result {
        let answer = try read(try await reply(to: request) { _ in false }, of: request)
        guard answer.choices.count == request.count else {
            throw OpenAIError.inconsistent(
                url: url, reason: "\(request.count) completions were asked for, and \(answer.choices.count) came")
        }
        return try reading(answer)
    }

    /// Asks for something that the endpoint may not know; nil where it refuses it, or its answer cannot be read.
    func tries(_ request: EndpointRequest) async throws -> EndpointAnswer? {
        // An answer that was garbled on its way is no refusal, and one that is always so need not be waited for long.
        for wait in [Self.rereadings[0], nil] {
            let reply = try await reply(to: request, isFinal: Self.refusals.contains)
            if Self.refusals.contains(reply.status) && reply.refused?.isOfUnfinished != true { return nil }
            do { return try read(reply, of: request) } catch {
                guard case .unreadable = error else { throw error }
                if let wait { try await pacing.pause(wait) }
            }
        }
        return nil
    }

    /// Lets go of its connections.
    func close() async throws { try await transport.close() }

    /// The reply to a request, written as the place takes it: what a refusal teaches is heeded at once.
    private func reply(to request: EndpointRequest, isFinal: @Sendable (Int) -> Bool) async throws -> Reply {
        while true {
            var asked = request
            asked.dialect = dialect.now
            let body = try encoded(asked)
            let reply = try await concurrency.admit { try await exchange(body, isFinal: isFinal) }
            // OpenAI's reasoning models forbid what they do not offer.
            guard [400, 403, 422].contains(reply.status), let refused = reply.refused else { return reply }
            dialect.change { $0.learn(from: refused, of: asked) }
            asked.dialect = dialect.now
            // Where nothing that could be left out is to blame, the same would be refused again.
            if try encoded(asked) == body { return reply }
        }
    }

    private func encoded(_ request: EndpointRequest) throws -> Data {
        do { return try request.json() } catch {
            throw OpenAIError.request("a request cannot be written: \(error); is a number in it not finite?")
        }
    }

    private func exchange(_ body: Data, isFinal: (Int) -> Bool) async throws -> Reply {
        let outcome = try await contact.ask(isRepeatable: true) {
            isFinal($0.status) || $0.status == 429 && $0.refused?.isOfCredit == true
        } _: {
            try budget.check(url)
            let sentAt = pacing.clock.monotonic()
            let result = try await transport.attempt(form.path, body: body, within: pacing.attempt).asMeant
            if result.attempt.isCrowded {
                concurrency.note { [now = pacing.clock.monotonic()] in $0.turnedAway(sentAt: sentAt, now: now) }
            } else if case .reply(let reply) = result, 200...299 ~= reply.status {
                concurrency.note { $0.answered() }
            }
            return result
        }
        switch outcome {
        case .answered(let reply): return reply
        case .uncertain(let result): throw failure(result, after: .zero)
        case .gaveUp(let result, let duration): throw failure(result, after: duration)
        }
    }

    private func read(_ reply: Reply, of request: EndpointRequest) throws(OpenAIError) -> EndpointAnswer {
        guard (200...299).contains(reply.status) else {
            guard reply.refused?.isOfUnfinished == true else { throw refusal(reply) }
            budget.add(request.maximumTokens)
            return .unfinished(request.count)
        }
        do {
            let answer = try JSONDecoder().decode(EndpointAnswer.self, from: reply.body)
            budget.add(answer.tokens(for: request))
            return answer
        } catch {
            if reply.body.first(where: { $0 > 0x20 }) == UInt8(ascii: "<") {
                throw .unreadable(url: place, field: "the whole answer", reason: "it is a web page, so check the address")
            }
            let (field, reason) = (error as? DecodingError)?.place ?? ("the whole answer", "\(error)")
            throw .unreadable(url: place, field: field, reason: reason)
        }
    }

    /// The error of an attempt after which there is no other; `duration` is how long attempts were made.
    private func failure(_ result: Attempt.Result, after duration: Duration) -> OpenAIError {
        switch result {
        case .reply(let reply): refusal(reply)
        case .fault(.timedOut(let limit)): .timedOut(url: place, after: limit)
        case .fault: .unreachable(url: place, reason: result.reason(after: duration))
        }
    }

    /// What a status that is no success means: not every server has the usual one for a wrong key or an empty account.
    private func refusal(_ reply: Reply) -> OpenAIError {
        let refused = reply.refused
        if reply.status == 401 || [400, 403].contains(reply.status) && refused?.isOfKey == true {
            return .unauthorized(url: place, hadKey: hasKey, said: reply.refusal)
        }
        if reply.status == 402 || refused?.isOfCredit == true {
            return .noCredit(url: place, status: reply.status, said: reply.refusal)
        }
        if 400..<500 ~= reply.status, refused?.isOfContent == true {
            return .filtered(url: place, status: reply.status, said: reply.refusal)
        }
        return .refused(url: place, status: reply.status, said: reply.refusal)
    }
}

extension EndpointConnection {
    /// Whether an error is about one request alone, so that others go on.
    ///
    /// - Parameter plainest: Shows whether the place answers at all, where the error does not say whose fault it is.
    /// - Throws: `CancellationError`, or `OpenAIError` where it does not.
    func isOfOneRequest(_ error: OpenAIError, plainest: EndpointRequest) async throws -> Bool {
        switch error {
        case .filtered, .refused(_, 400, _), .refused(_, 413, _), .refused(_, 422, _): true
        case .refused(_, 500..., _), .timedOut, .unreachable, .unreadable, .inconsistent: try await tries(plainest) != nil
        default: false
        }
    }
}

/// Counts the tokens that an endpoint says it has used, and ends the asking where there are enough.
///
/// What is under way when they are used up is still taken, so that nothing paid for is lost: at most so many requests more.
final class TokenBudget: Sendable {
    /// 0 for any number.
    let limit: Int
    private let count = Mutex(0)

    init(_ limit: Int) { self.limit = limit }

    /// Tokens so far, prompts included.
    var used: Int { count.withLock { $0 } }

    /// Stops before a request where the budget is used up.
    func check(_ url: String) throws(OpenAIError) {
        let used = used
        if limit > 0 && used >= limit { throw .budgetSpent(url: url, used: used, budget: limit) }
    }

    /// Adds what an answer has used.
    func add(_ tokens: Int) {
        count.withLock { count in
            let (sum, isTooLarge) = count.addingReportingOverflow(max(0, tokens))
            count = isTooLarge ? .max : sum
        }
    }
}

extension OpenAIError {
    /// Whether an answer came and made no sense.
    fileprivate var isOfAnswer: Bool {
        switch self {
        case .unreadable, .inconsistent: true
        default: false
        }
    }
}

extension EndpointAnswer {
    /// What it has used; where the server does not count, a token for each byte, which is more.
    fileprivate func tokens(for request: EndpointRequest) -> Int {
        let prompt = usage?.promptTokens ?? request.prompt.bytes
        let said = usage?.completionTokens ?? choices.reduce(0) { $0 + ($1.tokens?.count ?? $1.text.utf8.count) }
        let (sum, isTooLarge) = max(0, prompt).addingReportingOverflow(max(0, said))
        return isTooLarge ? .max : sum
    }
}

extension EndpointRequest.Prompt {
    fileprivate var bytes: Int {
        switch self {
        case .messages(let messages): messages.reduce(0) { $0 + $1.content.utf8.count }
        case .text(let text): text.utf8.count
        }
    }
}

/// An answer that was sent as a success, as far as it says that there is none.
private struct HiddenFailure: Decodable {
    let error: Refusal?
    let choices: [Choice]?
    /// `error` where the whole answer is one, as older servers have it.
    let object: String?

    struct Choice: Decodable {
        let error: Refusal?
    }

    /// What it says went wrong; nil where it has completions.
    var refusal: Refusal? {
        let failed = choices?.compactMap(\.error).first
        return failed ?? ((choices ?? []).isEmpty ? error : nil)
    }
}

extension Attempt.Result {
    /// The same with the status that it stands for, where a gateway has sent a provider's failure as a success, and with the wait that is
    /// asked for in words.
    fileprivate var asMeant: Attempt.Result {
        guard case .reply(var reply) = self else { return self }
        if 200...299 ~= reply.status {
            // Most answers hold no such word, and need not be read twice.
            guard reply.body.range(of: Data(#""error""#.utf8)) != nil,
                let hidden = try? JSONDecoder().decode(HiddenFailure.self, from: reply.body),
                let refusal = hidden.object == "error" ? try? JSONDecoder().decode(Refusal.self, from: reply.body) : hidden.refusal
            else { return self }
            let said = try? JSONEncoder().encode(["error": ["message": refusal.text, "code": refusal.code]])
            // LM Studio's word for a path that it does not have.
            let isUnknownPath = refusal.text.lowercased().hasPrefix("unexpected endpoint")
            reply = Reply(
                status: isUnknownPath ? 404 : refusal.status ?? refusal.impliedStatus, retryAfter: reply.retryAfter,
                body: said ?? reply.body,
                headers: reply.headers)
        }
        if reply.retryAfter == nil, reply.status == 429 { reply.retryAfter = reply.refused?.wait }
        return .reply(reply)
    }
}

/// The request fields that an endpoint accepts, learned from its refusals.
///
/// Some models take only their own temperature, some no `top_p` beside one, some servers no field that they do not know, and a field may
/// have another name elsewhere. What is refused is left out from then on.
struct EndpointDialect: Sendable, Hashable {
    /// The fields that are not sent any more.
    private(set) var refused: Set<RequestField> = []
    /// The temperature at which the most probable continuation is asked for: 0, or the lowest that is taken.
    private(set) var coldest: Float = 0
    /// The most completions of one request.
    private(set) var mostCompletions = 16
    /// The most tokens that may be asked for; nil where none were too many.
    private(set) var mostTokens: Int?
    /// Whether it answers only where thoughts are switched off.
    private(set) var refusesThoughts = false
    /// Whether answers were seen to end thoughts that they do not begin: the server's template has, and answers that are cut off lack both.
    var opensThoughts = false
    /// What is sent so that the server's own defaults have no effect.
    var neutral: Set<RequestField> = []
    /// What switches its truncation to the most probable tokens off, -1 at some servers and 0 at others; nil is not sent.
    var allTokens: Int?

    /// Whether a field is sent at all.
    func takes(_ field: RequestField) -> Bool { !refused.contains(field) }

    /// Whether the most probable continuation can be had.
    var drawsGreedily: Bool { coldest == 0 && takes(.temperature) }

    /// Leaves something out for good.
    mutating func leaveOut(_ fields: Set<RequestField>) {
        refused.formUnion(fields)
        neutral.subtract(fields)
    }

    /// Takes from a refusal what is not to be sent again; what it names without need or remedy stays.
    mutating func learn(from refusal: Refusal, of request: EndpointRequest) {
        guard !refusal.isOfLength, !refusal.isOfContent, !refusal.isOfUnfinished else { return }
        if refusal.names(.enableThinking), !refusesThoughts {
            refusesThoughts = true
            return
        }
        var blamed = Set(request.fields.map(\.field)).subtracting([.model, .messages, .prompt]).filter(refusal.names)
        // Where both are too much, the one that stands at its default is the one to go.
        if blamed.isSuperset(of: [.temperature, .topP]) { blamed.remove(.temperature) }
        for field in blamed {
            switch field {
            case .maxTokens, .maxCompletionTokens:
                if refusal.isOfAmount {
                    mostTokens = refusal.amount(below: min(request.maximumTokens, mostTokens ?? .max)) ?? mostTokens
                } else if field == .maxTokens && request.maximumTokens > 0 {
                    leaveOut([field])
                }
            case .enableThinking, .echo, .model, .messages, .prompt: break
            case .temperature:
                if request.temperature == 0 && request.dialect.coldest < 1 {
                    // As cold as it may be, then its own; what went out earlier teaches nothing new.
                    coldest = max(coldest, request.dialect.coldest == 0 ? 0.01 : 1)
                } else if request.temperature == 1 || request.temperature == 0 {
                    leaveOut([field])
                }
            case .topP: if request.topP == 1 { leaveOut([field]) }
            case .topK:
                guard request.topK == nil, request.dialect.allTokens == allTokens else { break }
                if allTokens == -1 { allTokens = 0 } else { leaveOut([field]) }
            case .count: mostCompletions = min(mostCompletions, max(1, request.count / 2))
            default: leaveOut([field])
            }
        }
    }

    /// What is lost by what is left out, for people.
    var losses: [String] {
        var losses: [String] = []
        if let mostTokens { losses.append("writes no more than \(mostTokens) tokens, so that longer responses are cut off there") }
        if refusesThoughts { losses.append("answers only without thinking first") }
        if refused.isSuperset(of: [.seed, .randomSeed]) {
            losses.append("takes no seed, so that the same request may be answered otherwise each time")
        }
        if !takes(.temperature) {
            losses.append("takes no temperature but its own, so that there are no greedy responses")
        } else if !drawsGreedily {
            losses.append("takes no temperature of 0, so that there are no greedy responses")
        }
        return losses
    }

    /// The fields that may cut or bend its distribution without a way to switch them off.
    var unknownDefaults: [String] {
        var fields = allTokens == nil || !takes(.topK) ? ["top_k"] : []
        if !neutral.contains(.minP) { fields.append(RequestField.minP.rawValue) }
        if neutral.isDisjoint(with: [.repetitionPenalty, .repeatPenalty]) { fields.append(RequestField.repetitionPenalty.rawValue) }
        return fields
    }
}

extension Refusal {
    /// Other words by which servers name a field.
    private static let otherNames: [RequestField: [String]] = [
        .count: ["candidatecount"], .frequencyPenalty: ["penalty"], .presencePenalty: ["penalty"],
    ]
    /// Fields whose names are words that may stand in any sentence.
    private static let words: Set<RequestField> = [.count, .stop, .echo]

    /// What may follow is a list of what would be right.
    private static let remedies = ["expected one of", "expected:", "supported parameters", "allowed fields", "valid parameters"]

    /// Whether a field is named as the fault, in whatever spelling.
    func names(_ field: RequestField) -> Bool {
        let end = Self.remedies.compactMap { self.text.range(of: $0, options: .caseInsensitive)?.lowerBound }.min()
        let text = self.text[..<(end ?? self.text.endIndex)]
        func plain(_ name: some StringProtocol) -> String { name.lowercased().filter { $0 != "_" } }
        let name = plain(field.rawValue)
        if fields.contains(where: { plain($0.split(separator: ".").last ?? "") == name }) { return true }
        let others = Self.otherNames[field] ?? []
        let told = text.split { !($0.isLetter || $0.isNumber || $0 == "_") }.map { plain($0) }
        if others.contains(where: told.contains) { return true }
        guard Self.words.contains(field) else { return told.contains(name) }
        let quoted = ["'", "\"", "`"].map { $0 + field.rawValue + $0 } + ["parameter \(field.rawValue)", "argument \(field.rawValue)"]
        return quoted.contains(where: text.contains) || text.hasSuffix(": \(field.rawValue)")
    }

    /// Whether a number is at fault, and not the name that it goes by.
    fileprivate var isOfAmount: Bool {
        let text = text.lowercased()
        return [
            "too large", "too high", "at most", "at least", "exceed", "less than", "greater than", "must be <", "must be >",
            "maximum allowed", "range of",
        ]
        .contains { text.contains($0) }
    }

    /// The largest number below another that it names, which would be right.
    ///
    /// Nothing of use is written within a few tokens.
    fileprivate func amount(below limit: Int) -> Int? {
        text.split { !$0.isASCII || !$0.isNumber }.compactMap { Int($0) }.filter { 64..<max(64, limit) ~= $0 }.max()
    }
}

/// The dialect of an endpoint, shared by all requests of a connection.
final class LearnedDialect: Sendable {
    private let state = Mutex((dialect: EndpointDialect(), isSettled: false))
    private let tell: @Sendable (String) -> Void

    /// - Parameter tell: Gets what is lost by a lesson that comes after `settle`.
    init(tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

    /// As far as they are known.
    var now: EndpointDialect { state.withLock { $0.dialect } }

    /// Changes what was found out.
    func change(_ change: (inout EndpointDialect) -> Void) {
        let news = state.withLock { state in
            let before = state.dialect.losses
            change(&state.dialect)
            return state.isSettled ? state.dialect.losses.filter { !before.contains($0) } : []
        }
        news.forEach(tell)
    }

    /// What is lost from now on is news: until then whoever opened the place tells it.
    func settle() { state.withLock { $0.isSettled = true } }
}
