import AgentRuntime
import Egress
import FoundationEssentials
import JSON
import Node

/// Follows a channel of the cluster: its events over a WebSocket, on the next endpoint when one fails.
struct EventFollowing: Sendable {
    let client: ClusterClient
    let channel: String
    /// What the channel is about, where that can end; nil if it does not, or nobody answers.
    var readTask: @Sendable () async -> JSONValue? = { nil }
    /// Called with each event once.
    let show: @Sendable (JSONValue) -> Void

    /// Between two connections: a server that takes and drops them must not keep us busy.
    private static let pause = Duration.milliseconds(100)

    /// Returns when the channel's task has ended, or when nobody waits any more.
    func run() async { await run(withoutSocket: {}) }

    /// For a channel that never ends.
    /// - Parameter path: a route that needs the same permission as the channel.
    /// - Throws: once the cluster refuses the caller, as after a logout.
    func run(whileAllowed path: String) async throws {
        try await run {
            do throws(CommandFailure) {
                _ = try await client.request(.get, path)
            } catch {
                if error.code == .access { throw error }
            }
        }
    }

    private func run(withoutSocket: () async throws -> Void) async rethrows {
        var watch = EventWatch(channel: channel)
        var attempt = 0
        while !Task.isCancelled {
            let socket = await client.openSocket("/api/v1/ws", attempt: attempt)
            attempt += 1
            if socket == nil { try await withoutSocket() }
            let (inputs, continuation) = AsyncStream<EventWatch.Input>.makeStream()
            let feeds = Self.feed(continuation, from: socket)
            defer {
                for feed in feeds { feed.cancel() }
                socket?.close()
            }
            if await self.consume(inputs, &watch, socket) { return }
            try? await Task.sleep(for: Self.pause)
        }
    }

    static func progressLine(_ event: JSONValue) -> String {
        "\(TaskPrinting.plain(event["data"]?["percent"]))% \(TaskPrinting.plain(event["data"]?["step"]))"
    }

    /// Without a socket one second passes, so that the task is read meanwhile.
    private static func feed(
        _ inputs: AsyncStream<EventWatch.Input>.Continuation, from socket: ClientSocket?
    ) -> [Task<Void, Never>] {
        let clock = Task {
            while (try? await Task.sleep(for: .seconds(1))) != nil {
                inputs.yield(.tick)
                if socket == nil { inputs.yield(.disconnected) }
            }
        }
        guard let socket else { return [clock] }
        inputs.yield(.connected)
        let reader = Task {
            for await text in socket.texts {
                if let message = try? AgentJSON.decode(JSONValue.self, from: text) { inputs.yield(.message(message)) }
            }
            inputs.yield(.disconnected)
        }
        return [clock, reader]
    }

    /// - Returns: true when the task has ended, false when another connection is needed.
    private func consume(
        _ inputs: AsyncStream<EventWatch.Input>, _ watch: inout EventWatch, _ socket: ClientSocket?
    ) async -> Bool {
        for await input in inputs {
            var pending = watch.step(input)
            while !pending.isEmpty {
                switch pending.removeFirst() {
                case .send(let message): socket?.send((try? AgentJSON.encode(message)) ?? [])
                case .show(let event): show(event)
                case .progress(let event):
                    guard channel.hasPrefix("task:") else { continue }
                    Terminal.progress(Self.progressLine(event))
                case .gap: Terminal.error("some events are too old to be shown")
                case .readTask: pending += watch.step(.task(await readTask()))
                case .disconnect: return false
                case .ended: return true
                }
            }
            if input == .disconnected { return false }
        }
        return false
    }
}
