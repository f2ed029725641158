public import Egress
import NIOCore
public import RaftServer

/// Where and how the server listens.
public struct APIConfiguration: Sendable {
    public var host: String
    /// 0: a free port; `APIServer.port` tells which.
    public var port: Int
    /// Where administration is served, with all else; the first address then knows nothing of it. Nil: they share it.
    public var administration: PeerAddress?
    /// Nil: plaintext.
    public var tls: TLSFiles?
    /// Who is believed when it says for whom it sends a request.
    public var trustedProxies = ["127.0.0.0/8", "::1"].compactMap { IPRange($0) }
    /// Where they say it.
    public var forwardingHeader = ForwardingHeader.xForwardedFor
    /// Sends `X-Amas-Node` with every answer.
    public var showsNode = false
    /// Web origins that may call from a browser, such as `https://ops.example.org`.
    public var allowedOrigins: [String] = []
    /// Refuses HTTP/1 requests whose `Host` is not a loopback name, which stops DNS rebinding from web pages.
    public var requiresLoopbackHost = false
    /// Threads that serve requests, one for each processor.
    public var eventLoops = max(2, System.coreCount)
    public var version: String
    public var limits = APILimits()
    public var rates = RateLimits()

    public init(host: String, port: Int, version: String) {
        self.host = host
        self.port = port
        self.version = version
    }

    /// Whether it is an origin as browsers send it, and one for which nobody on the way can speak: `https`, or this
    /// host.
    public static func isWebOrigin(_ text: String) -> Bool {
        let parts = text.split(separator: "://", maxSplits: 1)
        guard parts.count == 2, text == text.lowercased(), !parts[1].contains(where: { "/?#@*, ".contains($0) }) else {
            return false
        }
        return parts[0] == "https"
            || parts[0] == "http" && ["localhost", "127.0.0.1"].contains(parts[1].prefix { $0 != ":" })
    }
}

/// A certificate with its chain and its private key: two PEM files.
public struct TLSFiles: Equatable, Sendable {
    public var certificate: String
    public var privateKey: String

    public init(certificate: String, privateKey: String) {
        self.certificate = certificate
        self.privateKey = privateKey
    }
}
