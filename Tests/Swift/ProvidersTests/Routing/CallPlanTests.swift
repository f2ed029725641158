import Egress
import Testing

@testable import Providers

@Suite("Who is asked for one request")
struct CallPlanTests {
    private let start = ContinuousClock.now
    private let down = ProviderFailure.retryable(.serverError(status: 500), "down")

    private func plan(_ count: Int, seconds: Int = 60, hedgeAfter: Duration? = nil) -> CallPlan {
        CallPlan(
            (0..<count).map { _ in .init(hedgeAfter: hedgeAfter) }, until: start + .seconds(seconds), seed: 1)
    }

    @Test("one after the other, in the order given")
    func order() {
        var plan = plan(3)
        for candidate in 0..<3 {
            #expect(plan.next(at: start) == .call(candidate, isHedge: false))
            let half = candidate < 2 ? start + .seconds(30) : nil
            #expect(
                plan.next(at: start) == .wait(until: half), "nobody else while one is asked, unless it takes for ever")
            plan.failed(candidate, down, at: start)
        }
    }

    @Test("when all have failed they are asked again after a pause, which may be twice as long each time")
    func rounds() {
        var plan = plan(2, seconds: 600)
        var now = start
        for round in 0..<8 {
            for candidate in 0..<2 {
                #expect(plan.next(at: now) == .call(candidate, isHedge: false))
                plan.failed(candidate, down, at: now)
            }
            guard case .wait(let moment?) = plan.next(at: now) else {
                Issue.record("no pause")
                return
            }
            #expect(moment - now <= min(.milliseconds(250 << round), .seconds(8)))
            #expect(plan.next(at: now) == .wait(until: moment), "the pause is drawn once")
            now = moment
        }
    }

    @Test("nobody is asked when the time is nearly up")
    func time() {
        var plan = plan(2, seconds: 1)
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.failed(0, down, at: start + .milliseconds(901))
        #expect(plan.next(at: start + .milliseconds(901)) == .giveUp)
    }

    @Test("one that has asked for patience is asked with another key, or again when that is over")
    func limited() {
        var plan = CallPlan([.init(keys: 3)], until: start + .seconds(60), seed: 1)
        let slowDown = ProviderFailure.limited(.rate, retryAfter: .seconds(20), "slow down")
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.failed(0, slowDown, at: start)
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.passedOver(0, until: start + .seconds(20), isFinal: false)
        #expect(plan.next(at: start) == .wait(until: start + .seconds(20)))
        #expect(plan.next(at: start + .seconds(20)) == .call(0, isHedge: false))
        plan.passedOver(0, until: start + .seconds(70), isFinal: false)
        #expect(plan.next(at: start + .seconds(20)) == .giveUp, "not within the time that is left")
    }

    @Test("a request that three providers call wrong is wrong; one that is too long goes to who reads more")
    func refusals() {
        var plan = plan(5)
        for candidate in 0..<3 {
            #expect(plan.next(at: start) == .call(candidate, isHedge: false))
            plan.failed(candidate, .refused(.invalid, "what?"), at: start)
        }
        #expect(plan.next(at: start) == .giveUp)

        let contexts = [8_000, 4_000, nil, 128_000] as [Int?]
        var long = CallPlan(contexts.map { .init(contextTokens: $0) }, until: start + .seconds(60), seed: 1)
        #expect(long.next(at: start) == .call(0, isHedge: false))
        long.failed(0, .refused(.contextLength, "too long"), at: start)
        #expect(long.next(at: start) == .call(2, isHedge: false))
        long.failed(2, .refused(.contextLength, "too long"), at: start)
        #expect(long.next(at: start) == .call(3, isHedge: false))
    }

    @Test("one that asks for no patience at all does not get the whole request's calls")
    func impatient() {
        var plan = plan(2)
        let now = ProviderFailure.limited(.rate, retryAfter: .zero, "try again")
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.failed(0, now, at: start)
        #expect(plan.next(at: start) == .call(1, isHedge: false))
    }

    @Test("a long answer is waited for alone until half of the time is gone; one provider after the other may hang")
    func halves() {
        var plan = plan(4, seconds: 120)
        let steps: [(seconds: Int, next: Int?)] = [(0, 60), (60, 90), (90, nil)]
        for (candidate, step) in steps.enumerated() {
            let now = start + .seconds(step.seconds)
            #expect(plan.next(at: now) == .call(candidate, isHedge: false))
            #expect(plan.next(at: now) == .wait(until: step.next.map { start + .seconds($0) }))
        }
    }

    @Test("what kept a provider from being called may be over sooner than was said")
    func lookAgain() {
        var plan = plan(1)
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.passedOver(0, until: start + .seconds(50), isFinal: false)
        #expect(plan.next(at: start) == .wait(until: start + .seconds(50)))
        plan.lookAgain()
        #expect(plan.next(at: start) == .call(0, isHedge: false))
    }

    @Test("for the rest of an answer of which there is a part, everybody is asked once")
    func part() {
        var plan = plan(2)
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        plan.failed(0, .retryable(.partialAnswer, "cut"), at: start)
        #expect(plan.next(at: start) == .call(1, isHedge: false))
        plan.failed(1, down, at: start)
        #expect(plan.next(at: start) == .giveUp)
    }

    @Test("where three models have nothing to say, no more are paid to say nothing")
    func empty() {
        var plan = plan(5)
        for candidate in 0..<3 {
            #expect(plan.next(at: start) == .call(candidate, isHedge: false))
            plan.failed(candidate, .retryable(.emptyAnswer, "no text"), at: start)
        }
        #expect(plan.next(at: start) == .giveUp)
    }

    @Test("where nobody could be called, a free place is looked for soon, however often that was done before")
    func crowded() {
        var plan = plan(1)
        var now = start
        for _ in 0..<20 {
            #expect(plan.next(at: now) == .call(0, isHedge: false))
            plan.passedOver(0, until: nil, isFinal: false)
            guard case .wait(let moment?) = plan.next(at: now) else {
                Issue.record("no pause")
                return
            }
            #expect(moment - now <= .milliseconds(250))
            now = moment
        }
    }

    @Test("a provider that keeps the request waiting gets company, once")
    func hedge() {
        var plan = plan(3, hedgeAfter: .seconds(2))
        #expect(plan.next(at: start) == .call(0, isHedge: false))
        #expect(plan.next(at: start) == .wait(until: start + .seconds(2)))
        #expect(plan.next(at: start + .seconds(2)) == .call(1, isHedge: true))
        #expect(plan.next(at: start + .seconds(9)) == .wait(until: start + .seconds(31)))
        plan.failed(0, down, at: start + .seconds(9))
        #expect(plan.next(at: start + .seconds(9)) == .wait(until: start + .seconds(31)), "the other is still at work")
        plan.failed(1, down, at: start + .seconds(10))
        #expect(plan.next(at: start + .seconds(10)) == .call(2, isHedge: false))
    }

    @Test("a hedge goes to the next one that is free, and is left out where there is no allowance")
    func hedgeElsewhere() {
        var plan = plan(3, hedgeAfter: .seconds(1))
        _ = plan.next(at: start)
        let later = start + .seconds(1)
        #expect(plan.next(at: later) == .call(1, isHedge: true))
        plan.passedOver(1, until: nil, isFinal: false)
        #expect(plan.next(at: later) == .call(2, isHedge: true))
        plan.staysAlone(2)
        #expect(plan.next(at: later) == .wait(until: start + .seconds(30)))
        plan.failed(0, down, at: later)
        #expect(plan.next(at: later) == .call(2, isHedge: false))
    }

    @Test("with nobody left for this request it gives up at once")
    func nobody() {
        var plan = plan(2)
        _ = plan.next(at: start)
        plan.passedOver(0, until: nil, isFinal: true)
        _ = plan.next(at: start)
        plan.failed(1, .denied(.credentialsInURL), at: start)
        #expect(plan.next(at: start) == .giveUp)
        var none = self.plan(0)
        #expect(none.next(at: start) == .giveUp)
    }

    @Test("the number of calls has a limit, however much time there is")
    func calls() {
        var plan = plan(1, seconds: 1_000_000)
        var now = start
        var calls = 0
        while true {
            switch plan.next(at: now) {
            case .call(let candidate, _):
                calls += 1
                plan.failed(candidate, down, at: now)
            case .wait(let moment): now = moment ?? now
            case .giveUp:
                #expect(calls == CallPlan.Pacing().calls)
                return
            }
        }
    }
}
