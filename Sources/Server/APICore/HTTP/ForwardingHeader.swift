package import HTTPTypes

/// In which header trusted proxies say who the client is. What is in another one may be the client's own word.
public enum ForwardingHeader: String, CaseIterable, Sendable {
    case xForwardedFor = "X-Forwarded-For"
    /// RFC 7239.
    case forwarded = "Forwarded"

    package var name: HTTPField.Name {
        switch self {
        case .xForwardedFor: .forwardedFor
        case .forwarded: .forwarded
        }
    }
}
