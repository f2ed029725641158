import Testing

@testable import Learning

@Suite("Selection by Thompson sampling")
struct RankingTests {
    private func ranking(_ models: Models, user: String = "u", deadline: Double? = nil, budget: Double? = nil)
        -> Ranking
    {
        Ranking(
            ["a", "b"].map { models.estimate(features($0, user: user)) }, deadlineSeconds: deadline, budgetUSD: budget)
    }

    private func result(seconds: Double = 1, cost: Double = 0) -> StepResult {
        var result = StepResult(succeeded: true, seconds: seconds)
        (result.costUSD, result.quality) = (cost, 1)
        return result
    }

    @Test("the agent with bad feedback is avoided, and the choice follows a swap", arguments: 1...50)
    func feedback(seed: Int) {
        var (random, models) = (SeededRandom(seed: UInt64(seed)), Models())
        for bad in [0, 1] {
            var chosen = 0
            for step in 0..<200 {
                let index = ranking(models).choose(seed: random.next()).index
                models.learn(features(["a", "b"][index]), result())
                models.learn(feedback: index == bad ? 0.1 : 0.9, replacing: nil, on: features(["a", "b"][index]))
                if index == bad, step >= 100 { chosen += 1 }
            }
            #expect(chosen < 15)
        }
    }

    @Test("an agent that breaks is left, although another user's history with it is good")
    func breakage() {
        var (random, models) = (SeededRandom(seed: 1), Models())
        for _ in 0..<900 { models.learn(features("a", user: "earlier"), result()) }
        for step in 0..<100 {
            models.learn(features("b", user: "earlier"), StepResult(succeeded: step % 5 > 0, seconds: 1))
        }
        let choices = (0..<100).map { _ in
            let index = ranking(models).choose(seed: random.next()).index
            models.learn(features(["a", "b"][index]), StepResult(succeeded: index == 1, seconds: 1))
            return index
        }
        #expect(choices.count { $0 == 0 } < 15)
    }

    @Test("the cheaper agent wins unless it would miss the deadline, and a budget excludes the dearer one")
    func constraints() {
        var models = Models()
        for _ in 0..<100 {
            models.learn(features("a"), result(seconds: 30, cost: 0.001))
            models.learn(features("b"), result(seconds: 2, cost: 0.02))
        }
        #expect(ranking(models).choose(seed: 1).index == 0)
        #expect(ranking(models, deadline: 10).choose(seed: 1).index == 1)
        #expect(ranking(models, deadline: 10, budget: 0.01).choose(seed: 1).index == 0)
    }

    private func shareOfFirst(_ models: Models) -> Double {
        let ranking = ranking(models)
        return Double((0..<1_000).count { ranking.choose(seed: $0).index == 0 }) / 1_000
    }

    @Test("one poor result does not shut an agent out, and a redefined agent starts again")
    func poorStart() {
        var (models, poor, usual) = (Models(), result(), result())
        (poor.quality, usual.quality) = (0, 0.8)
        models.learn(features("a"), poor)
        for _ in 0..<20 { models.learn(features("b"), usual) }
        #expect(shareOfFirst(models) > 0.05)
        models.forgetRatings(of: "a")
        #expect(models.ratings(for: "u").map(\.agent) == ["b"] && shareOfFirst(models) > 0.25)
    }

    @Test("against an unrated rival, a good score helps and a bad one hurts")
    func unratedRival() {
        for (score, shares) in [(0.9, 0.5...1), (0.2, 0...0.2)] {
            var models = Models()
            for step in 0..<40 { models.learn(features(["a", "b"][step % 2]), result()) }
            models.learn(feedback: score, replacing: nil, on: features("a"))
            #expect(shares.contains(shareOfFirst(models)))
        }
    }

    @Test("the propensity is the frequency of the choice")
    func propensity() {
        var models = Models()
        for step in 0..<40 {
            models.learn(
                features(["a", "b"][step % 2]), StepResult(succeeded: step % 4 > 0 && step % 6 != 1, seconds: 1))
        }
        let ranking = ranking(models)
        let first = (0..<4_000).map { ranking.choose(seed: $0) }.filter { $0.index == 0 }
        let count = Double(first.count)
        let sum: Double = first.reduce(0) { $0 + $1.propensity }
        let error: Double = count / 4_000 - sum / count
        #expect(abs(error) < 0.04)
    }

    @Test("a replaced score counts once, and outweighs the results' own")
    func replacement() throws {
        var models = Models()
        for _ in 0..<100 { models.learn(features(), result()) }
        models.learn(feedback: 1, replacing: nil, on: features())
        models.learn(feedback: 0, replacing: 1, on: features())
        let rating = models.estimate(features()).rating
        #expect(try #require(rating.quality) < 0.4 && rating.feedbackSamples == 1)
    }
}
