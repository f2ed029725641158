import ClusterState
import SwiftProtobuf
import Testing

@Suite("Backtests")
struct BacktestTests {
    private func request(runs: Int = 6, by user: String = "ada") -> Command.OneOf_Body {
        var command = BacktestRequested()
        command.spec.grant.user = user
        command.spec.agent = "code_analysis"
        command.spec.queue = "q"
        command.spec.budgetMicroUsd = 100
        command.runs = (0..<runs).map { number in .with { $0.taskID = "t\(number)" } }
        return .backtestRequested(command)
    }

    private func lease(_ cluster: inout Cluster) throws -> StepHolder {
        let holder = try cluster.claim { claim in
            claim.isProtocolTwo = true
            claim.supportsBacktests = true
        }
        return try #require(holder)
    }

    @Test("parallel runs share the budget, also after a restart")
    func budget() throws {
        var cluster = try Cluster.withVersions()
        try cluster.request(request())
        let first = try lease(&cluster)
        let second = try lease(&cluster)
        #expect(try cluster.request(.reserving(60, by: first)).rejection == nil)
        try cluster.restart()
        #expect(try cluster.request(.reserving(60, by: second)).rejection == .stale)
        #expect(try cluster.request(.reserving(40, by: second)).rejection == nil)
        #expect(try cluster.save("c", "1", by: first).rejection == .fenced(current: Epoch(0)))
    }

    @Test("a run fails after too many lost workers, and all fail if no worker comes")
    func losses() throws {
        var cluster = try Cluster.withVersions()
        try cluster.request(request())
        for _ in 0..<Limits.version1.replayLosses { try cluster.expire(try lease(&cluster)) }
        #expect(cluster.state.backtests[0].runs.count { $0.outcomeCode == .failed } == 1)
        cluster.pass(milliseconds: BacktestLimits.runMilliseconds)
        try cluster.fireAllTimers()
        let backtest = cluster.state.backtests[0]
        #expect(!backtest.isRunning && backtest.runs.allSatisfy { $0.outcomeCode == .failed })
        #expect(cluster.state.jobClasses(tenant: "default", queue: "q").isEmpty)
    }

    @Test("a user's backtests displace only that user's own")
    func sharing() throws {
        var cluster = try Cluster.withVersions()
        for number in 0...BacktestLimits.kept {
            try cluster.request(request(runs: 1, by: number == 0 ? "bob" : "ada"))
            let id = cluster.state.revision.rawValue
            try cluster.request(.backtestEnded(.with { $0.backtest = id }))
        }
        for _ in 0..<BacktestLimits.runningPerUser { #expect(try cluster.request(request()).rejection == nil) }
        #expect(try cluster.request(request()).rejection == .tooMany(limit: UInt64(BacktestLimits.runningPerUser)))
        #expect(cluster.state.backtests.count == BacktestLimits.kept)
        #expect(cluster.state.backtests[0].spec.grant.user == "bob")
    }
}
