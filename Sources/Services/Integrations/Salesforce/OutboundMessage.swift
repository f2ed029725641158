public import AnalysisKit
import Digests
import TextEncoding

/// An outbound message of Salesforce, or the answer to one: a SOAP envelope, as far as a receiver checks it.
public final class OutboundMessage: XMLHandler {
    /// 18 letters and digits.
    public private(set) var organisation = ""
    public private(set) var carriesSession = false
    /// The id of each notification, by which repeated ones are known.
    public private(set) var notifications: [String] = []
    /// What the receiver answers; nil where it says nothing of it.
    public private(set) var isAcknowledged: Bool?

    /// The record of each notification, in order.
    private(set) var records: [Record] = []

    struct Record {
        var notification: String = ""
        /// Such as `Lead`.
        var type: String = ""
        /// Null fields are left out.
        var fields: [(name: String, value: String)] = []
    }

    private var record: Record = Record()
    private var path: [String] = []
    private var text = ""
    /// Longer field values are cut.
    private static let textBytes = 128 << 10

    /// Blocks: for tool threads.
    /// - Throws: `unreadable` for what is no XML, or declares entities.
    public init(_ bytes: [UInt8], named name: String, interrupt: Interrupt) throws(AgentError) {
        try XMLEvents.read(bytes, named: name, for: self, interrupt: interrupt)
    }

    public func begin(_ element: String, _ attributes: [String: String], line: Int) {
        if element == "Notification", path.last == "notifications" { record = Record() }
        if element == "sObject", path.last == "Notification", let type = attributes["type"] {
            record.type = type.halves(at: ":")?.1 ?? type
        }
        path.append(element)
        text = ""
    }

    public func take(text more: String) {
        if text.utf8.count < Self.textBytes { text += more }
    }

    public func end(_ element: String) {
        let value = text.trimmed
        let parent = path.dropLast().last
        switch element {
        case "OrganizationId" where parent == "notifications": organisation = value
        case "SessionId" where parent == "notifications": carriesSession = !value.isEmpty
        case "Id" where parent == "Notification":
            notifications.append(value)
            record.notification = value
        case "Notification" where parent == "notifications": records.append(record)
        case _ where parent == "sObject": if !value.isEmpty { record.fields.append((element, value)) }
        case "Ack": isAcknowledged = value == "true" || value == "1"
        default: break
        }
        path.removeLast()
        text = ""
    }

    /// The same organisation, also where only 15 letters are given: the last three are a checksum of the others.
    public static func isSame(_ left: String, _ right: String) -> Bool {
        guard left.utf8.count >= 15, right.utf8.count >= 15 else { return false }
        let length = min(left.utf8.count, right.utf8.count)
        return KeyedHash.areEqual(Array(left.utf8.prefix(length)), Array(right.utf8.prefix(length)))
    }
}
