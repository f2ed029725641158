public import Access
public import ClusterState
public import Providers
public import Raft
public import RaftServer
public import SecurityAgents

/// Everything that an operator sets for one node: read once, checked as a whole, then passed down as values.
///
/// Sources, later ones winning: the built-in default, the YAML file, environment variables, `--set` flags. `Setting.all` is the
/// table of all settings.
public struct NodeConfiguration: Sendable {
    public static let memberIDs = 1...1_000_000

    public struct Member: Equatable, Sendable {
        public var id: NodeID
        public var name: String
        public var peer: PeerAddress
    }

    public struct PeerTLS: Equatable, Sendable {
        public var certificate: String
        public var privateKey: String
        public var authorities: String
    }

    public var clusterID: String
    public var node: NodeID
    /// The voters of a new cluster, this node among them. Of one that the node joins, those that it knows of.
    public var members: [Member]
    /// Whether the cluster runs, and adds this node.
    public var joins: Bool
    /// The newest machine version that this node applies and announces.
    public var machineVersion: UInt32
    /// The replicated settings of a new cluster.
    public var settings: Settings
    public var dataFolder: String
    /// Nil: plaintext between the members, which has to be asked for by name.
    public var peerTLS: PeerTLS?
    public var peerListen: PeerAddress
    public var httpListen: PeerAddress
    public var http: HTTPSettings
    public var apiKeyFile: String
    /// How long balancers take to see that this node is not ready: at its end it answers so long.
    public var balancerMilliseconds: Int
    /// A libpq connection string; nil runs without PostgreSQL: finished tasks then stay in the replicated state.
    public var postgres: String?
    /// The same for the role that owns the tables; nil if that is the one of `postgres`.
    public var postgresOwner: String?
    public var postgresConnections: Int
    public var workspaceRoots: [String]
    public var executorSlots: Int
    public var toolThreads: Int
    public var access: AccessConfiguration
    public var accessServers: AccessServers
    /// Nil: the first administrator's password is made up.
    public var adminPasswordFile: String?
    public var heartbeatMilliseconds: UInt64
    public var electionMilliseconds: UInt64
    public var realtimePriority: Int32?
    /// How much this node is preferred as the leader.
    public var priority: UInt64
    /// Bytes of requests of this node's clients that may wait for the log.
    public var outstandingBytes: Int
    /// What snapshots that this node sends to other members may take.
    public var snapshotBytesPerSecond: Int
    /// What the log keeps behind a snapshot, and brings before the next one is taken.
    public var logEntries: UInt64
    public var logBytes: Int
    /// The size of new log segments.
    public var segmentBytes: Int
    /// How long deleted content may stay in the data directory.
    public var purgeSeconds: UInt64
    public var logLevel: String
    public var logFormat: String
    public var tracesPerSecond: Int
    /// The base URL of an OTLP/HTTP receiver; empty for none.
    public var traceCollector: String
    var collector: CollectorSettings
    var features: [any NodeFeature.Type]
    /// One group for each feature.
    var featureSettings: [any SettingGroup]
    var effectiveSettings = EffectiveSettings()
    /// The YAML file that it was read from, which may hold passwords.
    public var file: String?
    public var providers: [ProviderConfiguration]
    var providerKeyFiles: [String]
    /// The catalogue. Nothing is ever sent to those of it that the operator has not named.
    var knownProviders: [ProviderSettings]
    public var router: RouterSettings
    public var allowPrivateRanges: [String]
    /// Empty: any public host.
    public var allowedHosts: [String]
    /// Whether targets may be asked without TLS.
    public var allowsHTTP: Bool
    public var domainSources: DomainSources
    public var proxy: String
    public var proxyBypass: [String]
    public var callsPerHost: Int
    public var privacy: PrivacyPolicy
    public var privacySaltFile: String
    /// True for a `LocalNode`, which accepts no peers and only loopback `Host` headers. Not a setting.
    var isLocal = false
    /// False: running tasks are cancelled at once when the node stops. Not a setting.
    var awaitsTasksOnStop = true
    /// False for a node that is only used with its key, which saves hashing a password. Not a setting.
    var createsFirstUser = true

    public var name: String { members.first { $0.id == node }?.name ?? "node\(node)" }
}

/// What is wrong with a configuration: every problem at once, each with the setting it concerns.
public struct ConfigurationError: Error, CustomStringConvertible, Equatable {
    struct Problem: Equatable {
        var setting: String
        /// Where the setting was written; nil for one that is missing.
        var origin: SettingOrigin?
        var message: String
    }

    var problems: [Problem]

    private static func line(_ problem: Problem) -> String {
        "  \(problem.setting)\(problem.origin.map { " (\($0))" } ?? ""): \(problem.message)"
    }

    public var description: String {
        let count = problems.count == 1 ? "1 problem" : "\(problems.count) problems"
        return (["the configuration has \(count):"] + problems.map(Self.line)).joined(separator: "\n")
    }
}
