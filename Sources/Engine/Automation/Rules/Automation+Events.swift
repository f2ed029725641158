import Access
import ClusterState
import FoundationEssentials
import Integrations
import JSON
import Logging
import SwiftProtobuf
import Synchronization
import Telemetry
import TextEncoding

/// Counts each rule's firings in the current minute, on the leader.
final class RuleThrottle: Sendable {
    private let counts = Mutex<(minute: Wall, byRule: [String: Int])>((0, [:]))

    /// Nil if the rule may fire now; otherwise when it may.
    func admit(_ rule: Rule, at now: Wall) -> Wall? {
        let minute = now / (60 * .second)
        return counts.withLock { counts in
            if counts.minute != minute { counts = (minute, [:]) }
            counts.byRule[rule.id, default: 0] += 1
            return counts.byRule[rule.id, default: 0] <= rule.maxPerMinute ? nil : (minute + 1) * 60 * .second
        }
    }

    /// Takes back an admission that has not led to a firing.
    func refund(_ rule: Rule) {
        counts.withLock { $0.byRule[rule.id] = max(0, $0.byRule[rule.id, default: 0] - 1) }
    }
}

extension Automation {
    /// How many rules in a row may submit a task for the event of another rule's task.
    private static let maximumDepth: UInt32 = 5
    private static let firingsPerEvent: SharedLimit = SharedLimit(1_000)
    /// Firings from the reserve stop at this size of the event, so that its document can still be stored.
    private static let reserveEventBytes: Int = Limits.version1.documentBytes - (64 << 10)

    /// Sends an event's callback and fires its rules. Each effect is committed together with the note that it has
    /// happened, so it happens once whichever node continues.
    func process(_ first: StoredDocument, intake: any TaskIntake) async throws(AutomationError) -> Dispatcher.Progress {
        var document = first
        guard var entry = EventEntry(document) else { return .later }
        /// False if the event has changed meanwhile, or automation was paused.
        /// - Parameter carrier: a task whose deletion must delete the event too.
        func save(_ effects: Transaction = Transaction(), due: Wall? = nil, act: Act? = nil, carrier: String? = nil)
            async throws(AutomationError) -> Bool
        {
            var (transaction, record) = (effects, document.record)
            (record.body, record.dueWall) = (DocumentRecord(entry).body, due ?? record.dueWall)
            if let task = carrier, log.state.supportsChats, !record.taskIds.contains(task) {
                record.taskIds.append(task)
            }
            transaction.put(record, in: .event, document.id, if: .as(document))
            transaction.requireRunning()
            guard try await log.commit(transaction, act: act), let stored = log.state.document(.event, document.id),
                stored.record.body == record.body, stored.record.unreadFirings == record.unreadFirings
            else { return false }
            document = stored
            return true
        }
        if let event = document.taskEvent, event.kind != .approvalRequired, !entry.hasCalledBack,
            !document.record.automation.callbackURL.isEmpty
        {
            var transaction = Transaction()
            callback(for: event, document.record.automation, eventID: document.id).create(in: &transaction)
            entry.hasCalledBack = true
            guard try await save(transaction) else { return .now }
        }
        var postponed: Wall?
        var failure: AutomationError?
        let rules =
            document.record.automation.isSilent
            ? [] : rules(seeing: entry.type, from: DocumentName.source(ofEvent: document.id))
        if !rules.isEmpty, let trigger = try await triggerIfReadable(document, intake) {
            for rule in rules
            where rule.reaches(trigger.context, as: try? owners.principal(of: rule.owner), in: log.state) {
                for item in trigger.items(for: rule) {
                    guard Self.mayFire(rule, among: rules, after: entry.firings, of: document) else { break }
                    let earlier = entry.firings.last { $0.ruleID == rule.id && $0.item == item.key }
                    let isRedelivery = earlier?.outcome == .unread
                    guard isRedelivery || earlier == nil && entry.isProcessed != true,
                        Filter.mismatch(rule.definition["filter"] ?? [:], in: item.context) == nil
                    else { continue }
                    let waiting = WaitingMessage(of: rule, item, eventID: document.id, receivedWall: entry.receivedWall)
                    let isBehind = waiting?.isBehindAnother(in: log.state) == true
                    let later = isBehind ? WaitingMessage.retryTime(after: now) : throttle.admit(rule, at: now)
                    if let later, mayWait(rule, item, trigger) {
                        if let mark = waiting?.marking(in: log.state), try await !save(mark) { return .now }
                        postponed = min(later, postponed ?? later)
                        break
                    }
                    let committed = entry.firings
                    do throws(AutomationError) {
                        var (firing, transaction, act) = try await fire(
                            rule, item, trigger, intake, isRedelivery: isRedelivery, isThrottled: later != nil)
                        if firing.outcome == .sent {
                            transaction.command.message.origin.eventID = document.id
                            transaction.command.message.origin.firing = UInt32(entry.firings.count)
                        }
                        waiting?.unmark(in: &transaction)
                        entry.firings.append(firing)
                        let isPersonal =
                            ConversationTemplate(rule) != nil || rule.definition["task"]?["customer"] != nil
                        let carrier = isPersonal && document.taskEvent == nil ? firing.taskID : nil
                        guard try await save(transaction, act: act, carrier: carrier) else { return .now }
                        report(firing, of: rule)
                    } catch {
                        throttle.refund(rule)
                        guard !error.isClusterFault else { throw error }
                        // The other rules fire now, and the event is retried for this one.
                        entry.firings = committed
                        if let mark = waiting?.marking(in: log.state), try await !save(mark) { return .now }
                        failure = error
                        break
                    }
                }
            }
        }
        if let failure { throw failure }
        if let postponed { _ = try await save(due: postponed) } else { try await finish(document, entry) }
        return .now
    }

