public import ClusterState
public import Telemetry

/// What a user should know of: that an own task is completed, has failed or waits for a person, and, if the user may
/// decide about everybody's, that another one waits. The newest comes first.
public struct NotificationQuery: Sendable, Equatable {
    public enum Start: Sendable, Equatable {
        case offset(Int)
        case after(NotificationID)
    }

    public var tenant: String
    public var reader: String
    public var decidesForOthers: Bool
    /// Of whose tasks the reader shall hear nothing.
    public var hiddenCreators: [String] = []
    /// Nil for the tasks of all teams.
    public var scope: TeamScope?
    public var isUnreadOnly = false
    /// 1 to 1,000.
    public var limit = 100
    public var start = Start.offset(0)

    public init(tenant: String, reader: String, decidesForOthers: Bool) {
        self.tenant = tenant
        self.reader = reader
        self.decidesForOthers = decidesForOthers
    }
}

/// The event behind a notification, unique over the life of a cluster. Opaque to clients, who send its text back.
public struct NotificationID: Hashable, Sendable, LosslessStringConvertible {
    public let revision: Revision
    public let ordinal: UInt32

    public init(revision: Revision, ordinal: UInt32) {
        self.revision = revision
        self.ordinal = ordinal
    }

    public init?(_ description: String) {
        let parts = description.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, let revision = UInt64(parts[0]), let ordinal = UInt32(parts[1]), revision < 1 << 63,
            ordinal < 1 << 31
        else { return nil }
        self.init(revision: Revision(rawValue: revision), ordinal: ordinal)
    }

    public var description: String { "\(revision).\(ordinal)" }
}

public struct StoredNotification: Sendable, Equatable {
    public let id: NotificationID
    public let event: StoredEvent
    /// Of the task; nil for a moment after it was created.
    public let title: String?
    /// Nil until the user has read it.
    public let readAt: WallTime?
}

/// One page.
public struct NotificationList: Sendable, Equatable {
    public var notifications: [StoredNotification]
    /// All there are, on every page.
    public var total: UInt64
    /// The next page comes behind this one; nil at the end.
    public var next: NotificationID?
}
