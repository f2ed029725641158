package import Access
import ClusterState
package import Integrations
package import JSON
import Storage
import SwiftProtobuf

extension Automation {
    package static let dryRunFields: [Field] = [
        Field("event_id", .text, "An event in the history of the rule's source."),
        Field("task_id", .text, "A task, for a rule on task events."),
        Field("event_type", .text, "The type of the event in `event`."),
        Field("event", .object, "The fields of an inbound event."),
    ]
    /// The most that templates may insert into all firings of a dry run.
    private static let dryRunBytes = 16 << 20

    package func rules() async throws(AutomationError) -> Listing {
        let state = try await log.current()
        return Rule.registry.listing(in: state) { $0.json(in: state) }
    }

    package func rule(_ reference: String) async throws(AutomationError) -> JSONValue {
        let state = try await log.current()
        return try Rule.registry.get(reference, in: state).value.json(in: state)
    }

    /// Creates a rule, or replaces the given fields of one. The caller becomes its owner, unless only `enabled` changes.
    package func saveRule(
        _ body: JSONValue, changing reference: String?, by caller: Caller, intake: any TaskIntake
    ) async throws(AutomationError) -> JSONValue {
        let id = try await Rule.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let old = try reference.map { reference throws(AutomationError) in
                try Rule.registry.get(reference, in: state)
            }
            let merged = (old?.value.shownDefinition(in: state) ?? [:]).merging(body)
            let definition = try caller.settingTeam(in: merged, from: body, old?.value.definition, state)
            try Rule.fields.checkDefinition(definition)
            var rule: Rule
            if let old, body.keepsOwner {
                rule = old.value
                (rule.definition, rule.updatedWall) = (definition, now)
                try rule.owner.adoptTeam(of: definition, in: state)
                if rule.isEnabled { try rule.owner.requireUnrevoked() }
            } else {
                rule = try await checked(definition, replacing: old?.value, by: caller.principal, in: state, intake)
            }
            return try saving(rule, replacing: old, in: state)
        }
        return try await rule(id)
    }

    func saving(_ rule: Rule, replacing old: Stored<Rule>?, in state: ClusterState) throws(AutomationError)
        -> Transaction
    {
        let record = DocumentRecord(rule, tags: rule.isActive ? [rule.sourceID] : [])
        var transaction = try Rule.registry.save(rule, as: record, replacing: old, in: state)
        watch(rule, isActive: rule.isActive, in: &transaction)
        return transaction
    }

    private func watch(_ rule: Rule, isActive: Bool, in transaction: inout Transaction) {
        for kind in TaskEvents.kinds {
            let id = "\(rule.id)/\(kind.rawValue)"
            let sees = rule.sees(TaskEvents.name(of: kind)) || kind == .taskCompleted && rule.sees(TaskEvents.finding)
            if isActive, sees, rule.sourceID == DocumentName.tasks {
                transaction.put(DocumentRecord("", queue: DocumentName.rules(on: kind), due: .max), in: .watch, id)
            } else {
                transaction.remove(.watch, id)
            }
        }
    }

    private func checked(
        _ definition: JSONValue, replacing old: Rule?, by principal: Principal, in state: ClusterState,
        _ intake: any TaskIntake
    ) async throws(AutomationError) -> Rule {
        func integration(_ value: JSONValue?, _ field: String) throws(AutomationError) -> Integration {
            guard let found = Integration.registry.find(value?.stringValue ?? "", in: state),
                principal.reaches(found.value.ownership)
            else {
                throw .invalid(field, "no integration has this name or ID")
            }
            return found.value
        }
        let isOnTasks = definition["source"] == .string(DocumentName.tasks)
        var rule = Rule(
            id: old?.id ?? now.newID("rule"), definition: definition,
            sourceID: isOnTasks ? DocumentName.tasks : try integration(definition["source"], "source").id,
            owner: try owners.owner(principal, of: definition), createdWall: old?.createdWall ?? now, updatedWall: now)
        if let source = Integration.registry.find(rule.sourceID, in: state)?.value {
            for event in rule.events where event != "*" && old?.events.contains(event) != true {
                if let objection = source.platform.connector.objection(toEvent: event, source.config) {
                    throw .invalid("events", objection)
                }
            }
        }
        let examples = try rule.examples(in: state)
        var faults = Filter.faults(in: definition["filter"] ?? [:], examples: examples)
        for name in ["dedupe_key", "baseline_target"] {
            faults += Template.faults(in: definition[name] ?? .null, named: name, examples: examples)
        }
        if isOnTasks { _ = try await owners.principal(rule.owner, needing: .readTasks, path: "/api/v1/tasks") }
        if let conversation = ConversationTemplate(rule) {
            for name in ["task", "action", "message", "baseline_target"] where definition[name] != nil {
                faults.append(FieldFault("conversation", "cannot be combined with \(name)"))
            }
            try (faults + conversation.faults(examples: examples)).check()
            try await conversation.check(owners, intake)
            return rule
        }
        if let message = definition["message"] {
            guard state.supportsSuspensions else {
                throw .conflict(
                    "message needs state machine version 12, which starts once all nodes have been upgraded")
            }
            if definition["action"] ?? definition["baseline_target"] != nil {
                faults.append(FieldFault("message", "cannot be combined with action or baseline_target"))
            }
            try (faults + MessageTemplate(template: message).faults(examples: examples)).check()
            guard principal.may(.executeTasks) else {
                throw .forbidden("message: permission \(Permission.executeTasks.rawValue) is required")
            }
            if definition["task"] == nil { return rule }
        }
        switch (definition["task"], definition["action"]) {
        case (let task?, nil):
            let template = TaskTemplate(template: task)
            if let objection = TaskTemplate.objection(
                toTarget: definition["baseline_target"] ?? .null, with: examples[0])
            {
                faults.append(FieldFault("baseline_target", objection))
            }
            try (faults + template.faults(examples: examples)).check()
            try await template.check(with: examples[0], for: try await owners.submitter(rule.owner), intake)
        case (nil, let action?):
            try Rule.actionFields.faults(in: action, named: "action").check()
            let target = try integration(action["integration"], "action.integration")
            let fields = try target.action(action["action"]?.stringValue ?? "", field: "action.action").parameters
            let parameters = action["parameters"] ?? [:]
            faults += fields.faults(in: parameters, named: "action.parameters", isDeferred: Template.isPlaceholder)
            faults += Template.faults(in: parameters, named: "action.parameters", examples: examples)
            if definition["baseline_target"] != nil { faults.append(FieldFault("baseline_target", "needs a task")) }
            try faults.check()
            try await owners.requireUse(of: target, by: rule.owner)
            rule.integrationID = target.id
        case (nil, nil), (.some, .some):
            throw .invalid("task", "give exactly one of task and action, or a message or a conversation")
        }
        return rule
    }

    package func deleteRule(_ reference: String, by caller: Caller) async throws(AutomationError) {
        try await Rule.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let old = try Rule.registry.get(reference, in: state)
            var transaction = Rule.registry.delete(old)
            transaction.remove(.status, old.value.statusID)
            watch(old.value, isActive: false, in: &transaction)
            return transaction
        }
    }

    /// What the rule would do with an event, or without one, with its source's example. Nothing is submitted or sent.
    package func dryRun(
        _ reference: String, _ body: JSONValue, by caller: Principal, intake: any TaskIntake
    ) async throws(AutomationError) -> JSONValue {
        let state = try await log.current()
        let rule = try Rule.registry.get(reference, in: state).value
        try Self.dryRunFields.faults(inBody: body).check()
        if rule.sourceID == DocumentName.tasks, !caller.may(.readTasks) {
            throw .forbidden("permission task:read is required")
        }
        let context = try await sample(body, for: rule, in: state, intake)
        if body["event_id"] ?? body["task_id"] != nil {
            try await requireReading(context, of: rule, by: caller, in: state)
        }
        let trigger = Trigger(id: "dry-run", context: context, task: TaskAutomation())
        var (results, reason): ([JSONValue], String?) = ([], "the rule does not name this event type")
        var insertedBytes = 0
        let isSeen =
            body["event_id"] ?? body["task_id"] == nil
            || rule.reaches(context, as: try? owners.principal(of: rule.owner), in: state)
        if !isSeen { reason = "the event belongs to another team than the rule" }
        for item in trigger.items(for: rule) where isSeen {
            if let path = Filter.mismatch(rule.definition["filter"] ?? [:], in: item.context) {
                reason = "the filter on \(path) does not match"
                continue
            }
            do throws(AutomationError) {
                insertedBytes += try Template.checkSize(of: rule.definition, with: item.context)
            } catch {
                results.append(["task": .null, "parameters": .null, "error": .string(error.description)])
                break
            }
            guard insertedBytes <= Self.dryRunBytes else {
                throw .invalid(
                    "task_id", "the firings exceed \(Self.dryRunBytes >> 20) MiB; use a task with fewer findings")
            }
            var error: String?
            do throws(AutomationError) {
                _ = try await effect(of: rule, item, trigger, in: state, intake)
            } catch let failure {
                guard !failure.isTemporary else { throw failure }
                error = failure.description
            }
            let task = rule.definition["task"].map { TaskTemplate(template: $0).rendered(with: item.context) }
            let template = rule.definition["message"] ?? rule.definition["conversation"]
            let message = template.map { Template.render($0, with: item.context) }
            let parameters = message ?? (try? request(of: rule, item, trigger, in: state).parameters)
            results.append(["task": task ?? .null, "parameters": parameters ?? .null, "error": JSONValue(error)])
        }
        return [
            "matches": .bool(!results.isEmpty), "reason": JSONValue(results.isEmpty ? reason : nil), "context": context,
            "firings": .array(results),
        ]
    }

    private func sample(
        _ body: JSONValue, for rule: Rule, in state: ClusterState, _ intake: any TaskIntake
    ) async throws(AutomationError) -> JSONValue {
        let example = try rule.examples(in: state)[0]
        if let id = body["event_id"]?.stringValue {
            guard let document = state.document(.event, "\(rule.sourceID)/\(id)") else {
                throw .invalid("event_id", "event not found")
            }
            return try await trigger(document, intake: intake).context
        }
        guard rule.sourceID == DocumentName.tasks else {
            guard body["task_id"] == nil else { throw .invalid("task_id", "needs a rule on task events") }
            let type = (body["event_type"] ?? example["event_type"])?.stringValue ?? ""
            return Rule.context(type: type, data: body["event"] ?? example["event"] ?? [:])
        }
        guard body["event"] == nil else { throw .invalid("event", "needs a rule on an integration's events") }
        guard let id = body["task_id"]?.stringValue else {
            let type =
                example["event_type"] == .string(TaskEvents.finding) ? "task.completed" : example["event_type"] ?? ""
            return example.merging(["event_type": type, "finding": .null])
        }
        let (task, findings) = try await intake.task(id)
        let automation = state.task(task.key)?.spec.automation ?? TaskAutomation()
        let request = state.task(task.key)?.record.openApprovals.first?.requestID
        let type = task.status == .waitingApproval ? "task.approval_required" : "task.\(task.status.name)"
        return try await TaskEvents.context(
            of: task, findings, at: nil, automation, url: url(ofTask: id), request: request
        )
        .appending(["event_type": .string(type)])
    }

    /// The recent events of an integration or of `tasks`, the newest first.
    package func events(from source: String) async throws(AutomationError) -> Listing {
        let state = try await log.current()
        let id = source == DocumentName.tasks ? source : try Integration.registry.get(source, in: state).value.id
        let ids = state.documents(.event, prefix: "\(id)/").map { String($0.id.dropFirst(id.count + 1)) }
        return Listing(ids: ids.reversed()) { event in
            guard let document = state.document(.event, "\(id)/\(event)"), let entry = EventEntry(document) else {
                return .null
            }
            // Failures first and superseded firings last, because lists show only the first few.
            var firings = entry.firings.filter { $0.outcome == .failed }
            firings += entry.firings.filter { $0.outcome != .failed && $0.outcome != .unread }
            firings += entry.firings.filter { $0.outcome == .unread }
            return [
                "event_id": .string(event), "type": .string(entry.type), "data": entry.data,
                "received_at": entry.receivedWall.json, "processed": .bool(document.record.queue.isEmpty),
                "firings": .array(firings.map { $0.json(in: state) }),
            ]
        }
    }
}
