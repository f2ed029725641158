import APICore
import AgentRuntime
import ClusterState
import JSON
import Orchestration
import TextEncoding

extension TaskDraft {
    mutating func take(_ field: String, _ value: JSONNode) {
        switch field {
        case "title": title(value)
        case "description": description(value)
        case "task_type": taskType(value)
        case "target": target(value)
        case "parameters": taskParameters(value)
        case "priority": priority(value)
        case "agents": agentList(value)
        case "strategy": strategy(value)
        case "selection":
            policy = value.stringValue.flatMap(Selection.Policy.init)
            if policy == nil { refuse(field, "must be learned or table") }
        case "secret": spec.secret = identifier(field, value)
        case "baseline_task_id", "baseline_file": baseline(field, value)
        case "callback_url", "callback_secret", "run_at": takeAutomation(field, value)
        case "tags": tags(value)
        case "plan": plan = value
        // `TaskSubmission` reads it, because the team decides which agents the draft may have.
        case "team": break
        case "depends_on": dependencies(value)
        case "auto_execute": autoExecute(value)
        case "deadline_seconds": deadline(value)
        case "max_attempts": attempts(value)
        case "budget_usd": budget(value)
        case "on_deadline":
            spec.cancelsAtDeadline = value.stringValue == "cancel"
            if !spec.cancelsAtDeadline, value.stringValue != "fail" { refuse(field, "must be fail or cancel") }
        case "on_budget":
            spec.asksForBudget = value.stringValue == "approval"
            if !spec.asksForBudget, value.stringValue != "fail" { refuse(field, "must be fail or approval") }
        case "concurrency_key":
            spec.concurrencyKey = identifier(field, value, limit: Limits.version1.concurrencyKeyBytes)
        case "concurrency_limit": spec.concurrencyLimit = UInt32(integer(field, value, 1...limits.concurrency) ?? 0)
        default: refuse(field, "unknown field; valid fields: \(Self.fields.joined(separator: ", "))")
        }
    }

    // MARK: Types

    mutating func string(_ field: String, _ value: JSONNode) -> String? {
        guard let text = value.stringValue else {
            refuse(field, "must be a string, not \(value.typeName)")
            return nil
        }
        return text
    }

    /// The spec holds either kind of baseline in one field, because no task's ID starts with `upload:`.
    private mutating func baseline(_ field: String, _ value: JSONNode) {
        if !spec.baselineTaskID.isEmpty { refuse(field, "give either baseline_task_id or baseline_file") }
        spec.baselineTaskID = identifier(field, value)
        let upload = RemoteInput.uploadID(in: spec.baselineTaskID)
        guard (upload != nil) == (field == "baseline_file") else {
            return refuse(field, upload == nil ? "must be upload:ID" : "must be a task's ID; a file is baseline_file")
        }
        if let upload { spec.uploads.append(upload) }
    }

    private mutating func identifier(_ field: String, _ value: JSONNode, limit: Int = 64) -> String {
        guard let text = string(field, value) else { return "" }
        if !(1...limit).contains(text.utf8.count) { refuse(field, "must be 1 to \(limit) bytes long") }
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

    private mutating func integer(_ field: String, _ value: JSONNode, _ range: ClosedRange<Int64>) -> Int64? {
        guard let number = value.integerValue, range.contains(number) else {
            refuse(field, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
            return nil
        }
        return number
    }

    private mutating func number(_ field: String, _ value: JSONNode, above minimum: Double, to maximum: Double)
        -> Double?
    {
        let number: Double?
        switch value.value {
        case .integer(let whole): number = Double(whole)
        case .number(let fraction): number = fraction
        case .null, .bool, .string, .array, .object: number = nil
        }
        guard let number, number > minimum, number <= maximum else {
            refuse(field, "must be a number above \(Int(minimum)) and at most \(Int(maximum))")
            return nil
        }
        return number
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

    private mutating func taskType(_ value: JSONNode) {
        guard let text = string("task_type", value) else { return }
        guard (1...limits.taskTypeBytes).contains(text.utf8.count) else {
            return refuse("task_type", "must be 1 to \(limits.taskTypeBytes) bytes long")
        }
        spec.taskType = text
    }

    private mutating func target(_ value: JSONNode) {
        if case .null = value.value { return }
        guard let text = string("target", value) else { return }
        guard (1...limits.targetBytes).contains(text.utf8.count) else {
            return refuse("target", "must be 1 to \(limits.targetBytes) bytes long")
        }
        spec.target = text
    }

    private mutating func tags(_ value: JSONNode) {
        guard let tags = strings("tags", value, limit: TaskTags.maximumCount) else { return }
        if let place = tags.firstIndex(where: { !TaskTags.isValid($0) }) {
            return refuse("tags", "tag \(place + 1) must be \(TaskTags.expectation)")
        }
        spec.tags = tags
    }

    private mutating func priority(_ value: JSONNode) {
        if let number = integer("priority", value, 1...10) { spec.priority = UInt32(number) }
    }

    private mutating func agentList(_ value: JSONNode) {
        guard let ids = strings("agents", value, limit: limits.planSteps) else { return }
        guard !ids.isEmpty else { return refuse("agents", "must name at least one agent, or be omitted") }
        agents = ids.map { AgentID(rawValue: $0) }
    }

    private mutating func strategy(_ value: JSONNode) {
        switch value.stringValue {
        case "auto": spec.strategyCode = .auto
        case "parallel": spec.strategyCode = .parallel
        case "sequential": spec.strategyCode = .sequential
        default: refuse("strategy", "must be auto, parallel or sequential")
        }
    }

    private mutating func dependencies(_ value: JSONNode) {
        guard let ids = strings("depends_on", value, limit: limits.dependencies) else { return }
        guard ids.allSatisfy({ TaskKey(tenant: "t", id: $0) != nil }) else {
            return refuse("depends_on", "must contain task IDs")
        }
        spec.dependsOn = ids
    }

    private mutating func autoExecute(_ value: JSONNode) {
        guard case .bool(let flag) = value.value else {
            return refuse("auto_execute", "must be a boolean, not \(value.typeName)")
        }
        spec.autoExecute = flag
    }

    private mutating func deadline(_ value: JSONNode) {
        guard let seconds = number("deadline_seconds", value, above: 0, to: limits.deadlineSeconds) else { return }
        spec.deadlineMilliseconds = UInt64((seconds * 1000).rounded(.up))
    }

    private mutating func attempts(_ value: JSONNode) {
        if let number = integer("max_attempts", value, 1...limits.maxAttempts) { spec.maxAttempts = UInt32(number) }
    }

    private mutating func budget(_ value: JSONNode) {
        guard let dollars = number("budget_usd", value, above: 0, to: limits.budgetUSD) else { return }
        spec.budgetMicroUsd = UInt64((dollars * 1_000_000).rounded(.up))
    }
}
