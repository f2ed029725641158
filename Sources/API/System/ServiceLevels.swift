import Access
import HTTPTypes
import JSON
import Synchronization
import Telemetry

/// Counts this node's requests of the last hour against the service level objectives, for clusters without Prometheus.
/// The recording rules in `observability/prometheus` use the same definitions.
final class ServiceLevels: Sendable {
    struct Counts: Equatable {
        var requests: UInt64 = 0
        /// Requests with a 5xx response.
        var failed: UInt64 = 0
        /// Requests that count for latency.
        var timed: UInt64 = 0
        var slow: UInt64 = 0
    }

    private static let latencyLimit = Duration.milliseconds(500)
    private static let windowMinutes: Int64 = 60

    /// A ring with one slot per minute.
    private let slots = Mutex(
        [(minute: Int64, counts: Counts)](repeating: (0, Counts()), count: Int(ServiceLevels.windowMinutes)))

    func record(_ requestClass: RequestClass, status: Int, elapsed: Duration, at time: WallTime) {
        guard requestClass != .probe else { return }
        let minute = Self.minute(of: time)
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

    func counts(at time: WallTime) -> Counts {
        let oldest = Self.minute(of: time) - Self.windowMinutes + 1
        return slots.withLock { $0 }.filter { $0.minute >= oldest }.reduce(into: Counts()) { sum, slot in
            sum.requests += slot.counts.requests
            sum.failed += slot.counts.failed
            sum.timed += slot.counts.timed
            sum.slow += slot.counts.slow
        }
    }

    private static func minute(of time: WallTime) -> Int64 { max(0, time.microsecondsSince1970) / 60_000_000 }

    func route(node: @escaping @Sendable () -> String, clock: @escaping @Sendable () -> WallTime) -> Route {
        Route(
            method: .get, path: "/api/v1/system/service-levels", access: .needs(.monitorSystem), isProbe: true,
            operation: "read_service_levels",
            summary: "Get this node's requests of the last hour, counted against the service level objectives.",
            responses: [.init(200, "The service levels.", schema: "ServiceLevels")]
        ) { [self] _ in
            let counts = counts(at: clock())
            return .json { json in
                json.field("node", node())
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
    static let serviceLevels: [(name: String, schema: JSONValue)] = [
        ("ServiceLevel", record(["objective": number, "requests": integer, "violations": integer])),
        (
            "ServiceLevels",
            record([
                "node": string, "window_seconds": integer, "availability": reference("ServiceLevel"),
                "latency": reference("ServiceLevel"), "latency_limit_seconds": number,
            ])
        ),
    ]
}
