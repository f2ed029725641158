import ClusterState
import JSON
import SwiftProtobuf

/// An event, and what rules have done with it so far.
struct EventEntry: Codable, Sendable {
    var type: String
    var data: JSONValue
    var receivedWall: Wall
    var firings: [Firing] = []
    var hasCalledBack: Bool = false
    /// True once all rules have seen the event. Optional, because earlier releases did not store it.
    var isProcessed: Bool?
}

extension EventEntry {
    init?(_ document: StoredDocument) {
        if let entry = document.decoded(EventEntry.self) {
            self = entry
            for position in document.record.unreadFirings.map(Int.init) where firings.indices.contains(position) {
                firings[position].outcome = .unread
            }
        } else if let event = document.taskEvent {
            self.init(
                type: TaskEvents.name(of: event.kind), data: ["task_id": .string(event.taskID)],
                receivedWall: event.occurredWall)
        } else {
            return nil
        }
    }
}

/// What one rule has done with an event, or with one finding of it.
struct Firing: Codable, Sendable {
    enum Outcome: String, Codable, CaseIterable {
        case submitted, queued, duplicate, loop, failed, sent
        /// The task completed without receiving the message, so the rule fires again.
        case unread
    }

    var ruleID: String
    /// Identifies the finding; empty for the event itself.
    var item: String
    var wall: Wall
    var outcome: Outcome
    var taskID: String?
    var deliveryID: String?
    var error: String?

    /// The outcome stays `queued`; what became of the delivery is in `delivery_status`.
    func json(in state: ClusterState) -> JSONValue {
        let deliveryStatus = deliveryID.flatMap { state.document(.delivery, $0)?.record.tags.first }
        return [
            "rule_id": .string(ruleID), "time": wall.json, "outcome": .string(outcome.rawValue),
            "task_id": JSONValue(taskID), "delivery_id": JSONValue(deliveryID), "error": JSONValue(error),
            "delivery_status": JSONValue(deliveryStatus),
        ]
    }
}

/// An event as rules see it.
struct Trigger: Sendable {
    struct Item: Sendable {
        var key: String
        var context: JSONValue
    }

    var id: String
    var context: JSONValue
    /// How the event's task came about; empty for an inbound event.
    var task: TaskAutomation

    /// The event, its findings, or neither, by the rule's event types.
    func items(for rule: Rule) -> [Item] {
        let type = context["event_type"]?.stringValue ?? ""
        let whole = rule.sees(type) ? [Item(key: "", context: context)] : []
        guard type == TaskEvents.name(of: .taskCompleted), context["task"] != nil, rule.sees(TaskEvents.finding) else {
            return whole
        }
        return whole
            + (context["task"]?["findings"]?.arrayValue ?? []).enumerated().map { place, finding in
                Item(
                    key: "\(place)",
                    context: context.merging(["finding": finding, "event_type": .string(TaskEvents.finding)]))
            }
    }
}