    private static func mayFire(_ rule: Rule, among rules: [Rule], after firings: [Firing], of event: StoredDocument)
        -> Bool
    {
        guard firings.count >= firingsPerEvent.limit else { return true }
        let own: Set<String> = Set(rules.filter { $0.holder == rule.holder }.map(\.id))
        return event.record.body.count + event.record.taskEvent.count < reserveEventBytes
            && firingsPerEvent.admits(total: firings.count, own: firings.count { own.contains($0.ruleID) })
    }

    private func finish(_ document: StoredDocument, _ entry: EventEntry) async throws(AutomationError) {
        var (transaction, record) = (Transaction(), document.record)
        if document.taskEvent != nil, entry.firings.isEmpty {
            transaction.remove(.event, document.id, if: .as(document))
        } else {
            var processed = entry
            processed.isProcessed = true
            record.body = DocumentRecord(processed).body
            (record.queue, record.isHistory) = ("", true)
            transaction.put(record, in: .event, document.id, if: .as(document), lifetime: Delivery.historyLifetime)
        }
        _ = try await log.commit(transaction)
    }

    private func rules(seeing type: String, from source: String) -> [Rule] {
        log.state.documents(.rule).filter { $0.record.tags == [source] }.compactMap { $0.decoded(Rule.self) }.filter {
            $0.sees(type) || type == TaskEvents.name(of: .taskCompleted) && $0.sees(TaskEvents.finding)
        }
    }

    func trigger(_ document: StoredDocument, intake: any TaskIntake) async throws(AutomationError) -> Trigger {
        guard let entry = EventEntry(document) else { throw .notFound("event") }
        var context = Rule.context(type: entry.type, data: entry.data)
        if let event = document.taskEvent {
            let (task, findings) = try await intake.task(event.taskID)
            context = try await TaskEvents.context(
                of: task, findings, at: event, document.record.automation, url: url(ofTask: event.taskID),
                request: log.state.approvalRequestID(of: event)
            )
            .appending(["event_type": .string(entry.type)])
        }
        return Trigger(id: document.id, context: context, task: document.record.automation)
    }

    private func triggerIfReadable(_ document: StoredDocument, _ intake: any TaskIntake) async throws(AutomationError)
        -> Trigger?
    {
        do throws(AutomationError) {
            return try await trigger(document, intake: intake)
        } catch {
            guard !error.isTemporary else { throw error }
            logger.warning(
                "rules cannot read an event's task", metadata: ["event": "\(document.id)", "reason": "\(error)"])
            return nil
        }
    }

    /// The events of other users' tasks count against no share of the rule's owner. So once memory is short, they do
    /// not wait for the rule.
    private func mayWait(_ rule: Rule, _ item: Trigger.Item, _ trigger: Trigger) -> Bool {
        !log.state.usesDocumentReserve || !Self.isOfOtherUser(item, trigger, than: rule)
    }

    private static func isOfOtherUser(_ item: Trigger.Item, _ trigger: Trigger, than rule: Rule) -> Bool {
        DocumentName.source(ofEvent: trigger.id) == DocumentName.tasks
            && item.context.taskOwnership?.owner != rule.holder
    }

