import APICore
import APISupport
import ClusterState
import NIOCore
import Orchestration
import Synchronization
import Telemetry

/// The subscriptions of the sockets on one event loop. Everything but the counters is touched on that loop only.
final class HubShard: Sendable {
    /// Events that the hub has read together: all there are behind `from`, up to `to`.
    struct Pass: Sendable {
        var from: EventOffset
        var to: EventOffset
        var messages: [EventMessage]
    }

    private enum Order: Sendable {
        case pass(Pass)
        case reset(EventOffset)
    }

    let loop: any EventLoop
    /// What the hub has handed over since the loop last looked, in order.
    private let orders = Mutex<[Order]>([])
    private let limits: APILimits
    private let ahead = Atomic<Int>(0)
    private let box: NIOLoopBoundBox<Contents>
    private var contents: Contents { box.value }

    /// A class, so that it is changed in place: the box that only opens on the loop would copy a value.
    private final class Contents {
        var sockets: [ObjectIdentifier: SocketHandler] = [:]
        var subscribers: [EventChannel: [ObjectIdentifier: SocketHandler]] = [:]
        /// Passes have been taken up to here.
        var position = EventOffset.zero
        var timers: [RepeatedTask] = []
        var whenEmpty: EventLoopPromise<Void>?
    }

    init(loop: any EventLoop, limits: APILimits) {
        self.loop = loop
        self.limits = limits
        box = NIOLoopBoundBox.makeBoxSendingValue(Contents(), eventLoop: loop)
    }

    /// Passes handed over and not yet taken.
    var passesAhead: Int { ahead.load(ordering: .relaxed) }

    // MARK: Sockets, on the loop

    func add(_ socket: SocketHandler) {
        contents.sockets[ObjectIdentifier(socket)] = socket
        if contents.timers.isEmpty { startTimers(socket.hub) }
    }

    /// They run until there is no socket, so that they do not wake an idle node.
    private func startTimers(_ hub: Hub) {
        let heartbeats = loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) {
            [weak self, weak hub] task in
            guard let self, let hub else { return task.cancel() }
            guard !contents.sockets.isEmpty else { return stopTimers() }
            let time = hub.clock().rfc3339
            for socket in contents.sockets.values { socket.heartbeatIfDue(time: time) }
        }
        let pause = TimeAmount.milliseconds(limits.accessCheckMilliseconds)
        let accessChecks = loop.scheduleRepeatedTask(initialDelay: pause, delay: pause) { [weak self, weak hub] task in
            guard let self, let hub else { return task.cancel() }
            let now = hub.clock()
            for socket in contents.sockets.values { socket.checkAccess(at: now) }
        }
        contents.timers = [heartbeats, accessChecks]
    }

    private func stopTimers() {
        for timer in contents.timers { timer.cancel() }
        contents.timers = []
    }

    func remove(_ socket: SocketHandler, channels: some Sequence<EventChannel>) {
        let id = ObjectIdentifier(socket)
        guard contents.sockets.removeValue(forKey: id) != nil else { return }
        for channel in channels { unsubscribe(socket, channel) }
        guard contents.sockets.isEmpty else { return }
        contents.whenEmpty?.succeed()
        contents.whenEmpty = nil
    }

    func subscribe(_ socket: SocketHandler, _ channel: EventChannel) {
        contents.subscribers[channel, default: [:]][ObjectIdentifier(socket)] = socket
    }

    func unsubscribe(_ socket: SocketHandler, _ channel: EventChannel) {
        contents.subscribers[channel]?[ObjectIdentifier(socket)] = nil
        if contents.subscribers[channel]?.isEmpty == true { contents.subscribers[channel] = nil }
    }

    // MARK: From the hub, on its thread

    func receive(_ pass: Pass, hub: Hub) {
        ahead.wrappingAdd(1, ordering: .relaxed)
        post(.pass(pass), hub)
    }

    func receiveEphemeral(_ message: EventMessage, hub: Hub) {
        // Nobody misses a tick that is left out while the loop is busy.
        guard passesAhead < limits.passesAhead else { return }
        loop.execute { self.send([message]) }
    }

    func reset(_ state: ClusterState, hub: Hub) { post(.reset(EventOffset.end(of: state.index)), hub) }

    private func post(_ order: Order, _ hub: Hub) {
        let isFirst = orders.withLock { orders in
            orders.append(order)
            return orders.count == 1
        }
        if isFirst { loop.execute { self.takeOrders(hub) } }
    }

    // MARK: On the loop

    /// Passes that have piled up go out together, with one write for each socket.
    private func takeOrders(_ hub: Hub) {
        var (messages, passes): ([EventMessage], Int) = ([], 0)
        for order in orders.withLock({ exchange(&$0, with: []) }) {
            switch order {
            case .pass(let pass):
                if pass.from > contents.position {
                    send(exchange(&messages, with: []))
                    // The hub went ahead while there were no sockets. Those that came since look for themselves.
                    for socket in contents.sockets.values { socket.catchUp(from: contents.position, to: pass.from) }
                }
                contents.position = pass.to
                messages += pass.messages
                passes += 1
            case .reset(let position):
                send(exchange(&messages, with: []))
                contents.position = position
                for socket in contents.sockets.values { socket.reset(reason: "snapshot_installed") }
            }
        }
        send(messages)
        if ahead.wrappingSubtract(passes, ordering: .relaxed).oldValue >= limits.passesAhead { hub.wake() }
    }

    /// Finishes one socket before it begins the next: with thousands, the cost is in reaching each one's memory.
    private func send(_ messages: [EventMessage]) {
        var deliveries: [(message: EventMessage, channel: EventChannel, frame: ServerFrame)] = []
        var places: [EventChannel: [Int]] = [:]
        for message in messages {
            for channel in message.channels where contents.subscribers[channel] != nil {
                places[channel, default: []].append(deliveries.count)
                deliveries.append((message, channel, ServerFrame(text: message.text(for: channel))))
            }
        }
        var served: Set<ObjectIdentifier> = []
        for (channel, ofChannel) in places {
            for (id, socket) in contents.subscribers[channel] ?? [:] {
                var own: [Int] = ofChannel
                if places.count > 1, socket.subscriptions.count > 1 {
                    guard served.insert(id).inserted else { continue }
                    own = socket.subscriptions.keys.flatMap { places[$0] ?? [] }.sorted()
                }
                for place in own {
                    socket.deliver(deliveries[place].message, on: deliveries[place].channel, deliveries[place].frame)
                }
                socket.flush()
            }
        }
    }

    // MARK: Draining

    func drain() async {
        let promise = loop.makePromise(of: Void.self)
        loop.execute {
            guard !self.contents.sockets.isEmpty else { return promise.succeed() }
            self.contents.whenEmpty = promise
            for socket in self.contents.sockets.values { socket.drain() }
        }
        try? await promise.futureResult.get()
    }
}
