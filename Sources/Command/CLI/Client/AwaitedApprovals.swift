import AgentRuntime
import Egress
import JSON
import Synchronization
import TextEncoding

/// The steps of a task that wait for a person's word. Each is named once on the standard error, with the command that gives it.
final class AwaitedApprovals: Sendable {
    private let client: ClusterClient
    private let taskID: String
    private let named = Mutex<Set<String>>([])

    /// Of a step's parameters; amas task submit can have brought a whole file.
    private static let intentionBytes = 2_000

    /// An answer to this must not hold up the events that come meanwhile.
    private static let patience = Duration.seconds(5)

    init(client: ClusterClient, taskID: String) {
        self.client = client
        self.taskID = taskID
    }

    /// Names what waits already: its events may be older than the subscription.
    func look() async {
        let progress = await progress()
        for line in sentences(in: progress, onlyNew: true) { Terminal.error(line) }
        noteMissingWorker(in: progress)
    }

    /// Says once that no worker serves the task's queue. Other waits end by themselves.
    func noteMissingWorker(in progress: JSONValue?) {
        guard let reason = Self.reason(in: progress), reason.hasPrefix("There is no worker"),
            named.withLock({ $0.insert(reason).inserted })
        else { return }
        Terminal.error(reason)
    }

    /// What to do for each step that awaits approval, or else what the task waits for.
    func sentences(in progress: JSONValue?) -> [String] {
        let approvals = sentences(in: progress, onlyNew: false)
        return approvals.isEmpty ? Self.reason(in: progress).map { [$0] } ?? [] : approvals
    }

    func progress() async -> JSONValue? {
        let path = "/api/v1/tasks/\(taskID.percentEncoded)/progress?consistency=strong"
        return try? await client.request(.get, path, patience: Self.patience).body
    }

    private static func reason(in progress: JSONValue?) -> String? {
        progress?["waiting"]?["message"]?.stringValue
    }

    private func sentences(in progress: JSONValue?, onlyNew: Bool) -> [String] {
        var lines: [String] = []
        for step in progress?["steps"]?.arrayValue ?? [] {
            let name = TaskPrinting.plain(step["id"])
            // A node of an earlier release has only `approval`.
            let approvals: [JSONValue] = step["open_approvals"]?.arrayValue ?? [step["approval"] ?? .null]
            for approval in approvals where approval["state"]?.stringValue == "awaited" {
                let request = approval["request"]?.stringValue
                let key = request.map { "\(name) \($0) \(TaskPrinting.plain(approval["asked_at"]))" } ?? name
                let isNew = named.withLock { $0.insert(key).inserted }
                guard isNew || !onlyNew else { continue }
                let expiry = approval["expires_at"]?.stringValue.map { "the request expires at \($0)\n" } ?? ""
                lines.append(Self.intention(name, step, approval) + expiry + sentence(name, request: request))
            }
        }
        return lines
    }

    /// A line that says what the step is to do, where its plan says more than the task.
    private static func intention(_ name: String, _ step: JSONValue, _ approval: JSONValue) -> String {
        guard let parameters = approval["parameters"], parameters != .null else { return "" }
        if approval["request"] == "propose_patch", var details = parameters.objectValue,
            let patch = details.removeValue(forKey: "patch")?.stringValue
        {
            let rest = String(decoding: JSONValue(members: details).written(), as: UTF8.self)
            return "step \(name) requests: \(TaskPrinting.plain(approval["subject"])), with \(rest)\n\(patch)\n"
        }
        let text = Self.text(of: parameters)
        let shown = text.cut(toBytes: intentionBytes)
        let isRequest = approval["request"]?.stringValue != nil
        let action =
            isRequest
            ? "requests: \(TaskPrinting.plain(approval["subject"]))," : "will run \(TaskPrinting.plain(step["agent"]))"
        return "step \(name) \(action) with \(shown)\(shown == text ? "" : "…")\n"
    }

    /// JSON, followed by each text of several lines. Those are quoted, so that they cannot pass for the command's output.
    private static func text(of parameters: JSONValue) -> String {
        var members = parameters.objectValue ?? [:]
        var lines: [String] = []
        for name in members.keys.sorted() where !name.contains(where: \.isNewline) {
            guard let draft = members[name]?.stringValue, draft.contains(where: \.isNewline) else { continue }
            members[name] = nil
            lines.append("  \(name):")
            lines += draft.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { "  | \($0)" }
        }
        let json = (try? AgentJSON.encode(lines.isEmpty ? parameters : JSONValue(members: members))) ?? []
        let rest = members.isEmpty && !lines.isEmpty ? "" : String(decoding: json, as: UTF8.self)
        return ([rest] + lines).joined(separator: "\n")
    }

    func take(_ event: JSONValue) {
        guard let step = event["data"]?["step"]?.stringValue else { return }
        guard event["event"]?.stringValue == "approval_required" else {
            // It may have to ask again.
            return named.withLock { _ = $0.remove(step) }
        }
        // The event has only the subject of what a step has requested.
        guard event["data"]?["subject"]?.stringValue?.isEmpty ?? true else {
            Task { await look() }
            return
        }
        if named.withLock({ $0.insert(step).inserted }) { Terminal.error(sentence(step)) }
    }

    private func sentence(_ step: String, request: String? = nil) -> String {
        let isPlain = request?.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-#@".contains($0)) } == true
        let quoted = request.map { isPlain ? $0 : "'" + $0.replacing("'", with: #"'\''"#) + "'" }
        let option = quoted.map { " --request=\($0)" } ?? ""
        return "step \(step) is awaiting approval or rejection: amas task approve \(taskID)\(option)"
    }
}
