import GatewayAPI
import APICore
import Egress
import Orchestration
import Providers
import Raft
public import RaftServer
import Telemetry

/// What the rooms are told of the configuration.
extension NodeConfiguration {
    /// With another seed each time, so that no two nodes stand for election at the same moments.
    public func raftServer() -> RaftServerConfiguration {
        var raft = RaftSettings(seed: UInt64.random(in: .min ... .max))
        raft.heartbeatMilliseconds = heartbeatMilliseconds
        raft.electionMilliseconds = electionMilliseconds
        raft.electionJitterMilliseconds = electionMilliseconds / 2
        raft.priority = priority
        var server = RaftServerConfiguration(
            clusterID: clusterID, node: node, folder: dataFolder,
            bootstrap: joins ? .empty : Membership(voters: members.map(\.id)),
            peers: Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.peer) }),
            listen: peerListen,
            tls: peerTLS.map {
                .init(certificate: $0.certificate, privateKey: $0.privateKey, authorities: $0.authorities)
            },
            raft: raft, machineVersionMax: machineVersion, softwareVersion: Version.number)
        // Who dials "every address" reaches itself.
        if ["0.0.0.0", "::"].contains(peerListen.host) { server.advertised = members.first { $0.id == node }?.peer }
        server.acceptsPeers = !isLocal
        server.realtimePriority = realtimePriority
        server.segmentBytes = segmentBytes
        server.limits.batchGapMilliseconds = 2
        server.limits.outstandingProposalBytes = outstandingBytes
        server.limits.snapshotBytesPerSecond = snapshotBytesPerSecond
        (server.limits.retainedEntries, server.limits.snapshotAfterEntries) = (logEntries, logEntries)
        (server.limits.retainedBytes, server.limits.snapshotAfterBytes) = (logBytes, logBytes)
        server.limits.purgeMilliseconds = purgeSeconds * 1_000
        // An operator who allows more entries between snapshots accepts a longer replay.
        server.limits.snapshotAfterApplyMilliseconds *= max(1, logEntries / ServerLimits().snapshotAfterEntries)
        return server
    }

    func cluster() -> ClusterConfiguration {
        var cluster = ClusterConfiguration(
            server: raftServer(), name: name, slots: UInt32(executorSlots), httpAddress: "\(httpListen)",
            settings: settings)
        cluster.memberNames = Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.name) })
        return cluster
    }

    var egress: EgressConfiguration {
        let proxy = (try? EgressURL(proxy)).map {
            EgressProxy(url: $0, bypass: proxyBypass.compactMap(HostPattern.init))
        }
        var limits = EgressLimits()
        // Translation and redaction can make a model request longer.
        limits.requestBodyBytes = max(limits.requestBodyBytes, 2 * http.modelBodyBytes)
        limits.concurrentTransfersPerEndpoint = callsPerHost
        limits.concurrentTransfers = max(limits.concurrentTransfers, 2 * callsPerHost)
        return EgressConfiguration(proxy: proxy, limits: limits)
    }

    /// What the node itself may ask, beside what tools may.
    var egressPolicy: EgressPolicy {
        var policy = ToolSettings(self).policy
        policy.operatorEndpoints = Set(providers.map(\.endpoint)).union(serviceEndpoints)
        return policy
    }

    /// Those that judge users, the collector and those of features: they are the same until a restart.
    var serviceEndpoints: Set<Endpoint> {
        accessServers.endpoints.union([tracesURL?.endpoint].compactMap(\.self))
            .union(featureSettings.flatMap { $0.endpoints })
    }

    /// Where spans are posted; nil without a collector.
    var tracesURL: EgressURL? { try? EgressURL(traceCollector).appending(path: "/v1/traces") }

    var logSource: LogSource {
        LogSource(instance: name, version: Version.number, clusterID: clusterID, node: node.rawValue)
    }

    var api: APIConfiguration {
        var api = APIConfiguration(host: httpListen.host, port: httpListen.port, version: Version.number)
        api.administration = http.administration
        api.tls = http.tls
        api.trustedProxies = http.trustedProxies
        api.forwardingHeader = http.forwardingHeader
        api.allowedOrigins = http.allowedOrigins
        api.rates = http.rates
        api.limits.promptBytes = http.modelBodyBytes
        api.limits.promptBytesInFlight = http.modelBytesInFlight
        api.limits.valueBytesInFlight = http.valueBytesInFlight
        api.requiresLoopbackHost = isLocal
        return api
    }

    /// What clients are told of the providers that could be configured.
    var catalogue: [CatalogueProvider] {
        knownProviders.map {
            CatalogueProvider(id: $0.id ?? "", tier: $0.tier ?? 0, dialect: $0.dialect ?? "", model: $0.model ?? "")
        }
    }
}
