import Foundation
import LoopbackClient
import Synchronization

/// A WebSocket client that hears of every new task, and resumes from its last offset when its connection ends.
final class EventSubscriber: Sendable {
    private struct Message: Decodable {
        var type: String
        var epoch: String?
        var offset: String?
        var recovered: Bool?
        var taskId: String?
    }

    private struct State {
        var position: (epoch: String, offset: String)?
        var seen = SeenEvents()
    }

    private let endpoint: Endpoint
    private let clock: DrillClock
    private let state = Mutex(State())

    init(endpoint: Endpoint, clock: DrillClock) {
        self.endpoint = endpoint
        self.clock = clock
    }

    var isSubscribed: Bool { state.withLock { $0.position != nil } }
    var seen: SeenEvents { state.withLock { $0.seen } }

    /// Until the task is cancelled.
    func run() async {
        repeat {
            // Faults break connections; the gate judges what is missing in the end.
            try? await endpoint.withWebSocket(follow)
        } while (try? await Task.sleep(for: Limits.poll)) != nil
    }

    private func follow(_ socket: WebSocketClient) async throws {
        let since = state.withLock { $0.position }.map {
            #","since":{"epoch":"\#($0.epoch)","offset":"\#($0.offset)"}"#
        }
        try await socket.send(
            #"{"type":"subscribe","channel":"tasks","filter":{"events":["task_created"]}\#(since ?? "")}"#)
        while let frame = try await socket.message(), frame.closeCode == nil {
            let message = try JSON.decode(Message.self, from: Data(frame.payload))
            if message.type == "error" { return }
            note(message)
        }
    }

    private func note(_ message: Message) {
        guard let epoch = message.epoch, let offset = message.offset else { return }
        state.withLock { state in
            switch message.type {
            case "event": state.seen.creations[message.taskId ?? "", default: 0] += 1
            case "subscribed" where state.position == nil: break
            case "subscribed" where message.recovered != true, "reset": state.seen.lastReset = clock.now
            default: return
            }
            state.position = (epoch, offset)
        }
    }
}
