import ClusterState
import Raft
import RaftServer
import Secrets
import Synchronization

/// Queries every member for the IDs of its keys, over the peer links, and responds to such queries.
final class KeyringPoll: Sendable {
    private static let checkInterval = Duration.milliseconds(10)
    private static let waitingQueries = 64

    private let cluster: any ClusterService
    private let vault: SecretVault
    private let hasDatabase: Bool
    /// The responses to this node's open polls.
    private let responses = Mutex<[UInt32: [NodeID: NodeKeyring.Report]]>([:])

    init(cluster: any ClusterService, vault: SecretVault, hasDatabase: Bool) {
        self.cluster = cluster
        self.vault = vault
        self.hasDatabase = hasDatabase
    }

    /// Handles queries and responses until the task is cancelled.
    func run() async {
        let (queries, continuation) = AsyncStream.makeStream(
            of: UInt32.self, bufferingPolicy: .bufferingNewest(Self.waitingQueries))
        KeyringMessage.subscribe(on: cluster) { [weak self] node, message in
            if let report = message.report {
                self?.responses.withLock { $0[message.poll]?[node] = report }
            } else {
                continuation.yield(message.poll)
            }
        }
        for await poll in queries { await announce(poll: poll) }
    }

    /// Sends this node's report to all members.
    @discardableResult
    func announce(poll: UInt32 = KeyringMessage.noPoll) async -> NodeKeyring.Report {
        let report = await localReport()
        KeyringMessage(poll: poll, report: report).broadcast(on: cluster)
        return report
    }

    /// One element for each member, in the order of their IDs.
    func nodes() async throws(KeyringError) -> [NodeKeyring] {
        let members: [NodeID]
        do throws(RequestError) {
            members = Set(try await cluster.read(.strong).members.map(\.id) + [cluster.identity.node]).sorted()
        } catch {
            throw .read(error)
        }
        let poll = UInt32.random(in: KeyringMessage.noPoll + 1 ... .max)
        responses.withLock { $0[poll] = [:] }
        let deadline = ContinuousClock.now + KeyringMessage.timeout
        var nextQuery = ContinuousClock.now
        while .now < deadline, responses.withLock({ all in members.contains { all[poll]?[$0] == nil } }) {
            if nextQuery <= .now {
                KeyringMessage(poll: poll).broadcast(on: cluster)
                nextQuery = .now + KeyringMessage.repeatInterval
            }
            guard (try? await Task.sleep(for: Self.checkInterval)) != nil else { break }
        }
        let reports = responses.withLock { $0.removeValue(forKey: poll) } ?? [:]
        return members.map { NodeKeyring(name: cluster.name(of: $0), report: reports[$0]) }
    }

    private func localReport() async -> NodeKeyring.Report {
        var report = NodeKeyring.Report(hasDatabase: hasDatabase)
        do throws(SecretError) {
            report.keyIDs = try await vault.keyIDs()
        } catch {
            report.problem = error.description
        }
        // After the file was read, so that it covers what was sealed with the previous file.
        report.unsettledKeyIDs = vault.activity.unsettledKeys()
        return report
    }
}
