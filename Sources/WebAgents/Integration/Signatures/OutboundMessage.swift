import AnalysisKit
import TextEncoding

/// An outbound message of Salesforce, or the answer to one: a SOAP envelope, as far as a receiver checks it.
final class OutboundMessage: XMLHandler {
    /// Of 18 letters and digits.
    private(set) var organisation = ""
    private(set) var carriesSession = false
    /// The id of each notification, by which repeated ones are known.
    private(set) var notifications: [String] = []
    /// What the receiver answers; nil where it says nothing of it.
    private(set) var isAcknowledged: Bool?

    private var path: [String] = []
    private var text = ""
    /// What is looked at is shorter.
    private static let textBytes = 4_096

    /// Blocks: for tool threads.
    /// - Throws: `unreadable` for what is no XML, or declares entities.
    init(_ bytes: [UInt8], named name: String, interrupt: Interrupt) throws(AgentError) {
        try XMLEvents.read(bytes, named: name, for: self, interrupt: interrupt)
    }

    func begin(_ element: String, _ attributes: [String: String], line: Int) {
        path.append(element)
        text = ""
    }

    func take(text more: String) {
        if text.utf8.count < Self.textBytes { text += more }
    }

    func end(_ element: String) {
        let value = text.trimmed
        let parent = path.dropLast().last
        switch element {
        case "OrganizationId" where parent == "notifications": organisation = value
        case "SessionId" where parent == "notifications": carriesSession = !value.isEmpty
        case "Id" where parent == "Notification": notifications.append(value)
        case "Ack": isAcknowledged = value == "true" || value == "1"
        default: break
        }
        path.removeLast()
        text = ""
    }

    /// The same organisation, also where only 15 letters are given: the last three are a checksum of the others.
    static func isSame(_ left: String, _ right: String) -> Bool {
        guard left.utf8.count >= 15, right.utf8.count >= 15 else { return false }
        let length = min(left.utf8.count, right.utf8.count)
        return KeyedHash.areEqual(Array(left.utf8.prefix(length)), Array(right.utf8.prefix(length)))
    }
}
