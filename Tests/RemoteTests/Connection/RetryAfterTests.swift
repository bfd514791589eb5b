import Testing

@testable import Remote

@Suite("What a server asks for by Retry-After")
struct RetryAfterTests {
    private static let now = "Sun, 06 Nov 1994 08:49:37 GMT"

    @Test(
        "is a number of seconds, or a date by the server's own clock, at most a day",
        arguments: [
            ("7", 7), ("0", 0), ("1.5", 1.5), ("99999999", 86_400), ("Sun, 06 Nov 1994 08:50:07 GMT", 30), (now, 0),
            ("Tue, 06 Nov 2040 08:49:37 GMT", 86_400),
        ] as [(String, Double)])
    func read(field: String, seconds: Double) {
        #expect(RetryAfter.wait(field, at: Self.now) == .seconds(seconds))
    }

    @Test(
        "is nothing where it cannot be read, or is over",
        arguments: ["", "-1", "nan", "inf", "soon", "Sun, 06 Nov 1994 08:49:36 GMT", now + "\u{301}"])
    func unread(field: String) {
        #expect(RetryAfter.wait(field, at: Self.now) == nil)
    }

    @Test(
        "is told by other fields too, where a limit is used up",
        arguments: [
            (["retry-after-ms": "1500", "retry-after": "9"], 1.5),
            (["x-ratelimit-remaining-requests": "0", "x-ratelimit-reset-requests": "6m0s"], 360),
            (["x-ratelimit-remaining-tokens": "0", "x-ratelimit-reset-tokens": "20ms", "x-ratelimit-remaining-requests": "5"], 0.02),
            (["x-ratelimit-remaining": "0", "x-ratelimit-reset": "784111787000", "date": now], 10),
            (["x-ratelimit-remaining": "0", "x-ratelimit-reset": "784111787", "date": now], 10),
            (["ratelimit-remaining": "0", "ratelimit-reset": "12"], 12),
            (["ratelimit": #""pages";r=4;t=90, "api"; r=0; t=55"#], 55), (["ratelimit": #""api";r=499;t=55"#], nil),
            (["x-ratelimit-remaining-requests": "7", "x-ratelimit-reset-requests": "6m0s"], nil), (["x-ratelimit-remaining": "0"], nil),
        ] as [([String: String], Double?)])
    func limits(head: [String: String], seconds: Double?) {
        #expect(RetryAfter.wait(in: head) == seconds.map { .seconds($0) })
    }

    @Test(
        "is said in words by some",
        arguments: [
            ("Rate limit reached. Please try again in 7m12s.", 432), ("Please try again in 20ms. Visit it", 0.02),
            ("Please retry after 20 seconds.", 20), ("Please retry in 17.5s.", 17.5), ("Try again in 2 minutes", 120),
            ("Please try again in a moment", nil), ("Rate limit reached", nil), ("try again in ", nil),
        ] as [(String, Double?)])
    func words(text: String, seconds: Double?) {
        #expect(RetryAfter.wait(inWords: text) == seconds.map { .seconds($0) })
    }

    @Test("is no date where the server does not tell its own")
    func noClock() {
        #expect(RetryAfter.wait(Self.now, at: nil) == nil && RetryAfter.wait(Self.now, at: "today") == nil)
        #expect(RetryAfter.wait(nil, at: Self.now) == nil)
    }
}
