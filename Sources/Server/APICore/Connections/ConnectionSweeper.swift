import NIOCore
import Synchronization

/// Asks a connection to close if it has had no request since `idleSince`.
struct ConnectionShortage: Sendable {
    let idleSince: NIODeadline
}

/// Closes the idle connections of a listener while it is nearly full, so that they cannot keep other clients out.
final class ConnectionSweeper: Sendable {
    /// The time between sweeps, and for which a connection may be idle during them.
    private static let interval: TimeAmount = .seconds(1)

    private struct State {
        var channels: [ObjectIdentifier: any Channel] = [:]
        var isSweeping: Bool = false
    }

    private let threshold: Int
    private let state: Mutex<State> = Mutex(State())

    init(limit: Int) { threshold = limit - limit / 40 }

    func add(_ channel: any Channel) {
        let id = ObjectIdentifier(channel)
        let starts: Bool = state.withLock { state in
            state.channels[id] = channel
            guard !state.isSweeping, state.channels.count >= threshold else { return false }
            state.isSweeping = true
            return true
        }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.channels[id] = nil } }
        if starts { sweep(on: channel.eventLoop) }
    }

    private func sweep(on loop: any EventLoop) {
        let channels: [any Channel] = state.withLock { state in
            state.isSweeping = state.channels.count >= threshold
            return state.isSweeping ? Array(state.channels.values) : []
        }
        guard !channels.isEmpty else { return }
        let shortage = ConnectionShortage(idleSince: .now() - Self.interval)
        for channel in channels {
            channel.eventLoop.execute {
                // The end of a response may still wait for a slow reader.
                guard (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) == 0 else { return }
                channel.pipeline.fireUserInboundEventTriggered(shortage)
            }
        }
        loop.scheduleTask(in: Self.interval) { self.sweep(on: loop) }
    }
}
