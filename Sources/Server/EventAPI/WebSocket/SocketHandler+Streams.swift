import APICore
import Access
import ClusterState
import JSON
import NIOCore
import Orchestration

/// The channels `stream:TASK_ID`. Each has a task that reads no faster than the client does.
extension SocketHandler {
    private static let slowClientPause = Duration.milliseconds(20)

    /// One subscription. A later one to the same channel has another identity, so late pages do not reach it.
    final class StreamFollower {
        fileprivate var task: Task<Void, Never>?
    }

    func follow(_ taskID: String, from cursor: StreamCursor, id: String?) {
        guard let loop = context?.eventLoop, let key = TaskKey(tenant: principal.tenant, id: taskID) else { return }
        let channel = EventChannel.stream(taskID)
        stopFollowing(channel)
        let follower = StreamFollower()
        followers[channel] = follower
        let bound = NIOLoopBound((socket: self, follower: follower), eventLoop: loop)

        /// Repeats the body on the event loop until it returns true.
        @Sendable func onLoop(_ body: @escaping @Sendable (SocketHandler) -> Bool) async throws {
            while true {
                let isDone: EventLoopFuture<Bool> = loop.submit {
                    let (socket, follower) = bound.value
                    guard socket.followers[channel] === follower else { throw CancellationError() }
                    return body(socket)
                }
                if try await isDone.get() { return }
                try await Task.sleep(for: SocketHandler.slowClientPause)
            }
        }

        follower.task = Task { [streams = hub.streams, principal, address = origin.address] in
            var failure: Problem?
            do {
                _ = try await streams.newest()
                try await streams.authorize(principal, at: address, key)
                try await onLoop { $0.offer(SocketHandler.confirmation(of: channel, id: id)) }
                let isComplete = try await streams.follow(key, from: cursor, as: principal, at: address) { page in
                    if page.hasNews { try await onLoop { [text = page.document] in $0.offer(text) } }
                    return true
                }
                if !isComplete {
                    failure = Problem(.notReady, "this node cannot serve the stream; subscribe on another")
                }
            } catch {
                failure = error as? Problem
            }
            guard !Task.isCancelled else { return }
            try? await onLoop { [failure] socket in
                socket.endFollowing(channel, failure, id: id)
                return true
            }
        }
    }

    func stopFollowing(_ channel: EventChannel) { followers.removeValue(forKey: channel)?.task?.cancel() }

    private func endFollowing(_ channel: EventChannel, _ failure: Problem?, id: String?) {
        followers[channel] = nil
        forget(channel)
        guard let failure else { return }
        let reason = failure.detail ?? failure.code.title
        if failure.code == .forbidden {
            refuse(channel, reason, id)
        } else {
            send(ServerFrame(text: WebSocketSession.error(failure.code.rawValue, reason, id: id)))
        }
        flush()
    }

    /// False if the client has not yet read the earlier messages.
    private func offer(_ text: [UInt8]) -> Bool {
        guard canReplay else { return false }
        send(ServerFrame(text: text))
        flush()
        return true
    }

    private static func confirmation(of channel: EventChannel, id: String?) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "subscribed")
                if let id { json.field("id", id) }
                json.field("channel", channel.name)
            }
        }
    }
}
