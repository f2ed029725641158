import Glibc
import Testing

@testable import Learning

func features(_ agent: String = "a", user: String = "u", bytes: Double = 1_000) -> Features {
    var features = Features(taskType: "t", agent: agent, user: user)
    features.inputBytes = bytes
    return features
}

@Suite("Estimates")
struct EstimateTests {
    @Test("without history the estimate is the stated prior")
    func priors() {
        let estimate = Models().estimate(features())
        #expect(estimate.success == 0.9 && estimate.seconds == Quantiles(p50: 1, p90: 10) && estimate.costUSD == .zero)
        #expect(estimate.confidence == 0 && estimate.rating.samples == 0 && !estimate.hasAmounts)
    }

    @Test(
        "after 300 steps, the p90 covers the next 1,000 and the p50 has half the error of the median", arguments: 1...20
    )
    func durations(seed: Int) {
        var (random, models) = (SeededRandom(seed: UInt64(seed)), Models())
        var (covered, errors, durations) = (0, 0.0, [Double]())
        for step in 0..<1_300 {

            let given = features(bytes: exp(5 + 9 * random.uniform()))
            let seconds = (0.005 + given.inputBytes * 1e-6) * exp(0.25 * random.normal())
            if step >= 300 {
                let predicted = models.estimate(given).seconds
                covered += seconds <= predicted.p90 ? 1 : 0
                errors += abs(seconds - predicted.p50)
                durations.append(seconds)
            }
            models.learn(given, StepResult(succeeded: true, seconds: seconds))
        }
        let median = durations.sorted()[500]
        #expect((880...920).contains(covered))
        #expect(errors <= durations.reduce(0) { $0 + abs($1 - median) } / 2)
        #expect(models.estimate(features()).costUSD == .zero, "free steps are predicted as free")
    }

    @Test("durations follow an agent that becomes ten times slower")
    func slowdown() {
        var (random, models) = (SeededRandom(seed: 1), Models())
        for step in 0..<1_100 {
            models.learn(
                features(), StepResult(succeeded: true, seconds: (step < 1_000 ? 1 : 10) * exp(0.1 * random.normal())))
        }
        #expect((8...12).contains(models.estimate(features()).seconds.p50))
    }

    @Test("short deadlines make an agent look neither quicker nor cheaper")
    func timeouts() {
        var (models, done, cut) = (
            Models(), StepResult(succeeded: true, seconds: 5), StepResult(succeeded: false, seconds: 0.02)
        )
        (done.costUSD, cut.timedOut) = (0.002, true)
        for step in 0..<100 { models.learn(features(), step % 3 == 0 ? done : cut) }
        let estimate = models.estimate(features())
        #expect(abs(estimate.seconds.p50 / 5 - 1) < 0.1 && abs(estimate.costUSD.p50 / 0.002 - 1) < 0.1)
    }

    @Test("success probabilities are calibrated and beat the base rate")
    func calibration() throws {
        var (random, models) = (SeededRandom(seed: 2), Models())
        for _ in 0..<20_000 {
            let agent = Int(random.next() % 4)
            let succeeded = random.uniform() < [0.25, 0.55, 0.75, 0.95][agent]
            models.learn(
                features("a\(agent)", user: "u\(random.next() % 5)"), StepResult(succeeded: succeeded, seconds: 1))
        }
        for bin in models.calibration.bins where bin.samples > 1_000 {
            #expect(abs(bin.predicted - bin.observed) < 0.05)
        }
        let accuracy = models.scores[0].accuracy
        #expect(try #require(accuracy.error) < 0.85 * #require(accuracy.baseline) && !models.isWorseThanBaseRate)
    }

    @Test("outcomes that contradict every prediction make the models worse than the base rate, until they recover")
    func worseThanBaseRate() {
        var (random, models) = (SeededRandom(seed: 3), Models())
        for step in 0..<2_000 where !models.isWorseThanBaseRate {
            let given = features("a\(step / 20 % 8)")
            models.learn(given, StepResult(succeeded: models.estimate(given).success < 0.5, seconds: 1))
        }
        #expect(models.isWorseThanBaseRate)
        for step in 0..<3_000 {
            models.learn(
                features("b\(step % 2)"), StepResult(succeeded: random.uniform() < [0.2, 0.9][step % 2], seconds: 1))
        }
        #expect(!models.isWorseThanBaseRate)
    }

    @Test("one user's failures change that user's estimate and no other's", arguments: [0, 20, 500])
    func isolation(goodSteps: Int) {
        var models = Models()
        for _ in 0..<goodSteps { models.learn(features(user: "good"), StepResult(succeeded: true, seconds: 1)) }
        for _ in 0..<5_000 {
            models.learn(features(user: "bad"), StepResult(succeeded: false, seconds: 0))
            models.learn(feedback: 0, replacing: nil, on: features(user: "bad"))
        }
        #expect(models.estimate(features(user: "bad")).success < 0.05)
        for user in ["good", "new"] {
            let estimate = models.estimate(features(user: user))
            #expect(estimate.success > 0.8 && estimate.rating.quality == nil, "\(user)")
            #expect(estimate.rating.success >= (goodSteps == 0 ? 0.5 : 0.9), "\(user)")
        }
    }
}
