import Access
import HTTPTypes
import JSON
import NIOCore
import Orchestration
import Raft
import RaftServer
import Synchronization
import Telemetry

/// Counts the requests of the last hour against the service level objectives, for clusters without Prometheus.
/// The recording rules in `observability/prometheus` use the same definitions. Each node broadcasts its counts, so
/// that any node can report the sum.
final class ServiceLevels: RouteGroup {
    struct Counts: Equatable {
        var requests: UInt64 = 0
        /// Requests with a 5xx response.
        var failed: UInt64 = 0
        /// Requests that count for latency.
        var timed: UInt64 = 0
        var slow: UInt64 = 0

        static func + (left: Counts, right: Counts) -> Counts {
            Counts(
                requests: left.requests &+ right.requests, failed: left.failed &+ right.failed,
                timed: left.timed &+ right.timed, slow: left.slow &+ right.slow)
        }
    }

    private static let latencyLimit = Duration.milliseconds(500)
    private static let reportInterval = TimeAmount.seconds(2)
    private static let windowMinutes: Int64 = 60

    /// A ring with one slot per minute.
    private let slots = Mutex(
        [(minute: Int64, counts: Counts)](repeating: (0, Counts()), count: Int(ServiceLevels.windowMinutes)))
    /// The last report of each other node. That of a dead node counts until it is older than the window.
    private let reports = Mutex<[NodeID: (minute: Int64, counts: Counts)]>([:])
    private let reporting = Mutex<RepeatedTask?>(nil)
    private let cluster: any ClusterService
    private let clock: @Sendable () -> WallTime

    init(cluster: any ClusterService, clock: @escaping @Sendable () -> WallTime) {
        self.cluster = cluster
        self.clock = clock
    }

    func start(on loop: any EventLoop) {
        cluster.subscribe(.serviceLevels) { [weak self] node, bytes in self?.receive(bytes, from: node) }
        let task = loop.scheduleRepeatedTask(initialDelay: Self.reportInterval, delay: Self.reportInterval) {
            [weak self] _ in
            guard let self else { return }
            let counts = ownCounts
            var buffer = ByteBuffer()
            buffer.writeMultipleIntegers(counts.requests, counts.failed, counts.timed, counts.slow)
            cluster.broadcast(.serviceLevels, Array(buffer.readableBytesView))
        }
        reporting.withLock { $0 = task }
    }

    func stop() { reporting.withLock { $0?.cancel() } }

    func receive(_ bytes: [UInt8], from node: NodeID) {
        var buffer = ByteBuffer(bytes: bytes)
        guard node != cluster.identity.node,
            let (requests, failed, timed, slow) = buffer.readMultipleIntegers(as: (UInt64, UInt64, UInt64, UInt64).self)
        else { return }
        reports.withLock { $0[node] = (minute, Counts(requests: requests, failed: failed, timed: timed, slow: slow)) }
    }

    func record(_ requestClass: RequestClass, status: Int, elapsed: Duration) {
        guard requestClass != .probe else { return }
        let minute = minute
        let index = Int(minute % Self.windowMinutes)
        slots.withLock { slots in
            if slots[index].minute != minute { slots[index] = (minute, Counts()) }
            slots[index].counts.requests += 1
            if status >= 500 { slots[index].counts.failed += 1 }
            guard requestClass == .immediate else { return }
            slots[index].counts.timed += 1
            if elapsed > Self.latencyLimit { slots[index].counts.slow += 1 }
        }
    }

    private var ownCounts: Counts { total(of: slots.withLock { $0 }) }

    /// Of all nodes.
    var counts: Counts { ownCounts + total(of: reports.withLock { Array($0.values) }) }

    private func total(of entries: [(minute: Int64, counts: Counts)]) -> Counts {
        let newest = minute
        let window = (newest - Self.windowMinutes + 1)...newest
        return entries.filter { window.contains($0.minute) }.map(\.counts).reduce(Counts(), +)
    }

    private var minute: Int64 { max(0, clock().microsecondsSince1970) / 60_000_000 }

    var routes: [Route] { [route] }
    var schemas: [NamedSchema] { Schemas.serviceLevels }

    private var route: Route {
        Route(
            method: .get, path: "/api/v1/system/service-levels", access: .needs(.monitorSystem), traits: .probe,
            operation: "read_service_levels",
            summary: "Get the cluster's requests of the last hour, counted against the service level objectives.",
            responses: [.init(200, "The service levels.", schema: "ServiceLevels")]
        ) { [self] _ in
            let counts = counts
            return .json { json in
                json.field("window_seconds", Self.windowMinutes * 60)
                json.field(
                    "availability",
                    object: { json in
                        json.field("objective", decimal: 999, digits: 3)
                        json.field("requests", counts.requests)
                        json.field("violations", counts.failed)
                    })
                json.field(
                    "latency",
                    object: { json in
                        json.field("objective", decimal: 99, digits: 2)
                        json.field("requests", counts.timed)
                        json.field("violations", counts.slow)
                    })
                json.field("latency_limit_seconds", decimal: UInt64(Self.latencyLimit / .milliseconds(1)), digits: 3)
            }
        }
    }
}

extension Schemas {
    static let serviceLevels: [NamedSchema] = [
        ("ServiceLevel", record(["objective": number, "requests": integer, "violations": integer])),
        (
            "ServiceLevels",
            record([
                "window_seconds": integer, "availability": reference("ServiceLevel"),
                "latency": reference("ServiceLevel"), "latency_limit_seconds": number,
            ])
        ),
    ]
}
