import Access
import ClusterState
import NIOCore
import Raft
import Testing

@testable import APISupport
@testable import EventAPI
@testable import APICore

@Suite("Parts of the WebSocket")
struct SocketPartTests {
    private func buffer(_ count: Int) -> ByteBuffer { ByteBuffer(repeating: 0x61, count: count) }

    @Test("durable messages keep their order, ephemeral ones are coalesced and come after")
    func order() {
        var queue = OutgoingQueue(limitBytes: 100)
        #expect(queue.append(buffer(1), coalescingKey: "a") == .queued)
        #expect(queue.append(buffer(2), coalescingKey: nil) == .queued)
        #expect(queue.append(buffer(3), coalescingKey: "b") == .queued)
        #expect(queue.append(buffer(4), coalescingKey: "a") == .queued)
        #expect(queue.append(buffer(5), coalescingKey: nil) == .queued)
        #expect(queue.bytes == 14)
        var sizes: [Int] = []
        while let next = queue.next() { sizes.append(next.readableBytes) }
        #expect(sizes == [2, 5, 4, 3] && queue.isEmpty && queue.bytes == 0)
    }

    @Test("at the limit ephemeral messages go first; then there is no room")
    func room() {
        var queue = OutgoingQueue(limitBytes: 100)
        #expect(queue.append(buffer(51), coalescingKey: "a") == .dropped)
        #expect(queue.append(buffer(50), coalescingKey: "a") == .queued)
        #expect(queue.append(buffer(60), coalescingKey: nil) == .queued)
        #expect(queue.bytes == 60)
        #expect(queue.append(buffer(40), coalescingKey: nil) == .queued)
        #expect(queue.append(buffer(1), coalescingKey: nil) == .full)
        #expect(queue.bytes == 100)
    }

