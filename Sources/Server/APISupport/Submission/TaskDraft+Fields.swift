package import APICore
import AgentRuntime
import ClusterState
package import JSON
import Orchestration
import Storage
import SwiftProtobuf
import TextEncoding

extension TaskDraft: RequestDraft {
    private static let identifierBytes = 1...64

    /// The fields with the default limits, which the API's schemas document.
    static let documentedShape = shape(within: Schemas.limits)

    static func shape(within limits: APILimits) -> RequestShape<TaskDraft> {
        RequestShape([
            .custom("title", Schemas.text(1...limits.titleCharacters)) { $0.title($1) }
                .adding(["pattern": "[^ \\t-\\r]"]),
            .custom("description", Schemas.text(0...limits.descriptionCharacters)) { $0.description($1) },
            .text("task_type", bytes: 1...limits.taskTypeBytes) { $0.spec.taskType = $1 }
                .adding(["examples": ["code_analysis"]]),
            .text("target", bytes: 1...limits.targetBytes) { $0.spec.target = $1 }.orNull(),
            .custom("parameters", ["type": "object"]) { $0.taskParameters($1) }
                .described("As declared by the agents. Where a string is expected, other JSON is passed as its text."),
            .integer("priority", 1...10) { $0.spec.priority = UInt32($1) }.adding(["default": 5]),
            .custom("agents", Schemas.set(of: agentID, 1...limits.planSteps)) { $0.agentList($1) },
            .choice("strategy", ["auto": StrategyCode.auto, "parallel": .parallel, "sequential": .sequential]) {
                $0.spec.strategyCode = $1
            },
            .custom("plan", planSchema(limits)) { $0.plan = $1 },
            .custom("depends_on", Schemas.set(of: taskID, 0...limits.dependencies)) { $0.dependencies($1) },
            .boolean("auto_execute") { $0.spec.autoExecute = $1 }.adding(["default": true]),
            .amount("deadline_seconds", upTo: limits.deadlineSeconds) {
                $0.spec.deadlineMilliseconds = UInt64(($1 * 1000).rounded(.up))
            },
            .integer("max_attempts", 1...Int(limits.maxAttempts)) { $0.spec.maxAttempts = UInt32($1) },
            .amount("budget_usd", upTo: limits.budgetUSD) {
                $0.spec.budgetMicroUsd = UInt64(($1 * 1_000_000).rounded(.up))
            },
            .choice("selection", ["learned": Selection.Policy.learned, "table": .table]) { $0.policy = $1 }
                .documented(as: Schemas.word(Selection.Policy.allCases.map(\.rawValue))),
            .text("secret", bytes: identifierBytes) { $0.spec.secret = $1 },
            .text("baseline_task_id", bytes: identifierBytes) { $0.baseline("baseline_task_id", $1) },
            .text("callback_url", bytes: 1...limits.targetBytes) { $0.spec.automation.callbackURL = $1 },
            .text("callback_secret", bytes: identifierBytes) { $0.spec.automation.callbackSecret = $1 },
            .custom("run_at", Schemas.time) { $0.startTime($1) },
            .text("concurrency_key", bytes: 1...Limits.version1.concurrencyKeyBytes) { $0.spec.concurrencyKey = $1 },
            .integer("concurrency_limit", 1...Int(limits.concurrency)) { $0.spec.concurrencyLimit = UInt32($1) },
            // `TaskSubmission` reads the team, because that decides which agents the draft may have.
            .custom("team", Schemas.newTeam) { _, _ in },
            .choice("on_budget", ["fail": false, "approval": true]) { $0.spec.asksForBudget = $1 }
                .described("With approval, a step whose model call budget_usd does not cover waits for a person."),
            .choice("on_deadline", ["fail": false, "cancel": true]) { $0.spec.cancelsAtDeadline = $1 }
                .described("With cancel, the deadline cancels the task, so that its agents can compensate."),
            .custom("tags", Schemas.set(of: tag, 0...TaskTags.maximumCount)) { $0.tags($1) },
            .text("baseline_file", bytes: identifierBytes) { $0.baseline("baseline_file", $1) },
            .custom("files", fileList) { $0.files($1) },
            .text("customer", bytes: 1...Customer.labelBytes) { $0.customer($1) }.documented(as: Schemas.customer),
        ])
    }

    private static let agentID: JSONValue = ["type": "string", "examples": ["code_analysis"]]
    private static let taskID = Schemas.text(matching: "^[!-~]{1,64}$", example: "task_01mag7kdq5f2c0a8")
    private static let tag = Schemas.text(matching: "^\(TaskTags.pattern)$", example: "customer:42")

    private static let fileList: JSONValue = [
        "type": "array", "maxItems": .integer(Int64(FileReference.maximumCount)),
        "items": ["anyOf": [Schemas.object(["id": Schemas.filled], required: ["id"]), Schemas.filled]],
        "description": "Files for a worker's agent: references (only the id is read), their IDs, or upload:ID.",
    ]

