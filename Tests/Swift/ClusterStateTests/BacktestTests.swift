import ClusterState
import SwiftProtobuf
import Testing

@Suite("Backtests")
struct BacktestTests {
    private func request(runs: Int = 6, by user: String = "ada", scorer: String = "") -> Command.OneOf_Body {
        var command = BacktestRequested()
        command.spec.grant.user = user
        command.spec.agent = "code_analysis"
        command.spec.queue = "q"
        command.spec.scorer = scorer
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

    /// Ends the run of the task "t0", and starts the task "scorer" for it.
    private func score(_ holder: StepHolder, in cluster: inout Cluster) throws {
        var command = ReplayReported()
        command.holder = holder
        command.outcomeCode = .matches
        command.backtest.outcomeCode = .same
        command.backtest.scoreTaskID = "scorer"
        command.backtest.scoreTask = .simple
        command.backtest.taskCompletedWall = 1
        #expect(try cluster.request(.replayReported(command)).rejection == nil)
    }

    enum Removal: CaseIterable { case deletion, retention, erasure, backtestDeletion, age }

    @Test("a scorer is erased once its comparison is gone, also after a restart", arguments: Removal.allCases)
    func orphanedScorer(removal: Removal) throws {
        var cluster = try Cluster.withVersions()
        try cluster.request(request(runs: 1, scorer: "judge"))
        let id = cluster.state.backtests[0].id
        try score(try lease(&cluster), in: &cluster)
        let scorer = try #require(TaskKey(tenant: "default", id: "scorer"))
        #expect(cluster.state.task(scorer) != nil)
        #expect(cluster.state.orphanedScorers(tenant: "default").isEmpty)
        switch removal {
        case .deletion: try cluster.request(.taskDeleted(.with { $0.taskID = "t0" }))
        case .retention: try cluster.request(.tasksExpired(.with { $0.taskIds = ["t0"] }))
        case .erasure: try cluster.request(.tasksErased(.with { $0.taskIds = ["t0"] }))
        case .backtestDeletion:
            var ending = BacktestEnded()
            ending.backtest = id
            ending.deletes = true
            try cluster.request(.backtestEnded(ending))
        case .age:
            cluster.pass(milliseconds: 31 * 86_400_000)
            try cluster.fireAllTimers()
        }
        try cluster.restart()
        var erasure = TasksErased()
        erasure.taskIds = cluster.state.orphanedScorers(tenant: "default")
        erasure.requestedBy = "backtests"
        try cluster.request(.tasksErased(erasure))
        #expect(cluster.state.isDeleted(scorer) && cluster.state.task(scorer) == nil)
        #expect(cluster.state.orphanedScorers(tenant: "default").isEmpty)
    }

    @Test("nothing is copied from a task that is removed during its run", arguments: [Removal.deletion, .retention])
    func removedBeforeScoring(removal: Removal) throws {
        var cluster = try Cluster.withVersions()
        try cluster.request(request(runs: 1, scorer: "judge"))
        let holder = try lease(&cluster)
        if removal == .deletion {
            try cluster.request(.taskDeleted(.with { $0.taskID = "t0" }))
        } else {
            try cluster.request(.settingsChanged(.with { $0.settings.taskRetentionDays = 1 }))
            try cluster.request(.retentionAdvanced(RetentionAdvanced()))
        }
        try score(holder, in: &cluster)
        let backtest = cluster.state.backtests[0]
        #expect(!backtest.isRunning && backtest.runs[0].scoreTaskID.isEmpty)
        #expect(cluster.state.comparison(ofRun: 0, in: backtest) == nil)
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
