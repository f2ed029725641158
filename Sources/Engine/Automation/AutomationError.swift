public import ClusterState
public import Integrations
public import RaftServer

public enum AutomationError: Error, Sendable {
    case invalid([FieldFault])
    /// The text names what was not found, such as `rule`.
    case notFound(String)
    case conflict(String)
    case forbidden(String)
    /// A webhook's sender is not authenticated.
    case unauthorized(String)
    /// It may work later, or on another node.
    case unavailable(String)
    case read(RequestError)
    case write(RequestError)
    case rejected(Rejection)

    static func invalid(_ field: String, _ message: String) -> AutomationError {
        .invalid([FieldFault(field, message)])
    }

    static let contended: AutomationError = .conflict("it was modified concurrently; retry the request")

    /// Whether the Raft log is unavailable, so that any other work would fail too.
    var isClusterFault: Bool {
        switch self {
        case .read, .write: isTemporary
        case .invalid, .notFound, .conflict, .forbidden, .unauthorized, .unavailable, .rejected: false
        }
    }

    /// Whether the same call may succeed later.
    var isTemporary: Bool {
        switch self {
        case .invalid, .notFound, .conflict, .forbidden, .unauthorized, .write(.tooLarge): false
        case .unavailable, .read, .write: true
        case .rejected(let rejection):
            switch rejection {
            case .invalid, .tooLarge, .tooMany: false
            default: true
            }
        }
    }
}

extension AutomationError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalid(let faults): faults.map { "\($0.field): \($0.message)" }.joined(separator: "; ")
        case .notFound(let thing): "\(thing) not found"
        case .conflict(let text), .forbidden(let text), .unauthorized(let text), .unavailable(let text): text
        case .write(.tooLarge(let limit)): "it exceeds the limit of \(limit) bytes"
        case .read, .write: "the cluster did not respond"
        case .rejected(let rejection): "the cluster rejected it: \(rejection)"
        }
    }
}

extension [FieldFault] {
    func check() throws(AutomationError) { if !isEmpty { throw .invalid(self) } }
}