    private func fire(
        _ rule: Rule, _ item: Trigger.Item, _ trigger: Trigger, _ intake: any TaskIntake, isRedelivery: Bool,
        isThrottled: Bool
    ) async throws(AutomationError) -> (Firing, Transaction, Act?) {
        var (firing, transaction) = (
            Firing(ruleID: rule.id, item: item.key, wall: now, outcome: .failed), Transaction()
        )
        do throws(AutomationError) {
            if isThrottled { throw .unavailable("the rule is behind its events") }
            (firing, transaction) = try await effect(
                of: rule, item, trigger, in: log.state, intake, isRedelivery: isRedelivery)
        } catch {
            if error.isTemporary, error.isClusterFault || mayWait(rule, item, trigger) { throw error }
            let prefix = error.isTemporary ? "skipped, because the memory for events is full: " : ""
            firing.error = Self.redacted(prefix + error.description).cut(toBytes: 500)
        }
        transaction.put(DocumentRecord(firing), in: .status, rule.statusID, lifetime: Self.keyLifetime)
        let act: Act? =
            switch firing.outcome {
            case .submitted:
                Act("task.create", on: "task/\(firing.taskID ?? "")", for: rule.owner, by: "rule/\(rule.id)")
            case .queued:
                Act(
                    "integration.trigger", on: "delivery/\(firing.deliveryID ?? "")", for: rule.owner,
                    by: "rule/\(rule.id)")
            case .sent: Act("message.send", on: "task/\(firing.taskID ?? "")", for: rule.owner, by: "rule/\(rule.id)")
            case .duplicate, .loop, .failed, .unread: nil
            }
        return (firing, transaction, act)
    }

    /// What a matching rule does, with its owner's current permissions.
    func effect(
        of rule: Rule, _ item: Trigger.Item, _ trigger: Trigger, in state: ClusterState, _ intake: any TaskIntake,
        isRedelivery: Bool = false
    ) async throws(AutomationError) -> (Firing, Transaction) {
        var (firing, transaction) = (
            Firing(ruleID: rule.id, item: item.key, wall: now, outcome: .duplicate), Transaction()
        )
        if item.context["task"] != nil {
            // `Rule.reaches` has checked the team of a real task, and a dry run's example has none.
            var principal = try owners.principal(of: rule.owner)
            principal.scope = nil
            try await requireReading(item.context, of: rule, by: principal, in: state)
        }
        try Template.checkSize(of: rule.definition, with: item.context)
        guard rule.definition["action"] == nil else {
            let request = try request(of: rule, item, trigger, in: state)
            try await owners.requireUse(of: request.integration, by: rule.owner)
            var delivery = try delivery(for: request)
            delivery.requester = Owner(rule.owner.grant)
            delivery.taskOwnership = item.context.taskOwnership
            firing.deliveryID = state.document(.receipt, delivery.marker)?.decoded()
            guard firing.deliveryID == nil else { return (firing, transaction) }
            // An integration that keeps up is not refused, so that a backlog of events can drain. Nor is an event of
            // the rule owner's task, because the share has already limited those tasks.
            if DocumentName.source(ofEvent: trigger.id) != DocumentName.tasks
                || Self.isOfOtherUser(item, trigger, than: rule),
                state.exceedsShare(with: state.documents(tenant, in: delivery.queue)),
                let reason = state.shareRefusal(forIntegration: request.integration.id)
            {
                throw .unavailable(reason)
            }
            delivery.create(in: &transaction)
            (firing.outcome, firing.deliveryID) = (.queued, delivery.id)
            return (firing, transaction)
        }
        guard trigger.task.source != rule.id, trigger.task.depth < Self.maximumDepth else {
            firing.outcome = .loop
            return (firing, transaction)
        }
        let receipt = isRedelivery ? nil : dedupeKey(of: rule, item).map { digest(rule.id, $0) }
        firing.taskID = receipt.flatMap { state.document(.receipt, $0)?.decoded() }
        guard firing.taskID == nil else { return (firing, transaction) }
        let message = rule.definition["message"].map { MessageTemplate(template: $0) }
        if let sent = try await message?.prepare(with: item.context, for: rule.owner, owners, in: state) {
            transaction.command.message = sent
            firing.outcome = .sent
            firing.taskID = sent.taskID
        } else if let conversation = ConversationTemplate(rule) {
            var turn = try await conversation.prepare(with: item.context, owners, intake)
            turn.spec.automation = try automation(
                of: rule, item, depth: trigger.task.depth + 1, reserving: TaskSpec.turnContextOverheadBytes)
            transaction.command.tasks = [turn]
            firing.outcome = .submitted
            firing.taskID = turn.taskID
        } else if let template = rule.definition["task"] {
            if let key = message?.concurrencyKey(with: item.context), !key.isEmpty {
                // Of the events that find no task for this key at the same time, only one starts it.
                let id = digest("conversation", rule.owner.name, key)
                transaction.put(
                    DocumentRecord(rule.id), in: .receipt, id, if: .as(state.document(.receipt, id)),
                    lifetime: .seconds(3_600))
            }
            transaction.command.tasks = try await tasks(of: rule, template, item, depth: trigger.task.depth + 1, intake)
            (firing.outcome, firing.taskID) = (.submitted, transaction.command.tasks.last?.taskID)
        } else {
            throw .conflict("no unfinished task has the message's task_id or concurrency_key")
        }
        // A rejected transaction is retried, which would hold back the later events of this conversation for ever.
        for task in transaction.command.tasks {
            if let refusal = state.customerRefusal(of: task, tenant: tenant) { throw .conflict(refusal.explanation) }
        }
        if let receipt {
            transaction.put(
                DocumentRecord(firing.taskID, tags: [shareTag(of: rule.holder)]), in: .receipt, receipt, if: .absent,
                lifetime: Self.keyLifetime)
        }
        return (firing, transaction)
    }

