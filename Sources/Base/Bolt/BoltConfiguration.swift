/// The server, the credentials and the limits of a `BoltClient`.
public struct BoltConfiguration: Sendable {
    /// A name, or an address without brackets. The server's certificate must name it.
    public var host: String
    public var port: Int
    /// `bolt+s://` instead of `bolt://`.
    public var usesTLS = false
    /// `neo4j://` instead of `bolt://`: a member of a cluster may forward transactions to its leader.
    public var usesRouting = false
    /// PEM certificates to trust instead of the system's.
    public var authoritiesFile: String?
    /// Empty for a server without authentication.
    public var user = ""
    public var password = ""
    /// Nil for the user's home database.
    public var database: String?
    /// The offered protocol versions, best first.
    public var versions: [BoltVersion] = [BoltVersion(5, 4), BoltVersion(4, 4)]
    public var limits = BoltLimits()

    public init(host: String, port: Int) { (self.host, self.port) = (host, port) }
}

extension BoltConfiguration: CustomStringConvertible, CustomReflectable {
    public var description: String {
        "\(usesRouting ? "neo4j" : "bolt")\(usesTLS ? "+s" : "")://\(address)"
    }

    var address: String { "\(host.contains(":") ? "[\(host)]" : host):\(port)" }

    public var customMirror: Mirror { Mirror(self, children: ["url": description]) }
}

public struct BoltVersion: Sendable, Comparable {
    public var major: UInt8
    public var minor: UInt8

    public init(_ major: UInt8, _ minor: UInt8) { (self.major, self.minor) = (major, minor) }

    public static func < (left: Self, right: Self) -> Bool { (left.major, left.minor) < (right.major, right.minor) }

    /// The lowest version that an offer of this one includes.
    var lowest: BoltVersion { major >= 5 ? BoltVersion(major, 0) : self }
}

public struct BoltLimits: Sendable {
    public var connections = 4
    public var messageBytes = 1 << 20
    /// All messages that respond to one round trip.
    public var responseBytes = 32 << 20
    /// Lists, maps and structures inside each other.
    public var depth = 32
    public var errorCharacters = 300

    public init() {}
}
