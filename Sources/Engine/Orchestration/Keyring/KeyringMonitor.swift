import ClusterState
public import Logging
import Raft
import RaftServer
import Secrets
import Storage
import Synchronization
public import Telemetry
import Threads

/// On every node, finds out which running members lack a key, reports that, and passes it to the cluster, which moves
/// leadership and tasks away from such a member.
public final class KeyringMonitor: Sendable {
    private static let reportInterval = Duration.seconds(1)
    private static let scanCheckInterval = Duration.milliseconds(500)
    /// While all members have the same complete keyring, no key in use can be missing unless PostgreSQL is restored.
    private static let settledScanInterval = Duration.seconds(300)
    private static let unsettledScanInterval = Duration.seconds(5)
    /// The delay after a scan is at least this many times its duration, which limits the load on a large database.
    private static let scanDelayFactor = 20

    private let cluster: Cluster
    private let service: KeyringService
    private let members: MemberKeyrings
    private let logger: Logger
    private let loggedProblem = Mutex<String?>(nil)

    public init(
        cluster: Cluster, service: KeyringService, members: MemberKeyrings, registry: MetricsRegistry, logger: Logger
    ) {
        self.cluster = cluster
        self.service = service
        self.members = members
        self.logger = logger
        registry.gauge(
            "amas_keyring_missing_keys", help: "Keys that seal stored values and that this node's keyring lacks.",
            sampledBy: { Double(cluster.keyringCoverage.missingKeys(of: cluster.identity.node)?.count ?? 0) })
        registry.gauge(
            "amas_keyring_sealing_blocked",
            help: "1 while this node seals nothing because the running members have no key in common.",
            sampledBy: { cluster.keyringCoverage.isSealingBlocked ? 1 : 0 })
    }

    /// What is wrong with the keyrings of the running members, with the remedy. Nil if nothing is.
    public var problem: String? {
        let problems = cluster.keyringCoverage.problems
        return problems.isEmpty ? nil : problems.joined(separator: ". ")
    }

    /// Runs until the task is cancelled.
    @Sendable public func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.exchangeReports() }
            group.addTask { await self.scanStores() }
        }
    }

    private func exchangeReports() async {
        repeat {
            let own = NodeKeyring(name: cluster.configuration.name, report: await service.poll.announce())
            var running = await members.snapshot(ownKeyIDs: own.usableKeys.keyIDs).members
            guard !Task.isCancelled else { return }
            running[cluster.identity.node] = own
            cluster.keyrings.withLock { [running] in $0.update(members: running) }
            logChangedProblem()
        } while (try? await Task.sleep(untilNextMultipleOf: Self.reportInterval)) != nil
    }

    /// Reports and scans both call this, because the cluster acts on either at once, and the log must name the reason.
    private func logChangedProblem() {
        loggedProblem.withLock { logged in
            let current = problem
            guard current != logged else { return }
            logged = current
            if let current {
                logger.warning("a keyring lacks a key", metadata: ["reason": "\(current)"])
            } else {
                logger.notice("the running members have all keys again")
            }
        }
    }

    private func scanStores() async {
        var earliest = ContinuousClock.now
        var latest = ContinuousClock.now
        var scannedFiles: Set<[String]> = []
        repeat {
            let start = ContinuousClock.now
            let coverage = cluster.keyringCoverage
            let isDue = coverage.distinctFiles != scannedFiles || start >= (coverage.isSettled ? latest : earliest)
            guard isDue, cluster.hasRecovered else { continue }
            scannedFiles = coverage.distinctFiles
            let isComplete = await scan()
            let end = ContinuousClock.now
            // A failure may have been a timeout, which says nothing about the cost of a scan.
            let delay = isComplete ? (end - start) * Self.scanDelayFactor : .zero
            earliest = end + max(Self.unsettledScanInterval, delay)
            latest = isComplete ? max(earliest, end + Self.settledScanInterval) : earliest
        } while (try? await Task.sleep(untilNextMultipleOf: Self.scanCheckInterval)) != nil
    }

    /// Finds the keys in use. Unlike `KeyringInventory`, it opens nothing and needs no quorum.
    /// - Returns: false if a store has failed. The keys that were found earlier then still count.
    private func scan() async -> Bool {
        let stores = service.stores
        var found = Set(cluster.state.secrets(tenant: stores.tenant).map(\.record.keyID))
        var isComplete = true
        do throws(KeyringError) {
            found.formUnion(try await stores.withConversations { try await $0.keyIDs(in: $1) } ?? [])
            found.formUnion(try await stores.resumeKeyIDs())
            found.formUnion(try await stores.fileCountsByKey().keys)
            let references = cluster.state.largeCheckpoints.flatMap(\.files)
            found.formUnion(try await stores.checkpointFiles(for: references).map(\.keyID))
        } catch {
            logger.debug("cannot find all keys in use", metadata: ["reason": "\(error)"])
            isComplete = false
        }
        found.remove("")
        cluster.keyrings.withLock { [found, isComplete] in
            $0.keysInUse = isComplete ? found : $0.keysInUse.union(found)
        }
        logChangedProblem()
        return isComplete
    }
}
