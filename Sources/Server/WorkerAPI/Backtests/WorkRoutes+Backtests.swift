import APICore
import APISupport
import Access
import ClusterState
import JSON
import Logging
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry
import Workers

/// The calls of a worker that has the run of a backtest.
extension WorkRoutes {
    static let reportedCalls = 200
    static let reportedNameBytes = 1...1_024
    private static let scoredItems = 200
    private static let scoredHistoryBytes = 256 << 10

    /// Nil unless the job is the run of a backtest.
    func recordedStep(of job: JobView) async throws(Problem) -> RecordedStep? {
        guard job.backtestPlace != nil else { return nil }
        return try await Problem.reporting { try await records.record(forRun: job) }
    }

    /// The recorded job, with the prompt and the model under test. Nil unless the step is the run of a backtest.
    func document(ofRun step: LeasedStep, within room: Int?) async throws(Problem) -> JobDocument? {
        guard let record = try await recordedStep(of: step.job) else { return nil }
        guard let backtest = cluster.state.backtest(step.job.record.backtest.backtest) else {
            throw Problem(step.staleLease)
        }
        let job = step.job.on(record.task, attempt: record.row.claims)
        var document = JobDocument(job, lease: step.token, in: record.state)
        document.describe(backtest, record, in: cluster.state)
        if record.task.spec.isTurn {
            let turn = try await recording(of: record)
            let start = JSONValue.read([UInt8](turn.start))
            let number = UInt32(clamping: start?["turn"]?.integerValue ?? 0)
            document.turn = (key: start?["key"]?.stringValue ?? "", number: number, isPublic: turn.isPublic)
        }
        try await document.load(in: record.state, tasks, values, within: room)
        return document
    }

    /// Adds the members of a completion's `replay` that only a backtest has.
    func readDifferences(of replay: JSONNode, into report: inout RunReport) throws(Problem) {
        func elements(_ field: String) throws(Problem) -> [JSONNode] {
            guard let list = replay[field] else { return [] }
            guard case .array(let elements) = list.value, elements.count <= Self.reportedCalls else {
                throw .invalid("replay.\(field)", "must be an array of at most \(Self.reportedCalls) elements")
            }
            return elements
        }
        func names(_ field: String) throws(Problem) -> [String] {
            let given = try elements(field)
            let names = given.compactMap(\.stringValue).filter { Self.reportedNameBytes.contains($0.utf8.count) }
            guard names.count == given.count else { throw .invalid("replay.\(field)", "must have only names") }
            return names
        }
        var flags = BodyFields(replay)
        report.hasNewCode = flags.flag("code_changed") ?? false
        try flags.check(within: "replay")
        report.hidden = try names("hidden")
        report.untested = try names("untested")
        report.skipped = try names("skipped")
        report.changed = try names("changed")
        report.varied = try names("varied")
        report.ran = try names("ran")
        report.hasListedAllThatRan = report.ran.count < Self.reportedCalls
        if let stream = replay["stream"] {
            var fields = try stream.fields(["same", "before", "after"], at: "replay.stream")
            fields.require("same")
            let isSame = fields.flag("same") ?? false
            let before = fields.text("before", 0...Self.outputBytes) ?? ""
            let after = fields.text("after", 0...Self.outputBytes) ?? ""
            try fields.check(within: "replay.stream")
            report.stream = isSame ? .same : .different(before: before, after: after)
        }
        let swapped = try names("swapped")
        guard swapped.isEmpty || swapped.count == 2 else { throw .invalid("replay.swapped", "must have two names") }
        if !swapped.isEmpty { report.swapped = (first: swapped[0], second: swapped[1]) }
        for (place, element) in try elements("calls").enumerated() {
            let path = "replay.calls[\(place)]"
            var fields = try element.fields(["name", "recorded", "before", "value", "error", "arguments"], at: path)
            let name = fields.requiredText("name", Self.reportedNameBytes)
            try fields.check(within: path)
            let text =
                element["error"]?.stringValue.map { "raised \($0)" }
                ?? element["arguments"]?.stringValue.map { "would call with \($0)" }
            report.calls.append(
                RunReport.Call(
                    name: name, recorded: element["recorded"]?.stringValue,
                    before: element["before"].map { JSONValue($0) },
                    after: text.map(JSONValue.string) ?? element["value"].map { JSONValue($0) }))
        }
    }

