import Foundation

@testable import Remote

/// What answers requests without sockets.
protocol FakeAnswering: Sendable {
    /// Answers a request, `body` being nil for GET.
    func answer(_ path: String, _ body: Data?) -> Reply
    /// The same for a service that reads headers.
    func answer(_ path: String, _ body: Data?, _ head: RequestHeaders) -> Reply
}

extension FakeAnswering {
    func answer(_ path: String, _ body: Data?, _ head: RequestHeaders) -> Reply { answer(path, body) }
}

extension FakeService: FakeAnswering {}
