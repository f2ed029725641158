import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Telemetry

extension EventRoutes {
    /// Short, so that a reader soon notices a node that hangs.
    static let streamHeartbeat = Duration.seconds(2)

    var taskStream: Route {
        Route(
            method: .get, path: "/api/v1/tasks/{task_id}/stream", access: .needs(.readTasks), operation: "read_stream",
            summary:
                "Read what a task's agents have emitted. With Accept: text/event-stream, follow it until the task finishes.",
            query: [
                .init(
                    "from", "The offset of the first item, or the cursor of the previous page.",
                    Schemas.text(matching: StreamCursor.pattern, example: "0")), .consistency,
            ], headers: ["Last-Event-ID", "Prefer", "X-Amas-Index"],
            responses: [.init(200, "One page, or an event for each page.", schema: "StreamPage", streams: true)],
            handler: { [self] call throws(Problem) in try await readStream(call, from: streams) })
    }

    func readStream(_ call: Call, from streams: StreamReader) async throws(Problem) -> Answer {
        let key = try key(call)
        let cursor = try call.streamCursor()
        let seconds = try call.wait(limits: limits) ?? 0
        _ = try await tasks.state(for: call, about: key)
        try await streams.authorize(call.caller, at: call.origin.address, key)
        // Also for an event stream, whose status cannot report an error later.
        let page = try await streams.page(of: key, from: cursor)
        if call.accepts("text/event-stream"), call.head.method == .get {
            return try follow(key, after: page, from: streams, call)
        }
        guard !page.hasNews, seconds > 0 else { return .json(page.document) }
        let place = try sockets.openStream(for: call.caller)
        defer { withExtendedLifetime(place) {} }
        let deadline = ContinuousClock.now + .seconds(seconds)
        let last = await streamWaits.run(limit: limits.sockets) { [self] in
            var last = page
            // The client's next request reports what has ended the wait.
            _ = try? await streams.follow(key, from: cursor, as: call.caller, at: call.origin.address) { next in
                guard mayListen(call.caller) else { return false }
                last = next
                return !next.hasNews && ContinuousClock.now < deadline
            }
            return last
        }
        return .json((last ?? page).document)
    }

    private func follow(_ key: TaskKey, after first: StreamPage, from streams: StreamReader, _ call: Call)
        throws(Problem) -> Answer
    {
        let place = try sockets.openStream(for: call.caller)
        var answer = Answer.stream(type: "text/event-stream") { [self] write in
            defer { withExtendedLifetime(place) {} }
            let deadline = ContinuousClock.now + .seconds(limits.streamSeconds - 2 * limits.streamHeartbeatSeconds)
            try await write(ServerSentEvent.retry(milliseconds: limits.retryMilliseconds) + first.event)
            guard first.status == nil else { return }
            var lastWrite = ContinuousClock.now
            do {
                try await streams.follow(key, from: first.cursor, as: call.caller, at: call.origin.address) { page in
                    let now = ContinuousClock.now
                    guard now < deadline, mayListen(call.caller) else { return false }
                    guard page.hasNews || now - lastWrite >= Self.streamHeartbeat else { return true }
                    lastWrite = now
                    try await write(page.hasNews ? page.event : ServerSentEvent.heartbeat)
                    return true
                }
            } catch is Problem {
                // The client reconnects, and gets the problem as a response.
            }
        }
        answer.isForListener = true
        return answer
    }

    private func mayListen(_ caller: Principal) -> Bool {
        CredentialExpiry(of: caller, at: clock(), limits: limits) != .over && sockets.upholds(caller)
    }
}

extension StreamPage {
    fileprivate var event: [UInt8] {
        ServerSentEvent.event(id: cursor.epoch == nil ? nil : cursor.text, data: document)
    }
}

extension Call {
    /// A browser that reconnects repeats the query, so the header takes precedence.
    fileprivate func streamCursor() throws(Problem) -> StreamCursor {
        guard let queried = StreamCursor(query["from"] ?? "0") else {
            throw .badRequest("from", StreamCursor.expectation)
        }
        guard let text = header(.lastEventID) else { return queried }
        guard let cursor = StreamCursor(text), cursor.epoch != nil else {
            throw .badRequest("Last-Event-ID", "must be the cursor of a stream's page")
        }
        return cursor
    }
}

extension Schemas {
    static let streamPages: [NamedSchema] = [
        (
            "StreamPage",
            record(
                [
                    "type": word(["stream"]), "task_id": string, "items": list(of: reference("StreamItem")),
                    "cursor": string,
                ],
                optional: [
                    "reset": word(StreamPage.Reset.allCases.map(\.rawValue)),
                    "status": word(["completed", "failed", "cancelled"]),
                ])
        ),
        (
            "StreamItem",
            record(
                ["offset": integer, "step": string, "part": integer], optional: ["value": anything, "discard": boolean])
        ),
    ]
}
