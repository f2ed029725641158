import ClusterState
import JSON
import SwiftProtobuf

/// Marks an event whose message to a conversation has to wait, so that no later event passes it for that conversation.
struct WaitingMessage {
    private static let retryInterval: Wall = 5 * .second
    private static let wallDigits = String(Wall.max).count

    private let eventID: String
    /// The marks of one conversation share this prefix, and sort by the arrival of their events.
    private let prefix: String
    private let position: String
    private let id: String

    /// Nil unless the rule sends to a conversation.
    init?(of rule: Rule, _ item: Trigger.Item, eventID: String, receivedWall: Wall) {
        guard let template = ConversationTemplate(rule),
            (try? Template.checkSize(of: rule.definition, with: item.context)) != nil
        else { return nil }
        let wall = String(receivedWall)
        let name = template.name(withKey: template.key(with: item.context))
        self.eventID = eventID
        prefix = "waiting/\(digest(rule.sourceID, name.digest))/"
        position = prefix + String(repeating: "0", count: Self.wallDigits - wall.count) + "\(wall)/\(eventID)/"
        id = position + rule.id
    }

    /// All waiting events get the same time, and are then processed in the order of their IDs.
    static func retryTime(after now: Wall) -> Wall { (now / retryInterval + 1) * retryInterval }

    /// The mark of a processed event does not count. It is left behind if its rule has changed meanwhile.
    func isBehindAnother(in state: ClusterState) -> Bool {
        for mark in state.documents(.receipt, prefix: prefix) {
            guard mark.id < position else { break }
            let event = mark.decoded(String.self).flatMap { state.document(.event, $0) }
            if event?.record.queue.isEmpty == false { return true }
        }
        return false
    }

    /// Nil if the event is marked already.
    func marking(in state: ClusterState) -> Transaction? {
        guard state.document(.receipt, id) == nil else { return nil }
        var transaction = Transaction()
        transaction.put(DocumentRecord(eventID), in: .receipt, id, lifetime: Automation.keyLifetime)
        return transaction
    }

    func unmark(in transaction: inout Transaction) { transaction.remove(.receipt, id) }
}
