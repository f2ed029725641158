package import ClusterState
import RaftServer

/// Adds the cost of a model call to its task exactly once, also if the call ends while the quorum is lost.
package struct CostBooking: Sendable {
    private static let longestWait = Duration.seconds(5)
    private static let retryDelay = Duration.milliseconds(250)

    private let cluster: any ClusterService
    private let tenant: String

    package init(cluster: any ClusterService, tenant: String) {
        self.cluster = cluster
        self.tenant = tenant
    }

    /// Returns once the cost is applied, or after a few seconds; the booking then goes on until the node stops. A
    /// cancellation changes nothing, because the call is paid for.
    package func book(_ report: UsageReported) async {
        let timer = Task { _ = try? await Task.sleep(for: Self.longestWait) }
        Task {
            await commit(report)
            timer.cancel()
        }
        await timer.value
    }

    private func commit(_ report: UsageReported) async {
        while true {
            do throws(RequestError) {
                _ = try await cluster.proposeUntilApplied(.usageReported(report), tenant: tenant)
                return
            } catch {
                switch error {
                case .stopped, .cancelled, .tooLarge: return
                case .noQuorum, .cutOff, .timedOut, .overloaded, .diskFull: try? await Task.sleep(for: Self.retryDelay)
                }
            }
        }
    }
}