    @Test("a message costs allowance, which returns with time")
    func allowance() {
        var limits = APILimits()
        limits.socketMessageBurst = 2
        limits.socketMessagesPerSecond = 10
        var session = WebSocketSession(limits: limits, permissions: [], now: 0)
        let ping = Array(#"{"type":"ping"}"#.utf8)
        let pong = [WebSocketSession.Action.send(Array(#"{"type":"pong"}"#.utf8))]
        #expect(session.received(ping, now: 0) == pong)
        #expect(session.received(ping, now: 0) == pong)
        #expect(session.received(ping, now: 100) == pong)
        #expect(session.received(ping, now: 199) == [.close(code: 1008, reason: "too many messages")])
    }

    @Test("a silent client is closed after as many heartbeats as it may miss; any sign of life counts")
    func silence() {
        var session = WebSocketSession(limits: APILimits(), permissions: [], now: 0)
        for _ in 0..<2 { #expect(session.heartbeat(time: "now").last == .ping) }
        session.heard()
        for _ in 0..<2 { #expect(session.heartbeat(time: "now").last == .ping) }
        #expect(session.heartbeat(time: "now") == [.close(code: 4408, reason: "ping timeout")])
    }

    @Test("a client that subscribes to nothing is closed after a while, however lively it is")
    func idleness() {
        var limits = APILimits()
        limits.idleHeartbeats = 3
        var session = WebSocketSession(limits: limits, permissions: [.readTasks], now: 0)
        func beat() -> WebSocketSession.Action? {
            session.heard()
            return session.heartbeat(time: "now").last
        }
        for _ in 0..<3 { #expect(beat() == .ping) }
        _ = session.received(Array(#"{"type":"subscribe","channel":"tasks"}"#.utf8), now: 0)
        for _ in 0..<10 { #expect(beat() == .ping) }
        _ = session.received(Array(#"{"type":"unsubscribe","channel":"tasks"}"#.utf8), now: 0)
        for _ in 0..<3 { #expect(beat() == .ping) }
        #expect(beat() == .close(code: 4408, reason: "no subscriptions"))
    }

    @Test("a node, a caller and a moment have so many clients and not one more; who leaves makes room")
    func places() {
        var limits = APILimits()
        (limits.sockets, limits.socketsPerUser, limits.socketBurst, limits.socketsPerSecond) = (4, 2, 6, 10)
        var clients = EventClients(limits: limits, now: 0)
        for _ in 0..<2 { #expect(clients.enter("ann") == nil) }
        #expect(clients.enter("ann") == .callerFull && clients.count == 2)
        for caller in [nil, "bob"] { #expect(clients.enter(caller) == nil) }
        #expect(clients.enter(nil) == .nodeFull && clients.arrive(at: 0) == .nodeFull)
        clients.leave("ann")
        #expect(clients.enter("ann") == nil)
        clients.leave("bob")
        #expect(clients.enter("ann") == .callerFull)
        for _ in 0..<5 { #expect(clients.arrive(at: 0) == nil) }
        #expect(clients.arrive(at: 99) == .tooFast)
        #expect(clients.arrive(at: 100) == nil)
        #expect(clients.arrive(at: 100) == .tooFast)
    }

    @Test("one creator's tokens leave places to those of another, and both leave places to users")
    func tokenShares() {
        var limits = APILimits()
        limits.sockets = 200
        var clients = EventClients(limits: limits, now: 0)
        var totals: [Int] = []
        for creator in ["ann", "bob"] {
            while clients.enter("token of \(creator)", token: (creator, 200)) == nil {}
            totals.append(clients.count)
        }
        #expect(totals == [180, 185])
        clients.leave("token of bob", tokenCreator: "bob")
        #expect(clients.enter("token of ann", token: ("ann", 200)) == .nodeFull)
        #expect(clients.enter("token of bob", token: ("bob", 200)) == nil)
        #expect(clients.enter("ann") == nil)
    }

    @Test("a user's tokens and keys together leave places to another user")
    func userShares() {
        var limits = APILimits()
        limits.sockets = 200
        var clients = EventClients(limits: limits, now: 0)
        while clients.enter("token", token: ("ann", 200)) == nil {}
        while clients.enter("key \(clients.count)", user: "ann") == nil {}
        #expect(clients.count == 190 && clients.enter("bob", user: "bob") == nil)
    }

    @Test("listening clients and requests cannot use up the connections")
    func connections() {
        let limits = APILimits()
        #expect(limits.sockets + 2 * limits.requestsInFlight < limits.connections - limits.connections / 40)
    }

    @Test("a subscription carries its resume point")
    func resumePoint() {
        var session = WebSocketSession(limits: APILimits(), permissions: [.readTasks], now: 0)
        let text = #"{"type":"subscribe","id":"1","channel":"task:x","since":{"epoch":"c.0","offset":"7.2"}}"#
        let point = ResumePoint(epoch: "c.0", offset: EventOffset(index: LogIndex(7), ordinal: 2))
        let expected = WebSocketSession.Action.subscribe(.task("x"), since: point, filter: nil, id: "1")
        #expect(session.received(Array(text.utf8), now: 0) == [expected])
        #expect(session.channels == [.task("x")])
    }

    @Test("only the events of one's tenant are shown")
    func tenants() {
        var record = EventRecord()
        record.kindCode = .taskCreated
        record.tenant = "other"
        record.taskID = "x"
        #expect(EventChannel.channels(of: record) == [.tasks, .task("x")])
    }

    @Test("the progress board keeps the newest of a bounded number of tasks")
    func board() throws {
        let board = ProgressBoard(limit: 20)
        let keys = try (0..<30).map { try #require(TaskKey(tenant: "t", id: "task_\($0)")) }
        for (number, key) in keys.enumerated() { board.put(.init(percent: number, step: nil), key) }
        board.put(.init(percent: 99, step: "x", attempt: 2), keys[29])
        #expect(board.latest(keys[0], attempt: 1) == nil && board.latest(keys[29], attempt: 2)?.percent == 99)
        #expect(board.latest(keys[29], attempt: 3) == nil, "that was another attempt")
        #expect(keys.count { board.latest($0, attempt: 2) != nil } <= 20)
    }
}
