/// A record of the audit chain as everybody can read it: one JSON object, its members always in this order. Its hash is
/// about the bytes of `text`, so these never change.
public struct AuditLine: Sendable {
    /// The end of the year 9999, behind which neither PostgreSQL nor RFC 3339 goes.
    static let latestWall: UInt64 = 253_402_300_799_999_999

    var number: UInt64
    var wallMicroseconds: UInt64
    var revision: UInt64
    var tenant: String
    var act: Act

    public init(number: UInt64, wallMicroseconds: UInt64, revision: UInt64, tenant: String, act: Act) {
        self.number = number
        self.wallMicroseconds = min(wallMicroseconds, Self.latestWall)
        self.revision = revision
        self.tenant = tenant
        self.act = act
    }

    public var text: String {
        var text = ""
        text.reserveCapacity(384)
        text += "{\"number\":"
        text += String(number)
        text += ",\"time_us\":"
        text += String(wallMicroseconds)
        text += ",\"revision\":"
        text += String(revision)
        Self.append("tenant", tenant, to: &text)
        Self.append("actor", act.actor, to: &text)
        Self.append("action", act.action, to: &text)
        Self.append("resource", act.resource, to: &text)
        Self.append("result", act.resultCode.name, to: &text)
        text += ",\"count\":\(max(1, act.count))"
        Self.append("address", act.address, to: &text)
        Self.append("request_id", act.requestID, to: &text)
        Self.append("details", act.details, to: &text)
        text += "}"
        return text
    }

    /// Appends a comma and a string member of a JSON object.
    static func append(_ name: String, _ value: String, to text: inout String) {
        text += ",\""
        text += name
        text += "\":\""
        defer { text += "\"" }
        // Nearly every value is written as it is.
        if value.utf8.allSatisfy({ 0x20..<0x7F ~= $0 && $0 != 0x22 && $0 != 0x5C }) {
            text += value
            return
        }
        for scalar in value.unicodeScalars {
            switch scalar {
            // PostgreSQL has no place for a zero byte, not even an escaped one.
            case "\u{0}": text += "\u{FFFD}"
            case "\"": text += "\\\""
            case "\\": text += "\\\\"
            // Also what moves a terminal's cursor, or turns the direction of writing around.
            case "\u{1}"..<"\u{20}", "\u{7F}"..<"\u{A0}", "\u{202A}"..."\u{202E}", "\u{2066}"..."\u{2069}":
                let digits = String(scalar.value, radix: 16)
                text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            default: text.unicodeScalars.append(scalar)
            }
        }
    }
}

extension ActResultCode {
    /// Part of the audit chain's records: these words never change.
    public var name: String {
        switch self {
        case .done: "done"
        case .refused: "refused"
        case .failed: "failed"
        case .unspecified, .UNRECOGNIZED: "unknown"
        }
    }
}
