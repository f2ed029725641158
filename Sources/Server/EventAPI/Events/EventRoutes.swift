package import APICore
package import APISupport
package import Access
import HTTPTypes
import JSON
package import NIOCore
import NIOPosix
import Orchestration
package import Storage
import Synchronization

/// A task's events as a list or a stream, and all events over WebSockets.
package final class EventRoutes: StreamingRouteGroup, RequestHandler {
    package let context: APIContext
    let tasks: TaskReader
    /// Nil: the node has no PostgreSQL.
    let history: StoredHistory?
    let sockets: SocketGate
    let streams: StreamReader
    /// Clients of event streams, while nothing happens.
    let streamWaits = Waits()
    private let hub: Hub
    private let accessChecks = Mutex<RepeatedTask?>(nil)
    private let streamObserver = Mutex<ObserverToken?>(nil)

    package init(
        _ context: APIContext, tasks: TaskReader, history: StoredHistory?, accounts: AccessControl,
        progress: ProgressBoard
    ) {
        let limits = context.configuration.limits
        let metrics = EventMetrics(registry: context.registry, refusals: context.metrics.refusals)
        self.context = context
        self.tasks = tasks
        self.history = history
        streams = StreamReader(context, tasks: tasks, store: history?.journal)
        sockets = SocketGate(
            access: context.access, accounts: accounts, trail: context.trail, policy: context.policy,
            origins: context.origins, cluster: context.cluster, condition: context.condition, metrics: metrics,
            limits: limits)
        hub = Hub(
            context.cluster, progress: progress, streams: streams, metrics: metrics, limits: limits,
            clock: context.clock,
            group: context.eventLoops, logger: context.logger)
    }

    package func upgradeHandler() -> any RemovableChannelHandler {
        WebSocketUpgrade(gate: sockets, hub: hub, proxies: context.configuration.proxies, limits: limits)
    }

    package func start() {
        hub.start()
        let observer = cluster.observe { [signals = streams.signals] in signals.notify($0) }
        streamObserver.withLock { $0 = observer }
        let interval = TimeAmount.milliseconds(limits.accessCheckMilliseconds)
        let checks = context.eventLoops.next().scheduleRepeatedTask(initialDelay: interval, delay: interval) {
            [streamWaits, signals = streams.signals] _ in
            streamWaits.check()
            signals.wakeAll()
        }
        accessChecks.withLock { $0 = checks }
    }

    package func drain() async {
        streamWaits.close()
        streams.signals.close()
        await hub.drain()
    }

    package func stop(freesThreads: Bool) {
        hub.stop(freesThread: freesThreads)
        streams.signals.close()
        if let observer = streamObserver.withLock({ $0.take() }) { cluster.remove(observer) }
        accessChecks.withLock { $0?.cancel() }
    }

    package var routes: [Route] { [taskEvents, taskStream] + socketRoutes }
    package var schemas: [NamedSchema] { Schemas.events + Schemas.streamPages }
    package var parameters: [ParameterDescription] {
        [.init("Last-Event-ID", "Offset of the last event that the client received.", Schemas.position)]
    }

    private var socketRoutes: [Route] {
        SocketGate.paths.map { path in
            Route(
                method: .get, path: path, access: .needsOne(of: Permission.forEvents),
                operation: path == "/ws" ? "socket" : "socket_v1", auditAction: "socket.open",
                summary: "Subscribe to events over a WebSocket, and resume by offset on any node.",
                query: [
                    .init(
                        "ticket", "Ticket from POST /api/v1/auth/ws-ticket, for clients that cannot set headers.",
                        Schemas.string)
                ],
                responses: [
                    .init(101, "The WebSocket is open."),
                    .init(426, "The request is not a WebSocket handshake.", schema: "Problem"),
                ],
                handler: explainSocket)
        }
    }

    /// `GET /api/v1/ws` without an upgrade, or with one that was refused.
    func explainSocket(_ call: Call) async throws(Problem) -> Answer {
        throw sockets.refusal(call.head, from: call.origin)
    }

    private var taskEvents: Route {
        Route(
            method: .get, path: "/api/v1/tasks/{task_id}/events", access: .needs(.readTasks), operation: "list_events",
            summary: "List a task's events. With Accept: text/event-stream, stream them until the task finishes.",
            query: [
                .init("after", "Offset of the last event that the client received.", Schemas.position),
                .init("cursor", "The next_cursor of the previous page. Alternative to after.", Schemas.position),
                .init("limit", "Maximum number of events per page.", PageRequest.limitSchema), .consistency,
            ], headers: ["Last-Event-ID", "X-Amas-Index"],
            responses: [
                .init(200, "One page of events, or the event stream.", schema: "EventList", streams: true),
                .init(204, "The task has finished and the client has all its events."),
            ], handler: listEvents)
    }
}

extension Schemas {
    static let events: [NamedSchema] = [
        ("Event", event),
        (
            "EventList",
            object(
                [
                    "events": list(of: reference("Event")), "total": integer, "next_cursor": nullable(string),
                    "partial": [
                        "type": "boolean",
                        "description": "Some events are missing because PostgreSQL is unavailable.",
                    ],
                ], required: ["events", "total", "next_cursor", "partial"])
        ),
    ]

    /// As WebSocket clients get it.
    private static let event = object(
        [
            "type": ["const": "event"], "event": string, "channel": string, "offset": string, "epoch": string,
            "task_id": nullable(string), "occurred_at": time, "data": ["type": "object"],
            "traceparent": nullable(string),
        ], required: ["type", "event", "channel", "offset", "epoch", "occurred_at", "data"])
}
