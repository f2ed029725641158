import Testing

@testable import amas_drill

@Suite("Gates")
struct GateTests {
    /// The gates that a change trips, in a run where one task was executed and another one cancelled.
    private func tripped(by change: (inout Evidence) -> Void) -> [Gate] {
        var evidence = Evidence(
            operations: [
                operation(.submit, 0...1, index: 1), operation(.create, key: 2, 1...2, index: 2),
                operation(.cancel, key: 2, 3...4, index: 3),
            ],
            stored: [
                StoredTask(taskId: "t1", title: "1", status: "completed", endings: 1, results: 1, headStartSeconds: 0),
                StoredTask(taskId: "t2", title: "2", status: "cancelled", endings: 1, results: 0, headStartSeconds: 0),
            ], hashes: ["node1": "a", "node2": "a"], events: SeenEvents(creations: ["t1": 1, "t2": 1]))
        change(&evidence)
        return Gate.allCases.filter { !$0.violations(in: evidence).isEmpty }
    }

    @Test("a write without an answer may or may not have happened")
    func unknownOutcomes() {
        #expect(tripped { $0.operations.append(operation(.submit, key: 3, 5...6, status: nil)) } == [])
        #expect(tripped { $0.operations[0] = operation(.submit, 0...1, status: 503) } == [])
    }

    @Test("an acknowledged write that is gone is lost")
    func losses() {
        #expect(tripped { $0.stored?.removeFirst() } == [.lostAcknowledgements])
        #expect(tripped { $0.stored?[1].status = "pending" } == [.lostAcknowledgements])
        let notFound = operation(.read, 5...6, status: 404)
        #expect(tripped { $0.operations.append(notFound) } == [.lostAcknowledgements, .nonLinearizableKeys])
    }

    @Test("two tasks for a key, two results and two ends are duplicates")
    func duplicates() {
        #expect(tripped { $0.stored?[1].title = "1" } == [.duplicateEffects])
        #expect(tripped { $0.operations.append(operation(.create, key: 2, 5...6, task: "t1")) } == [.duplicateEffects])
        #expect(tripped { $0.stored?[0].results = 2 } == [.duplicateEffects])
        #expect(tripped { $0.stored?[0].endings = 2 } == [.duplicateEffects])
    }

    @Test("a waiting agent must end with each of its messages, once and in order")
    func chats() {
        func gates(_ received: [Int]?) -> [Gate] {
            tripped { $0.chats = [WaitingAgents.Chat(taskID: "t3", sent: 2, received: received)] }
        }
        #expect(gates([1, 2]) == [])
        #expect(gates([1, 1, 2]) == [.duplicateEffects])
        for received in [nil, [1], [2, 1]] { #expect(gates(received) == [.lostAcknowledgements]) }
    }

    @Test("a result that is older than its attempt was not fenced")
    func fencing() {
        #expect(tripped { $0.stored?[0].headStartSeconds = 1 } == [.unfencedResults])
    }

    @Test("a read may be behind a write that is under way, but not behind one that was answered")
    func reads() {
        #expect(tripped { $0.operations.append(operation(.read, key: 2, 3.5...5, saw: "pending", index: 2)) } == [])
        #expect(
            tripped { $0.operations.append(operation(.read, key: 2, 5...6, saw: "pending")) } == [.nonLinearizableKeys])
        #expect(tripped { $0.operations.append(operation(.read, 5...6, saw: "completed", index: 2)) } == [.staleReads])
    }

    @Test("events come once each, unless a gap is announced")
    func events() {
        #expect(tripped { $0.events?.creations["t1"] = nil } == [.eventErrors])
        #expect(tripped { $0.events?.creations["t1"] = 2 } == [.eventErrors])
        #expect(tripped { $0.events = SeenEvents(lastReset: 1_000) } == [])
        #expect(tripped { $0.events = SeenEvents(lastReset: 0) } == [.eventErrors])
    }

    @Test("hashes, logs and the journal are heard")
    func nodes() {
        #expect(tripped { $0.hashes["node3"] = "b" } == [.hashMismatches])
        #expect(tripped { $0.logLines = ["state hash mismatch with another member"] } == [.hashMismatches])
        #expect(tripped { $0.logLines = ["*** Program crashed: Illegal instruction"] } == [.crashes])
        #expect(
            tripped { $0.journal = [.init(at: 1, event: .violation, text: "", gate: .breakerResets)] } == [
                .breakerResets
            ])
    }
}
