import Glibc
import NIOCore
import Synchronization

/// What thousands of clients have received, and how long it took.
final class EventArrivals: Sendable {
    private struct State {
        var subscribed = 0
        var closed = 0
        /// Of all events since `begin`, in milliseconds.
        var latencies: [Double] = []
    }

    private let state = Mutex(State())

    /// Clients whose subscription has been confirmed.
    var subscribed: Int { state.withLock { $0.subscribed } }
    var closed: Int { state.withLock { $0.closed } }
    var count: Int { state.withLock { $0.latencies.count } }

    func begin(expecting events: Int) {
        state.withLock { state in
            state.latencies = []
            state.latencies.reserveCapacity(events)
        }
    }

    /// Sorted.
    func end() -> [Double] { state.withLock { $0.latencies }.sorted() }

    func clientClosed() { state.withLock { $0.closed += 1 } }

    /// A message as it came, such as `{"type":"event",…}`.
    func take(_ text: ByteBuffer) {
        let now = Self.millisecondsOfDay()
        switch text.getString(at: text.readerIndex + Self.typePlace, length: 3) {
        case "sub": state.withLock { $0.subscribed += 1 }
        case "eve":
            guard let begun = text.withUnsafeReadableBytes(Self.time) else { return }
            state.withLock { state in
                let latency = now - begun
                // Midnight may lie between the two.
                state.latencies.append(latency < 0 ? latency + Self.day : latency)
            }
        default: break
        }
    }

    private static let day = 86_400_000.0
    private static let typePlace = 9
    private static let timeName = Array(#""occurred_at":""#.utf8)

    /// When the leader wrote the event down, in milliseconds of the day: `…T03:04:05.678Z`.
    private static func time(in bytes: UnsafeRawBufferPointer) -> Double? {
        guard let place = bytes.indices.first(where: { bytes[$0...].starts(with: timeName) }) else { return nil }
        let time = bytes.dropFirst(place + timeName.count + 11).prefix(12)
        guard time.count == 12 else { return nil }
        func number(_ offset: Int, _ digits: Int) -> Double {
            time.dropFirst(offset).prefix(digits).reduce(0) { $0 * 10 + Double($1) - 48 }
        }
        return number(0, 2) * 3_600_000 + number(3, 2) * 60_000 + number(6, 2) * 1_000 + number(9, 3)
    }

    private static func millisecondsOfDay() -> Double {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return Double(time.tv_sec % 86_400) * 1_000 + Double(time.tv_nsec) / 1e6
    }
}
