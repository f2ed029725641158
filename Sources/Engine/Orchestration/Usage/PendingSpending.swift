import ClusterState
import Logging
import Providers
import SwiftProtobuf
import Synchronization
import Threads

/// Keeps what this node's budgets would miss after a crash in its data directory, for its next boot to report.
final class PendingSpending: Sendable {
    private struct State {
        var saved: SpendingByTenant
        var hasFailed = false
    }

    /// What the previous boot has left.
    let recovered: SpendingByTenant
    private let state: Mutex<State>
    private let file: PendingFile<PendingSpendingList>
    private let writer = BlockingThreads(name: "amas-spending", threads: 1, waiting: 16)
    private let logger: Logger

    /// Blocks on the disk.
    init(dataDirectory: String, logger: Logger) {
        let file = PendingFile<PendingSpendingList>(directory: "\(dataDirectory)/spending")
        var spending: SpendingByTenant = [:]
        do {
            spending = try file.read().byTenant
        } catch {
            logger.error(
                "cannot read the pending spending; budgets will not include it",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
        self.file = file
        self.logger = logger
        recovered = spending
        state = Mutex(State(saved: spending))
    }

    func save(_ spending: SpendingByTenant) async {
        guard state.withLock({ $0.saved != spending }) else { return }
        _ = await writer.run { [self] () -> Void? in write(spending) }
    }

    private func write(_ spending: SpendingByTenant) {
        do {
            try file.write(PendingSpendingList(spending))
            state.withLock { $0 = State(saved: spending) }
        } catch {
            guard !state.withLock({ $0.hasFailed }) else { return }
            state.withLock { $0.hasFailed = true }
            logger.error(
                "cannot save the pending spending; after a crash, budgets would be inaccurate",
                metadata: ["directory": "\(file.directory)", "error": "\(error)"])
        }
    }
}

extension PendingSpendingList {
    fileprivate init(_ spending: SpendingByTenant) {
        self.init()
        tenants = spending.map { name, amounts in
            var tenant = Tenant()
            tenant.name = name
            tenant.spending = SpendingReported(amounts).spending
            return tenant
        }
    }

    fileprivate var byTenant: SpendingByTenant {
        var spending: SpendingByTenant = [:]
        for tenant in tenants {
            for row in tenant.spending {
                var amount = Providers.Spending()
                amount.calls = Int(clamping: row.calls)
                amount.inputTokens = Int(clamping: row.inputTokens)
                amount.outputTokens = Int(clamping: row.outputTokens)
                amount.cost = MicroUSD(Int64(clamping: row.microUsd))
                spending[tenant.name, default: [:]][row.principal] = amount
            }
        }
        return spending
    }
}
