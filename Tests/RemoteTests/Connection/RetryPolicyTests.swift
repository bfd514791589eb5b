import Testing

@testable import Remote

@Suite("Whether a request is made again")
struct RetryPolicyTests {
    private func course(_ isIdempotent: Bool, patience: Duration = .seconds(60)) -> RetryPolicy {
        RetryPolicy(isIdempotent: isIdempotent, patience: patience, now: .zero)
    }

    @Test("successes and refusals are taken", arguments: [200, 201, 400, 401, 404, 409, 422], [true, false])
    func taken(status: Int, isIdempotent: Bool) {
        var course = course(isIdempotent)
        #expect(course.step(after: .reply(status: status, retryAfter: nil), now: .zero) == .take)
    }

    @Test(
        "what the service cannot have done is always asked again",
        arguments: [
            Attempt.reply(status: 429, retryAfter: nil), .reply(status: 425, retryAfter: nil), .fault(.notSent("refused")),
        ])
    func again(attempt: Attempt) {
        for isIdempotent in [true, false] {
            var course = course(isIdempotent)
            #expect(course.step(after: attempt, now: .zero) == .again(after: .milliseconds(500)))
        }
    }

    @Test(
        "what the service may have done is asked again only where that is safe",
        arguments: [
            Attempt.reply(status: 408, retryAfter: nil), .reply(status: 500, retryAfter: nil), .reply(status: 502, retryAfter: nil),
            .reply(status: 503, retryAfter: nil), .reply(status: 504, retryAfter: nil), .fault(.cut("reset")),
            .fault(.timedOut(.seconds(60))),
        ])
    func uncertain(attempt: Attempt) {
        var safe = course(true)
        #expect(safe.step(after: attempt, now: .zero) == .again(after: .milliseconds(500)))
        var unsafe = course(false)
        #expect(unsafe.step(after: attempt, now: .zero) == .uncertain)
    }

    @Test("waits double up to half a minute, and Retry-After goes first")
    func waits() {
        var course = course(true, patience: .seconds(600))
        var waits: [Duration] = []
        for _ in 0..<8 {
            guard case .again(let wait) = course.step(after: .fault(.notSent("")), now: .zero) else { break }
            waits.append(wait)
        }
        #expect(waits == [0.5, 1, 2, 4, 8, 16, 30, 30].map { .seconds($0) })
        #expect(course.step(after: .reply(status: 429, retryAfter: .seconds(7)), now: .zero) == .again(after: .seconds(7)))
    }

    @Test("waits differ by the draw: never longer than without one, nor shorter than what was asked for")
    func jitter() {
        for (jitter, own, asked) in [(0, 500, 7_000), (0.5, 375, 7_250), (1, 250, 7_500)] as [(Double, Int, Int)] {
            var course = course(true)
            #expect(course.step(after: .fault(.notSent("")), now: .zero, jitter: jitter) == .again(after: .milliseconds(own)))
            let busy = Attempt.reply(status: 503, retryAfter: .seconds(7))
            #expect(course.step(after: busy, now: .zero, jitter: jitter) == .again(after: .milliseconds(asked)))
        }
        var course = course(true)
        #expect(course.step(after: .reply(status: 429, retryAfter: .zero), now: .zero) == .again(after: .milliseconds(500)))
    }

    @Test("a place where nothing has ever listened is given up sooner, one that says anything is not")
    func firstContact() {
        let refused = Attempt.fault(.notSent("refused"))
        for (heard, step) in [(refused, RetryPolicy.Step.giveUp), (.reply(status: 503, retryAfter: nil), .again(after: .seconds(1)))] {
            var course = RetryPolicy(isIdempotent: true, patience: .seconds(60), firstContact: .seconds(10), now: .zero)
            #expect(course.step(after: heard, now: .zero) == .again(after: .milliseconds(500)))
            #expect(course.step(after: refused, now: .seconds(10)) == step)
        }
    }

    @Test("a place that is busy is not given up while it answers others, and waits begin anew")
    func answersOthers() {
        let busy = Attempt.reply(status: 429, retryAfter: nil)
        for (answered, step) in [(nil, RetryPolicy.Step.giveUp), (.seconds(50), .again(after: .milliseconds(500)))]
            as [(Duration?, RetryPolicy.Step)]
        {
            var course = course(true)
            for _ in 0..<4 { _ = course.step(after: busy, now: .zero) }
            #expect(course.step(after: busy, now: .seconds(60), answered: answered) == step)
        }
        var broken = course(true)
        #expect(broken.step(after: .reply(status: 500, retryAfter: nil), now: .seconds(60), answered: .seconds(50)) == .giveUp)
    }

    @Test("patience ends before a wait that would pass it")
    func patience() {
        var course = course(true, patience: .seconds(10))
        #expect(course.step(after: .fault(.notSent("")), now: .seconds(9)) == .again(after: .milliseconds(500)))
        #expect(course.step(after: .fault(.notSent("")), now: .seconds(9.5)) == .giveUp)
        var asked = self.course(true, patience: .seconds(10))
        #expect(asked.step(after: .reply(status: 429, retryAfter: .seconds(60)), now: .zero) == .giveUp)
    }
}
