import Access
import Glibc
import NIOCore
import Orchestration
import Synchronization
import Telemetry

/// What one response to a conversation token keeps in memory until its reader has it. It is free again once nobody holds
/// this object.
package final class ReaderMemory: Sendable {
    /// A visitor's response is written in pieces of this size, so that a stalled reader's connection buffers little.
    package static let pieceBytes = 32 << 10

    private let context: APIContext
    private let owner: String
    private let held = Mutex(0)

    package init(for call: Call, in context: APIContext) {
        self.context = context
        owner = "\(call.principal?.conversationToken ?? 0)"
    }

    deinit {
        let bytes = held.withLock { $0 }
        context.condition.readerBytes.withLock { $0.release(bytes, of: owner) }
    }

    /// The kernel would otherwise take up to 4 MiB for a reader that has stalled. This limits only the bytes that are
    /// not yet sent, so a distant reader is not slowed.
    static func limitKernelBuffer(of socket: any Channel) {
        let unsentBytes = ChannelOptions.tcpOption(NIOBSDSocket.Option(rawValue: TCP_NOTSENT_LOWAT))
        // If the option cannot be set, the connection has closed.
        _ = socket.setOption(unsentBytes, value: SocketOptionValue(2 * pieceBytes))
    }

    /// Returns false if the token's share does not cover this total.
    package func grow(to bytes: Int) -> Bool {
        let limit = context.configuration.limits.valueBytesInFlight
        return held.withLock { held in
            let more = bytes - held
            guard more > 0 else { return true }
            guard
                context.condition.readerBytes.withLock({ $0.take(more, for: owner, limit: limit, reserve: limit / 4) })
            else {
                context.metrics.refusals.with("in_flight").increment()
                return false
            }
            held = bytes
            return true
        }
    }
}
