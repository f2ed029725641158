import APICore
import APISupport
import Access
import JSON
import Telemetry

/// How long the credential of a client that stays connected is still good.
enum CredentialExpiry: Equatable {
    case far
    /// It ends so soon, in microseconds since 1970, that the client is told.
    case near(end: UInt64)
    case over

    init(of principal: Principal, at now: WallTime, limits: APILimits) {
        guard let end = principal.expiresAt else {
            self = .far
            return
        }
        let left = Int64(clamping: end) - now.microsecondsSince1970
        self = left <= 0 ? .over : left <= limits.expiryNoticeSeconds * 1_000_000 ? .near(end: end) : .far
    }

    /// About the connection itself, and so of no channel.
    static func notice(of end: UInt64, at now: WallTime) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "event")
                json.field("event", "auth_expiring")
                json.field("ephemeral", true)
                json.field("occurred_at", now.rfc3339)
                json.field("data", object: { $0.field("expires_at", WallTime(unsigned: end).rfc3339) })
            }
        }
    }
}