    private func automation(of rule: Rule, _ item: Trigger.Item, depth: UInt32, reserving spareBytes: Int = 0)
        throws(AutomationError) -> TaskAutomation
    {
        let context: JSONValue = [
            "rule": .string(rule.name), "origin": item.context["event"] ?? item.context["origin"] ?? [:],
        ]
        var automation = TaskAutomation()
        automation.source = rule.id
        automation.depth = depth
        automation.context = Data(context.written())
        guard automation.context.count + spareBytes <= Limits.version1.contextBytes else {
            throw .invalid("event", "is too large")
        }
        return automation
    }

    /// The rule's task, after its baseline if it has one.
    private func tasks(
        of rule: Rule, _ template: JSONValue, _ item: Trigger.Item, depth: UInt32, _ intake: any TaskIntake
    ) async throws(AutomationError) -> [SubmitTask] {
        let principal = try await owners.submitter(rule.owner)
        var automation = try automation(of: rule, item, depth: depth)
        var task = try await TaskTemplate(template: template).prepare(
            with: item.context, automation, for: principal, intake)
        guard let target = rule.definition["baseline_target"],
            !Template.renderText(target.stringValue ?? "", with: item.context).isEmpty
        else { return [task] }
        automation.isSilent = true
        let changes: JSONValue = [
            "target": target, "title": "Baseline: \(template["title"]?.stringValue ?? "")", "callback_url": .null,
            "callback_secret": .null,
        ]
        let baseline = try await TaskTemplate(template: template.merging(changes)).prepare(
            with: item.context, automation, for: principal, intake)
        (task.spec.baselineTaskID, task.spec.dependsOn) = (baseline.taskID, [baseline.taskID])
        return [baseline, task]
    }

    func request(of rule: Rule, _ item: Trigger.Item, _ trigger: Trigger, in state: ClusterState)
        throws(AutomationError) -> ActionRequest
    {
        let integration = try Integration.registry.get(rule.integrationID ?? "", in: state).value
        let action = try integration.action(rule.definition["action"]?["action"]?.stringValue ?? "")
        return ActionRequest(
            integration: integration, action: action.name,
            parameters: Template.render(
                rule.definition["action"]?["parameters"] ?? [:], for: action.parameters, with: item.context),
            source: "rule/\(rule.id)", taskID: item.context["task"]?["id"]?.stringValue,
            identity: digest(state.clusterID ?? "", rule.id, trigger.id, item.key),
            dedupeKey: dedupeKey(of: rule, item).map { digest(rule.id, $0) })
    }

    private func dedupeKey(of rule: Rule, _ item: Trigger.Item) -> String? {
        rule.definition["dedupe_key"]?.stringValue.map { Template.renderText($0, with: item.context) }.flatMap {
            $0.isEmpty ? nil : $0
        }
    }

    private func report(_ firing: Firing, of rule: Rule) {
        metrics.rules.with(firing.outcome.rawValue).increment()
        guard let error = firing.error else { return }
        logger.warning("rule failed", metadata: ["rule_id": "\(rule.id)", "reason": "\(error)"])
    }
}
