import Digests
import APISupport
import Access
import Egress
import FoundationEssentials
import Logging
import Orchestration
import Telemetry
import TextEncoding

/// Who may use the node, and what they did with it.
struct NodeAccounts {
    let access: AccessControl
    let trail: AuditTrail
    let services: [BackgroundService]
    /// Nil: the roles alone decide.
    let policy: PolicyAgent?

    init(
        _ configuration: NodeConfiguration, cluster: Cluster, client: EgressClient, logger: Logger
    ) throws(CommandFailure) {

        let key = try configuration.readOperatorKey()
        let log = ClusterAccessLog(cluster)
        let trail = AuditTrail(log: log, logger: logger)
        let clock: @Sendable () -> UInt64 = { UInt64(max(0, cluster.wallTime.microsecondsSince1970)) }
        let identityProvider = configuration.accessServers.identityProvider.map {
            IdentityProvider(
                $0, client: client, file: "\(configuration.dataFolder)/identity-provider.json", clock: clock,
                logger: logger)
        }
        let access = AccessControl(
            log: log, node: configuration.node, operatorKey: OperatorKey(key), identityProvider: identityProvider,
            configuration: configuration.access, clock: clock, silence: { cluster.silence }, logger: logger,
            failed: { trail.note($0, tenant: $1) })
        self.access = access
        self.trail = trail
        let checkpoints = AuditCheckpoints(
            log: log, node: configuration.node, leads: { cluster.leads },
            sign: { access.sign(checkpoint: $0) }, clock: clock, logger: logger)
        let administrator = FirstAdministrator(
            cluster: cluster, access: access, passwordFile: configuration.adminPasswordFile,
            dataFolder: configuration.dataFolder, logger: logger)
        let signing = LeaderDuty(name: "sign an audit checkpoint", wakesOn: LeaderDuty.timeOnly, progress: UInt64?.none)
        {
            _, period in .sleep(await checkpoints.signIfDue(lastPeriod: &period))
        }
        let duties = configuration.createsFirstUser ? [signing, administrator.duty] : [signing]
        services = duties.map { duty in
            BackgroundService(until: .closeClients) { await duty.run(on: cluster, logger: logger) }
        }
        policy = configuration.accessServers.policy.map { PolicyAgent($0, client: client, logger: logger) }
    }
}

extension NodeConfiguration {
    func readOperatorKey() throws(CommandFailure) -> String {
        let path = apiKeyFile
        guard let key = try? String(contentsOfFile: path, encoding: .utf8).trimmed, !key.isEmpty else {
            throw CommandFailure(code: .usage, message: "http.api_key_file: cannot read a key from \(path)")
        }
        return key
    }

    /// Derived from a secret that all nodes share.
    func placeholderKey() throws(CommandFailure) -> [UInt8] {
        let secret = privacySaltFile.isEmpty ? Array(try readOperatorKey().utf8) : privacy.salt
        return KeyedHash.code(key: secret, Array("redaction placeholders".utf8))
    }
}
