import APICore
import APISupport
import ClusterState
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import Workers

extension WorkRoutes {
    static let linesPerCall = 1_000
    static let linesPerLease = 100_000

    /// A line whose time is still relative to the claim.
    typealias ReportedLine = (line: StepJournal.LogLine, seconds: Double, isDivergence: Bool)

    /// `POST /api/v1/work/log`
    func log(_ call: Call) async throws(Problem) -> Answer {
        let body = try JSONNode.object(call.body, fields: ["lease", "lines"], limits)
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        fields.require("lines")
        try fields.check()
        let lines = try logLines(body["lines"])
        let step = try await lease(text, call)
        try cluster.state.require(version: ClusterState.journalSince, for: "the journal")
        record(lines, of: step)
        return Answer(status: 204)
    }

    func record(_ lines: [ReportedLine], of step: LeasedStep) {
        guard !lines.isEmpty, let journal = step.journal else { return }
        for (var line, seconds, isDivergence) in lines {
            if isDivergence { divergences.count(.continued, in: step.job.record.queue) }
            line.time = WallTime(unsigned: step.job.wall(after: seconds))
            journal.record(line)
        }
    }

    func logLines(_ node: JSONNode?) throws(Problem) -> [ReportedLine] {
        guard let node else { return [] }
        guard case .array(let elements) = node.value, elements.count <= Self.linesPerCall else {
            throw .invalid("lines", "must be an array of at most \(Self.linesPerCall) objects")
        }
        let names = 0...Limits.version1.checkpointNameBytes
        var lines: [ReportedLine] = []
        for (place, element) in elements.enumerated() {
            let known = ["number", "at", "level", "logger", "checkpoint", "message", "dropped", "divergence"]
            var fields = try element.fields(known, at: "lines[\(place)]")
            for name in ["number", "at", "message"] { fields.require(name) }
            var line = StepJournal.LogLine()
            line.number = UInt64(fields.integer("number", 1...Int64(Self.linesPerLease)) ?? 0)
            line.level = fields.text("level", names)
            line.logger = fields.text("logger", names)
            line.checkpoint = fields.text("checkpoint", names)
            line.message = fields.text("message", 0...Self.outputBytes) ?? ""
            line.dropped = Int(fields.integer("dropped", 0...Int64(Int32.max)) ?? 0)
            let seconds = fields.secondsOfLease("at") ?? 0
            let isDivergence = fields.flag("divergence") ?? false
            try fields.check(within: "lines[\(place)]")
            lines.append((line, seconds, isDivergence))
        }
        return lines
    }
}