    /// Compares the run with its record, and commits the outcome.
    func completeRun(_ step: LeasedStep, with run: RunReport) async throws(Problem) {
        guard let replay = cluster.state.replay(step.job.record.dueAt),
            let backtest = cluster.state.backtest(replay.job.backtest.backtest)
        else { throw Problem(step.staleLease) }
        guard (run.outcome == .matches) == (run.result != nil) else {
            throw .invalid("result", "must be given exactly if the outcome of a backtest's run is matches")
        }
        var command = ReplayReported()
        command.holder = step.token.holder
        command.outcomeCode = run.outcome
        do throws(Problem) {
            var report = try await Problem.offLoop { try await self.report(on: run, step.job, replay, backtest) }
            report.taskCompletedWall = try await completedWall(of: step.key)
            command.backtest = report
        } catch {
            guard error.code == .valueLost else { throw error }
            command.message = error.detail ?? ""
        }
        _ = try await Problem.reporting { try await step.propose(.replayReported(command)) }
        backtestRuns.with(command.backtest.outcomeCode.name ?? "failed").increment()
    }

    /// Throws if the task is gone, because its record may be cached. Apply refuses the copies of one that goes later.
    private func completedWall(of key: TaskKey) async throws(Problem) -> UInt64 {
        do throws(Problem) {
            let task = try await tasks.document(key, cluster.state, isStrong: false)
            return UInt64(clamping: task.completedAt?.microsecondsSince1970 ?? 0)
        } catch {
            throw error.code == .notFound ? Problem(.valueLost, "the task has expired or was deleted") : error
        }
    }

    private func report(on run: RunReport, _ job: JobView, _ replay: ReplayRecord, _ backtest: BacktestRecord)
        async throws -> BacktestReport
    {
        let record = try await records.record(forRun: job)
        let comparison = try await RunComparison(run, with: record, replay: replay, of: backtest, values: values)
        var report = comparison.report(redacting: journal.policy, hasSubject: cluster.state.supportsVerdicts)
        guard !backtest.spec.scorer.isEmpty, let after = comparison.after, report.outcomeCode != .failed else {
            return report
        }
        let task = record.task.spec
        let parameters = task.parameters.isEmpty ? nil : JSONValue.read(try await record.state.load(task.parameters))
        var pair: [String: JSONValue] = [
            "task_id": .string(job.task.key.id), "backtest_id": .string(backtest.name),
            "outcome": .string(report.outcomeCode.name ?? ""), "title": .string(task.title),
            "description": .string(task.description_p), "parameters": parameters ?? [:], "before": comparison.before,
            "after": after, "target": task.target.isEmpty ? .null : .string(task.target),
        ]
        if !task.files.isEmpty { pair["files"] = task.files.json }
        if let turn = try await record.turn(reading: values) {
            let start = JSONValue.read([UInt8](turn.start))
            pair["message"] = start?["message"]
            if let files = start?["files"] { pair["files"] = files }
            pair["state"] = start?["state"]
            pair["history"] =
                (try? await recentHistory(before: turn, of: record.task.key)).map(JSONValue.array) ?? .null
        }
        do throws(Problem) {
            let scorer = try await children.prepare(
                scoring: JSONValue(members: pair), for: backtest.spec, team: task.team)
            try await copyFiles(in: JSONValue(members: pair), of: job.task.key, toScorer: scorer.taskID, backtest.spec)
            report.scoreTaskID = scorer.taskID
            report.scoreTask = scorer.spec
            report.scoreTask.tags = [backtest.name, job.task.key.id]
        } catch {
            logger.warning(
                "cannot start the scorer of a backtest",
                metadata: [
                    "backtest_id": "\(backtest.name)", "task_id": "\(job.task.key.id)",
                    "reason": "\(error.detail ?? error.code.rawValue)",
                ])
        }
        return report
    }

    /// The newest items that fit into a scorer's parameters.
    private func recentHistory(before turn: TurnRecording, of key: TaskKey) async throws -> [JSONValue] {
        var items: ArraySlice<[UInt8]> = []
        var bytes = 0
        try await forEachItem(before: turn, of: key, from: max(0, Int(turn.historyLength) - Self.scoredItems)) { item in
            items.append(item)
            bytes += item.count
            while bytes > Self.scoredHistoryBytes { bytes -= items.removeFirst().count }
        }
        return items.compactMap { JSONValue.read($0) }
    }
}
