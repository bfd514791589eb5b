import Autodidact
import Foundation
import Synchronization

/// A cache of endpoints' responses by request, so that interrupted work need not pay for them again.
///
/// Each is a line of JSON that names its request by a digest, which holds the seed: so equal requests that are to be answered independently
/// stay distinct even if the endpoint accepts no seed.
public final class KeptAnswers: Sendable {
    private struct Line: Codable {
        let request: String
        let answer: EndpointAnswer
    }

    private let answers: Mutex<[String: EndpointAnswer]>
    private let write: @Sendable (String) -> Void

    /// Begins with the lines that earlier work has written; one that was cut off is left out.
    ///
    /// - Parameter write: Gets the line of each answer that comes.
    public init(_ lines: some Sequence<Substring>, write: @escaping @Sendable (String) -> Void) {
        answers = Mutex([:])
        self.write = write
        add(lines)
    }

    /// Adds the lines that earlier work has written.
    package func add(_ lines: some Sequence<Substring>) {
        let decoder = JSONDecoder()
        let read = lines.compactMap { try? decoder.decode(Line.self, from: Data($0.utf8)) }
        answers.withLock { $0.merge(read.map { ($0.request, $0.answer) }) { $1 } }
    }

    /// How many there are.
    public var count: Int { answers.withLock { $0.count } }

    func answer(to request: EndpointRequest, at url: String) -> EndpointAnswer? {
        name(request, url).flatMap { name in answers.withLock { $0[name] } }
    }

    func keep(_ answer: EndpointAnswer, to request: EndpointRequest, at url: String) {
        guard let name = name(request, url) else { return }
        answers.withLock { $0[name] = answer }
        // A response with numbers that JSON cannot hold was not usable anyway.
        guard let line = try? JSONEncoder().encode(Line(request: name, answer: answer)) else { return }
        write(String(decoding: line, as: UTF8.self))
    }

    /// The digest of a request, independent of the endpoint's dialect; nil if the request cannot be encoded.
    private func name(_ request: EndpointRequest, _ url: String) -> String? {
        var request = request
        request.dialect = EndpointDialect()
        return (try? request.json()).map { String(ContentHash.hexadecimal(of: Array(url.utf8) + $0).prefix(32)) }
    }
}
