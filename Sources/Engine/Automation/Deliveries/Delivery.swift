import ClusterState
import Egress
import Integrations
import JSON
import SwiftProtobuf

/// One action on a platform, or one callback, from its acceptance to its outcome.
package struct Delivery: Codable, Sendable {
    package enum Status: String, Codable, CaseIterable, Sendable {
        case pending
        /// A write may be in flight.
        case sending
        case delivered, failed
        /// Nothing shows whether it has happened, so a user decides.
        case uncertain
    }

    /// The `platform` of a callback.
    static let callback: String = "callback"
    /// The queue of uncertain deliveries.
    static let inbox: String = "uncertain"
    /// After this, a delivery is not tried again.
    static let retryWindow = Duration.seconds(72 * 3_600)
    static let historyLifetime = Duration.seconds(7 * 86_400)

    var id: String
    /// Nil for a callback.
    var integrationID: String?
    /// The integration's name when the delivery was created.
    var integrationName: String?
    var callback: Callback?
    var platform: String
    var action: String
    var parameters: JSONValue
    var marker: String
    /// What created it, such as `user/NAME`, `rule/ID` or `task/ID`.
    var source: String
    var taskID: String?
    /// Nil without a task, and in a delivery of an older release.
    var taskOwnership: Ownership?
    /// Who has requested it; nil for the callback of a cancellation, and in a delivery of an older release.
    var requester: Owner?
    /// How long its receipt keeps another delivery with this marker from being created.
    var receiptSeconds: Int
    var createdWall: Wall
    /// When it was created or last redelivered.
    var startedWall: Wall
    var updatedWall: Wall
    var status = Status.pending
    var attempts: Int = 0
    /// Attempts in a row that have made no progress.
    var setbacks: Int = 0
    /// What the last completed stage ended with.
    var progress: JSONValue?
    /// Set while the outcome of a write is unknown: since when.
    var doubtWall: Wall?
    /// A random number that identifies the last announcement of a write.
    var claim: UInt64?
    var result: JSONValue?
    var error: String?
    /// The newest ones.
    var exchanges: [Exchange] = []

    init(
        to integration: Integration?, action: String, parameters: JSONValue, marker: String, source: String,
        taskID: String?, receiptLifetime: Duration = .seconds(7 * 86_400), now: Wall
    ) {
        (id, integrationID, integrationName) = (now.newID("dlv"), integration?.id, integration?.name)
        (platform, receiptSeconds) = (
            integration?.platform.rawValue ?? Self.callback, Int(receiptLifetime / .seconds(1))
        )
        (self.action, self.parameters, self.marker, self.source, self.taskID) = (
            action, parameters, marker, source, taskID
        )
        (createdWall, startedWall, updatedWall) = (now, now, now)
    }

    var isOpen: Bool { status == .pending || status == .sending }

    /// Each integration has a queue of its own, and so has each user for each server that receives callbacks.
    var queue: String { callback?.queue ?? Lane.prefix + (integrationID ?? "") }

    /// Whether a later request with its key may try again. A step must find its failed delivery, so only keys are freed.
    var freesKey: Bool { status == .failed && progress == nil && .seconds(receiptSeconds) == Automation.keyLifetime }

    /// Whether it is a step's action of which nothing was sent, and the task was cancelled.
    func isWithdrawn(in state: ClusterState) -> Bool {
        guard callback == nil, doubtWall == nil, progress == nil, startedWall == createdWall, let taskID,
            source == "task/\(taskID)", let key = TaskKey(tenant: tenant, id: taskID)
        else { return false }
        let status = state.task(key)?.status ?? state.tombstone(key)?.status
        return status == .cancelled || status == .cancelling
    }

    /// Why it must not start. One that has started goes on, and so does one that a user has redelivered.
    func revocation(in state: ClusterState) -> String? {
        guard let requester, doubtWall == nil, progress == nil, startedWall == createdWall else { return nil }
        return state.revocation(
            of: requester.grant, tenant: tenant, needing: callback == nil ? .manager : .user,
            team: requester.ownership.team)
    }

    /// - Parameter due: when an open delivery is looked at next.
    func store(in transaction: inout Transaction, due: Wall, if condition: Transaction.Condition) {
        var tags: [String] = [status.rawValue, integrationID ?? Self.callback, taskID ?? ""]
        if let callback { tags.append(shareTag(of: callback.user)) }
        let queue = isOpen ? queue : status == .uncertain ? Self.inbox : ""
        var record = DocumentRecord(self, tags: tags, queue: queue, due: due)
        record.isHistory = queue.isEmpty
        transaction.put(
            record, in: .delivery, id, if: condition, lifetime: queue.isEmpty ? Self.historyLifetime : .zero)
    }

    func storeReceipt(in transaction: inout Transaction, if condition: Transaction.Condition) {
        let record = DocumentRecord(id, tags: [integrationID ?? Self.callback])
        transaction.put(record, in: .receipt, marker, if: condition, lifetime: .seconds(receiptSeconds))
    }

    /// Adds the new delivery, unless one with its marker exists.
    func create(in transaction: inout Transaction) {
        store(in: &transaction, due: createdWall, if: .absent)
        if callback == nil { storeReceipt(in: &transaction, if: .absent) }
    }

    /// - Parameter isFull: whether to include the parameters, requests and responses.
    func json(due: Wall, isFull: Bool) -> JSONValue {
        let summary: JSONValue = [
            "delivery_id": .string(id), "integration_id": JSONValue(integrationID), "platform": .string(platform),
            "integration": JSONValue(integrationName), "action": .string(action), "status": .string(status.rawValue),
            "source": .string(source),
            "task_id": JSONValue(taskID), "marker": .string(marker), "attempts": JSONValue(attempts),
            "result": result ?? .null, "error": JSONValue(error), "created_at": createdWall.json,
            "updated_at": updatedWall.json, "next_attempt_at": JSONValue(time: status == .pending ? due : nil),
        ]
        guard isFull else { return summary }
        return summary.appending([
            "parameters": parameters.mappingStrings(Automation.redacted), "exchanges": .array(exchanges.map(\.json)),
        ])
    }
}
