import APICore
import Access
import AgentRuntime
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import TextEncoding
import Workers

extension WorkRoutes {
    private enum Completion {
        case outcome(WorkerOutcome)
        case approval(ApprovalRequested)
    }

    static let outputBytes: Int = 1 << 20
    /// Of a string result that also serves as the task's output.
    private static let copiedOutputBytes: Int = 16 << 10

    func complete(_ call: Call) async throws(Problem) -> Answer {
        let known = ["lease", "result", "summary", "output", "quality", "error", "approval", "release"]
        let body = try JSONNode.object(call.body, fields: known, limits)
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        try fields.check()
        let completion = try completion(body, call)
        do throws(Problem) {
            let (token, job) = try await lease(text, call)
            let (command, label) = await command(completion, on: job, token)
            _ = try await propose(command, under: token, call)
            reports.with(job.record.queue, label).increment()
        } catch {
            guard error.code == .staleLease, isRepeated(text, call) else { throw error }
        }
        return Answer(status: 204)
    }

    /// Whether an earlier call has ended this lease.
    private func isRepeated(_ text: String, _ call: Call) -> Bool {
        guard let token = LeaseToken(text[...]), let key = TaskKey(tenant: call.tenant, id: token.taskID) else {
            return false
        }
        return cluster.state.executions(of: key).contains { $0.record?.endedLease == Data(token.id.bytes) }
    }

    private func command(_ completion: Completion, on job: JobView, _ token: LeaseToken) async -> (
        Command.OneOf_Body, label: String
    ) {
        switch completion {
        case .approval(var request):
            request.holder = token.holder
            return (.approvalRequested(request), "approval")
        case .outcome(let outcome):
            var command = JobReported()
            command.leaseSha256 = Data(token.id.bytes)
            let now = UInt64(clamping: clock().microsecondsSince1970)
            command.report = await outcome.report(on: job, in: cluster.state, wallTime: now)
            let code = command.report.outcomeCode
            let label =
                command.report.sparesAttempt
                ? "released" : code == .retry ? "retry" : code == .failed ? "failed" : "completed"
            return (.jobReported(command), label)
        }
    }

    private func completion(_ body: JSONNode, _ call: Call) throws(Problem) -> Completion {
        let isResult = ["result", "summary", "output", "quality"].contains { body[$0] != nil }
        let others = ["error", "approval", "release"].filter { body[$0] != nil }
        guard others.count + (isResult ? 1 : 0) == 1 else {
            throw .invalid(others.first ?? "result", "give exactly one of result, error, approval and release")
        }
        if let error = body["error"] { return .outcome(try failure(error)) }
        if let approval = body["approval"] { return .approval(try request(approval, call)) }
        var fields = BodyFields(body)
        if fields.flag("release") == false { fields.refuse("release", "must be true") }
        let summary = fields.text("summary", 0...Limits.version1.summaryBytes)
        let output = fields.text("output", 0...Self.outputBytes)
        let quality = fields.number("quality", 0...1) ?? 1
        try fields.check()
        guard isResult else { return .outcome(.release) }
        let text =
            output.map(redact) ?? body["result"]?.stringValue.map { redact($0).cut(toBytes: Self.copiedOutputBytes) }
            ?? ""
        let headline = summary.map(redact) ?? AgentResult.summary(of: text)
        return .outcome(
            .result(
                data: body["result"].map { redacted($0, in: call.body) } ?? Array("null".utf8),
                summary: headline.isEmpty ? "Completed by a worker." : headline, output: text, quality: quality))
    }

    private func failure(_ error: JSONNode) throws(Problem) -> WorkerOutcome {
        var fields = try error.fields(["message", "retry", "retry_after_seconds"], at: "error")
        let message = fields.requiredText("message", 1...Self.outputBytes)
        let (mayRetry, seconds) = (fields.flag("retry") ?? true, fields.number("retry_after_seconds", 0...86_400))
        try fields.check(within: "error")
        return .error(
            message: redact(message), mayRetry: mayRetry, retryMilliseconds: seconds.map { UInt64($0 * 1_000) })
    }

    private func request(_ approval: JSONNode, _ call: Call) throws(Problem) -> ApprovalRequested {
        var fields = try approval.fields(["name", "subject", "details"], at: "approval")
        var request = ApprovalRequested()
        request.name = fields.requiredText("name", 1...Limits.version1.checkpointNameBytes)
        let subject = fields.text("subject", 1...Limits.version1.messageBytes) ?? request.name
        request.subject = redact(subject).cut(toBytes: Limits.version1.messageBytes)
        if let details = approval["details"] {
            if case .object = details.value {
            } else {
                fields.refuse("details", "must be an object, not \(details.typeName)")
            }
        }
        request.details = Payload(bytes: approval["details"].map { Array(call.body[$0.range]) } ?? Array("{}".utf8))
        try fields.check(within: "approval")
        return request
    }

    /// A value as the worker wrote it, except for the strings that the privacy policy changes.
    private func redacted(_ value: JSONNode, in text: [UInt8]) -> [UInt8] {
        var (result, copied) = ([UInt8](), value.range.lowerBound)
        func visit(_ node: JSONNode) {
            switch node.value {
            case .string(let original):
                let safe = redact(original)
                guard safe != original else { return }
                result += text[copied..<node.range.lowerBound] + JSONValue.string(safe).written()
                copied = node.range.upperBound
            case .array(let elements): for element in elements { visit(element) }
            case .object(let members): for member in members { visit(member.value) }
            case .null, .bool, .integer, .number: break
            }
        }
        visit(value)
        return result + text[copied..<value.range.upperBound]
    }
}
