import AgentRuntime
import AnalysisKit
import ClusterState
import FoundationEssentials
package import Integrations
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import TextEncoding

/// What rules see of tasks.
package enum TaskEvents {
    /// Once for each finding of a completed task.
    static let finding: String = "task.finding"
    static let kinds: [EventKind] = [.taskCompleted, .taskFailed, .taskCancelled, .approvalRequired]
    /// The highest-ranked findings that rules see.
    static let findingsSeen: Int = 200
    private static let reportBytes: Int = 200 << 10

    package static let types: [EventType] = [
        ("task.completed", "A task has completed."), ("task.failed", "A task has failed."),
        ("task.cancelled", "A task was cancelled."), ("task.approval_required", "A step waits for approval."),
        (finding, "A completed task has a finding; once for each."),
    ].map { name, summary in
        let common: JSONValue = ["task": exampleTask, "origin": [:]]
        return EventType(
            name, summary, example: name == finding ? common.appending(["finding": exampleFinding]) : common)
    }

    private static let exampleFinding: JSONValue = [
        "severity": "high", "rule": "dangerous.python.eval", "title": "Use of eval", "path": "app/main.py", "line": 12,
        "message": "eval runs its argument as code.", "remedy": "Parse the value instead.", "role": "product",
        "fingerprint": "5f2c1a90b7d34e68",
    ]

    private static let exampleTask: JSONValue = [
        "id": "task_01example", "title": "Scan", "type": "security_scan", "status": "completed",
        "summary": "1 finding.", "target": "git+https://example.com/org/repo.git#main", "created_by": "operator",
        "team": "", "customer": "", "customer_team": "",
        "quality_score": 0.9, "error": "", "step": "", "request": "",
        "url": "https://amas.example.com/ui/tasks/task_01example",
        "rule": "", "schedule": "", "findings": [exampleFinding], "finding_count": 1, "max_severity": "high",
        "partial": false, "report": "# Scan\n\n1 finding.",
    ]

    static func name(of kind: EventKind) -> String {
        "task." + (kind == .approvalRequired ? "approval_required" : status(after: kind))
    }

    static func status(after kind: EventKind) -> String {
        kind == .approvalRequired ? TaskStatus.waitingApproval.name : String(kind.name.dropFirst("task_".count))
    }

    static func error(_ failure: Failure) -> String {
        failure.message.isEmpty ? failure.reason?.name ?? "" : failure.message
    }

    /// Without its evidence, which may be a secret.
    static func json(_ finding: Finding) -> JSONValue {
        let json: JSONValue = [
            "severity": .string(finding.severity.rawValue), "rule": .string(finding.rule),
            "title": .string(finding.title),
            "path": .string(finding.location.path), "line": JSONValue(finding.location.line),
            "message": .string(finding.description), "remedy": .string(finding.remediation),
            "role": .string(finding.role.rawValue), "fingerprint": .string(finding.fingerprint),
        ]
        return json.mappingStrings { Automation.redacted($0.cut(toBytes: 1_000)) }
    }

    /// The values `task` and `origin`.
    /// - Parameter event: nil for the task as it is now.
    /// - Parameter request: the ID of the approval request.
    static func context(
        of task: StoredTask, _ list: TaskFindings, at event: EventRecord?, _ automation: TaskAutomation, url: String,
        request: String?
    ) async throws(AutomationError) -> JSONValue {
        var (findings, count, secrets) = ([Finding](), 0, Set<String>())
        do {
            try await list.read { entry in
                count += 1
                if isAboutSecret(entry.finding) { secrets.insert(entry.finding["evidence"]?.stringValue ?? "") }
                guard findings.count < findingsSeen * 10,
                    let finding = try? AgentJSON.decode(Finding.self, from: Array(entry.text))
                else { return }
                findings.append(finding)
            }
        } catch FileStoreError.damaged {
            throw .conflict("the task's stored findings are damaged")
        } catch {
            throw .unavailable("the task's findings cannot be read")
        }
        // Several steps' findings come one list after the other.
        if task.plan.count > 1 { findings.sort { $0.severity < $1.severity } }
        findings = Array(findings.prefix(findingsSeen))
        let hidden = secrets.filter { !$0.isEmpty }
        let summary = hidden.reduce(event?.summary ?? task.summary ?? "") { $0.replacing($1, with: "(removed)") }
        let output = task.result.flatMap(JSONValue.read)?["output"]?.stringValue
        let report = secrets.isEmpty ? output ?? summary : report(summary, findings)
        let source = JSONValue.read(Array(automation.context)) ?? [:]
        let failure =
            event.map { $0.hasFailure ? error($0.failure) : "" } ?? task.failure.map { $0.message ?? $0.reason }
        let fields: JSONValue = [
            "id": .string(task.key.id), "title": .string(task.title), "type": .string(task.taskType),
            "status": .string(event.map { status(after: $0.kind) } ?? task.status.name), "summary": .string(summary),
            "target": .string(task.target ?? ""), "created_by": .string(task.createdBy),
            "quality_score": task.qualityPpm.map { .number(Double($0) / 1e6) } ?? .null,
            "error": .string(failure ?? ""),
            "step": .string(event?.stepID ?? ""), "url": .string(url), "rule": source["rule"] ?? "",
            "schedule": source["schedule"] ?? "", "finding_count": JSONValue(count),
            "max_severity": .string(findings.map(\.severity).min()?.rawValue ?? ""),
            "partial": .bool(!list.gaps.isEmpty),
            "report": .string(report.cut(toBytes: reportBytes)),
        ]
        return [
            "task": fields.mappingStrings(Automation.redacted).appending([
                "team": .string(task.team), "findings": .array(findings.map(json)),
                "request": .string(request ?? ""), "customer": .string(task.execution.customer?.label ?? ""),
                "customer_team": .string(task.execution.customer?.team ?? ""),
            ]),
            "origin": source["origin"] ?? [:],
        ]
    }

    private static func isAboutSecret(_ finding: JSONNode) -> Bool {
        let rule = finding["rule"]?.stringValue ?? ""
        return ["secret", "password", "credential"].contains { rule.contains($0) }
    }

    /// Replaces a report that quotes the evidence of a secret.
    private static func report(_ summary: String, _ findings: [Finding]) -> String {
        let lines = findings.map { finding in
            "- **\(finding.severity.rawValue)** "
                + MarkdownText.escaped("\(finding.title) at \(finding.location). \(finding.remediation)")
        }
        return ([MarkdownText.escaped(summary), "", "## Findings", ""] + lines).joined(separator: "\n")
    }
}