    private static func planSchema(_ limits: APILimits) -> JSONValue {
        let stepID = Schemas.text(1...limits.stepIDBytes)
        let step = Schemas.object(
            [
                "id": stepID, "agent": agentID, "needs": Schemas.set(of: stepID, 0...limits.planSteps),
                "parameters": ["type": "object"], "requires_approval": Schemas.boolean,
            ], required: ["id", "agent"], isClosed: true)
        let steps: JSONValue = [
            "type": "array", "minItems": 1, "maxItems": .integer(Int64(limits.planSteps)), "items": step,
        ]
        return Schemas.object(["steps": steps], required: ["steps"], isClosed: true)
    }

    // MARK: Types

    mutating func string(_ field: String, _ value: JSONNode) -> String? {
        guard let text = value.stringValue else {
            refuse(field, "must be a string, not \(value.typeName)")
            return nil
        }
        return text
    }

    mutating func strings(_ field: String, _ value: JSONNode, limit: Int) -> [String]? {
        guard case .array(let elements) = value.value else {
            refuse(field, "must be an array of strings, not \(value.typeName)")
            return nil
        }
        guard elements.count <= limit else {
            refuse(field, "must have at most \(limit) elements")
            return nil
        }
        let texts = elements.compactMap(\.stringValue)
        guard texts.count == elements.count else {
            refuse(field, "must be an array of strings")
            return nil
        }
        guard Set(texts).count == texts.count else {
            refuse(field, "has a duplicate element")
            return nil
        }
        return texts
    }

    // MARK: Fields

    private mutating func title(_ value: JSONNode) {
        guard let text = string("title", value) else { return }
        guard (1...limits.titleCharacters).contains(text.unicodeScalars.count), !text.trimmed.isEmpty else {
            return refuse("title", "must have 1 to \(limits.titleCharacters) characters")
        }
        spec.title = text
    }

    private mutating func description(_ value: JSONNode) {
        guard let text = string("description", value) else { return }
        guard text.unicodeScalars.count <= limits.descriptionCharacters else {
            return refuse("description", "must have at most \(limits.descriptionCharacters) characters")
        }
        spec.description_p = text
    }

    /// The spec holds either kind of baseline in one field, because no task's ID starts with `upload:`.
    private mutating func baseline(_ field: String, _ reference: String) {
        if !spec.baselineTaskID.isEmpty { refuse(field, "give either baseline_task_id or baseline_file") }
        spec.baselineTaskID = reference
        let upload = RemoteInput.uploadID(in: reference)
        guard (upload != nil) == (field == "baseline_file") else {
            return refuse(field, upload == nil ? "must be upload:ID" : "must be a task's ID; a file is baseline_file")
        }
        if let upload { spec.uploads.append(upload) }
    }

    /// Keeps only the names. `TaskSubmission` looks the files up.
    private mutating func files(_ value: JSONNode) {
        guard case .array(let elements) = value.value, elements.count <= FileReference.maximumCount else {
            return refuse("files", "must be an array of at most \(FileReference.maximumCount) files")
        }
        for (place, element) in elements.enumerated() {
            let name = (element["id"] ?? element).stringValue ?? ""
            guard FileReference.isID(name) || RemoteInput.uploadID(in: name) != nil else {
                return refuse("files", "element \(place + 1) must be a file's reference or ID, or upload:ID")
            }
            if !spec.files.contains(where: { $0.id == name }) { spec.files.append(.with { $0.id = name }) }
        }
    }

    /// `TaskSubmission` adds the owner.
    private mutating func customer(_ label: String) {
        guard Customer.isValid(label: label) else { return refuse("customer", Customer.expectation) }
        spec.customer.label = label
    }

    private mutating func tags(_ value: JSONNode) {
        guard let tags = strings("tags", value, limit: TaskTags.maximumCount) else { return }
        if let place = tags.firstIndex(where: { !TaskTags.isValid($0) }) {
            return refuse("tags", "tag \(place + 1) must be \(TaskTags.expectation)")
        }
        spec.tags = tags
    }

    private mutating func agentList(_ value: JSONNode) {
        guard let ids = strings("agents", value, limit: limits.planSteps) else { return }
        guard !ids.isEmpty else { return refuse("agents", "must name at least one agent, or be omitted") }
        agents = ids.map { AgentID(rawValue: $0) }
    }

    private mutating func dependencies(_ value: JSONNode) {
        guard let ids = strings("depends_on", value, limit: limits.dependencies) else { return }
        guard ids.allSatisfy({ TaskKey(tenant: "t", id: $0) != nil }) else {
            return refuse("depends_on", "must contain task IDs")
        }
        spec.dependsOn = ids
    }
}

extension Schemas {
    package static let newTask = object(
        TaskDraft.documentedShape.properties, required: ["title", "task_type"], isClosed: true,
        others: [
            "examples": [["title": "A first look", "task_type": "code_analysis", "target": "."]],
            "dependentRequired": ["concurrency_limit": ["concurrency_key"]],
            // A plan already names the agents and their order.
            "dependentSchemas": [
                "plan": ["properties": ["agents": false, "selection": false, "strategy": ["const": "auto"]]],
                "agents": ["properties": ["selection": false]],
            ],
        ])
}
