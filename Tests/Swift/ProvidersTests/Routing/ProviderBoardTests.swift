import Egress
import Testing

@testable import Providers

/// The boards of three nodes, which hear each other after a moment.
private struct Boards {
    var boards: [ProviderBoard]
    var now = ContinuousClock.now

    init(_ providers: [ProviderConfiguration], nodes: Int = 3) {
        let start = now
        boards = (1...nodes).map {
            ProviderBoard(providers, policy: BreakerPolicy(), run: NodeRun(node: UInt64($0), boot: 1), at: start)
        }
        for node in boards.indices { boards[node].follow([:], nodes: (1...nodes).map { UInt64($0) }) }
    }

    mutating func exchange(turn: Int = 0) {
        for sender in boards.indices {
            let report = boards[sender].report(turn: turn, at: now)
            for receiver in boards.indices where receiver != sender {
                boards[receiver].receive(report, from: UInt64(sender + 1), at: now)
            }
        }
    }

    /// Every node knows what it may do.
    mutating func agree(turn: Int = 0) {
        exchange(turn: turn)
        now += .seconds(2)
        exchange(turn: turn)
    }

    mutating func admit(_ node: Int) -> ProviderGate.Pass? {
        guard case .admitted(let pass) = boards[node].admit(0, .unary, tokens: 10, at: now) else { return nil }
        return pass
    }

    mutating func refusal(_ node: Int) -> Unavailability? {
        guard case .refused(let reason, _) = boards[node].admit(0, .unary, tokens: 10, at: now) else { return nil }
        return reason
    }

    mutating func refusals() -> [Unavailability?] { boards.indices.map { refusal($0) } }

    /// How many calls a node may begin now.
    mutating func room(_ node: Int) -> Int { (0..<99).count { _ in admit(node) != nil } }

    mutating func end(_ node: Int, _ pass: ProviderGate.Pass, _ ending: ProviderGate.Ending) {
        _ = boards[node].ended(pass, ending, usage: nil, cost: .zero, at: now)
        if case .failed(let failure) = ending, failure.isFaultOfProvider { _ = boards[node].blame(pass, at: now) }
    }
}

@Suite("What nodes know of a provider together")
struct ProviderBoardTests {
    private let hangs = ProviderFailure.retryable(.timeout(.firstByte), "no answer in time")

    @Test("a provider that begins to hang gets two calls at once from each node, and none after the fifth failure")
    func hang() throws {
        var boards = Boards([try provider(.openAIChat)])
        for _ in 0..<30 {
            let admitted = boards.admit(0)
            let pass = try #require(admitted)
            boards.now += .milliseconds(20)
            boards.end(0, pass, .succeeded)
        }
        // It answers nobody from now on. Each node wants to call it again and again.
        var waiting: [(node: Int, pass: ProviderGate.Pass)] = []
        var calls = 0
        var trips: [BreakerTrip] = []
        for _ in 0..<2_000 where trips.isEmpty {
            boards.now += .milliseconds(10)
            for node in boards.boards.indices {
                if let pass = boards.admit(node) {
                    waiting.append((node, pass))
                    calls += 1
                }
            }
            for (node, pass) in waiting where boards.now - pass.start >= .seconds(2) {
                boards.end(node, pass, .failed(hangs))
            }
            waiting.removeAll { boards.now - $0.pass.start >= .seconds(2) }
            boards.exchange()
            trips = boards.boards[0].trips(at: boards.now)
        }
        #expect(trips.first?.cause == .failuresInRow(max(5, boards.boards[0].gates[0].breaker.failuresInRow)))
        #expect(boards.refusals() == [.breakerOpen, .breakerOpen, .breakerOpen])
        // What began within the tenth of a second in which nobody could know, and two from each node after that.
        #expect(calls <= 3 * (11 + 2), "\(calls) calls")
    }

    @Test("the log closes a circuit: what was counted before is forgotten on every node")
    func reopened() throws {
        var boards = Boards([try provider(.openAIChat)])
        for node in 0..<3 {
            for _ in 0..<2 {
                guard let pass = boards.admit(node) else { continue }
                boards.end(node, pass, .failed(hangs))
            }
            boards.exchange()
        }
        #expect(boards.boards.allSatisfy { !$0.trips(at: boards.now).isEmpty })
        let id = ProviderID("p")
        for node in 0..<3 {
            boards.boards[node].follow([id: ProviderStanding(breaker: .open, epoch: 5)], nodes: [1, 2, 3])
        }
        #expect(boards.refusals() == [.breakerOpen, .breakerOpen, .breakerOpen])
        for node in 0..<3 {
            boards.boards[node].follow([id: ProviderStanding(breaker: .halfOpen, epoch: 6)], nodes: [1, 2, 3])
        }
        #expect(boards.refusals() == [.breakerHalfOpen, .breakerHalfOpen, .breakerHalfOpen])
        for node in 0..<3 { boards.boards[node].follow([id: ProviderStanding(epoch: 7)], nodes: [1, 2, 3]) }
        boards.exchange()
        #expect(boards.boards.allSatisfy { $0.trips(at: boards.now).isEmpty })
        let again = boards.admit(0)
        #expect(again != nil)
    }

    @Test("a limit on calls at once holds for all nodes together, and goes to those that want them")
    func concurrency() throws {
        var boards = Boards([
            try provider(.openAIChat) {
                $0.concurrentRequests = 6
            }
        ])
        boards.agree()
        let rooms = (0..<3).map { boards.room($0) }
        #expect(rooms == [2, 2, 2])
        #expect(boards.refusals() == [.concurrency, .concurrency, .concurrency])

        var one = Boards([try provider(.openAIChat) { $0.concurrentRequests = 6 }])
        one.agree()
        let first = one.room(2)
        one.agree()
        let more = one.room(2)
        #expect(first == 2 && more == 4, "nobody else wants any")
    }

    @Test("a place passes to another node when the call in it has ended, not before")
    func concurrencyOfLongCalls() throws {
        var boards = Boards([try provider(.openAIChat) { $0.concurrentRequests = 1 }])
        boards.agree()
        let holder = try #require((0..<3).first { boards.room($0) == 1 })
        for _ in 0..<6 {
            boards.exchange()
            for node in 0..<3 where node != holder { #expect(boards.room(node) == 0) }
        }
    }

    @Test("whose turn it becomes waits until the one before has told what it has under way")
    func concurrencyOfTurns() throws {
        var boards = Boards([try provider(.openAIChat) { $0.concurrentRequests = 1 }])
        boards.agree()
        #expect(boards.refusals().dropFirst() == [.concurrency, .concurrency])
        // That was the first node's call; nobody has heard of it.
        _ = boards.boards[1].report(turn: 1, at: boards.now)
        #expect(boards.refusal(1) == .concurrency)
        boards.agree(turn: 1)
        #expect(boards.refusal(1) == .concurrency, "it is still under way")
    }

    @Test("what a node has told is forgotten when it has left")
    func departure() throws {
        var boards = Boards([try provider(.openAIChat)])
        for node in 1...2 {
            let admitted = boards.admit(node)
            let pass = try #require(admitted)
            boards.end(node, pass, .succeeded)
        }
        boards.exchange()
        #expect(boards.boards[0].figures(of: 0).completed == 2)
        boards.boards[0].follow([:], nodes: [1, 3])
        let report = boards.boards[2].report(turn: 0, at: boards.now)
        boards.boards[0].receive(report, from: 3, at: boards.now)
        #expect(boards.boards[0].figures(of: 0).completed == 1)
    }

    @Test("a key that is limited or refused is left out, and the others take turns")
    func keys() throws {
        var board = Boards([try Self.providerWithThreeKeys], nodes: 1)
        let keys = (0..<3).compactMap { _ in board.admit(0)?.key }
        #expect(Set(keys).count == 3)
        let admitted = board.admit(0)
        let pass = try #require(admitted)
        board.end(0, pass, .failed(.limited(.rate, retryAfter: .seconds(30), "slow down")))
        let others = (0..<6).map { _ in board.admit(0)?.key }
        #expect(!others.contains(pass.key))
        let refused = Dictionary(
            uniqueKeysWithValues: keys.map { ($0.fingerprint, ProviderStanding.Key(isDisabled: true)) })
        board.boards[0].follow([ProviderID("p"): ProviderStanding(keys: refused)], nodes: [1, 2, 3])
        #expect(board.refusals() == [.noKey])
    }

    @Test("a disabled key is probed with a doubling delay, unless its provider is disabled", arguments: [false, true])
    func keyProbes(isProviderDisabled: Bool) throws {
        let start = ContinuousClock.now
        var gate = ProviderGate(
            try provider(.openAIChat), policy: BreakerPolicy(), run: NodeRun(node: 1, boot: 1), at: start)
        gate.follow(ProviderStanding(isDisabled: isProviderDisabled, keys: [0: .init(isDisabled: true)]))
        let minutes = (0...40).filter { !gate.takeKeysToProbe(at: start + .seconds(60 * $0)).isEmpty }
        #expect(minutes == (isProviderDisabled ? [] : [1, 3, 7, 15, 25, 35]))
    }

    private static var providerWithThreeKeys: ProviderConfiguration {
        get throws {
            var settings = ProviderSettings(
                id: "p", tier: 1, dialect: "openai", baseURL: "https://api.test/v1", model: "m")
            settings.apiKeyEnv = ["A", "B", "C"]
            return try ProviderSettings.validated([settings]) { Secret("sk-\($0)") }[0]
        }
    }

    @Test("a provider that does not know its embedding model is still asked to chat")
    func unknownModel() throws {
        var board = Boards([try provider(.openAIChat)], nodes: 1).boards[0]
        let now = ContinuousClock.now
        func isAdmitted(_ kind: ProviderGate.CallKind) -> ProviderGate.Pass? {
            guard case .admitted(let pass) = board.admit(0, kind, tokens: 1, at: now) else { return nil }
            return pass
        }
        let pass = try #require(isAdmitted(.embeddings))
        _ = board.ended(pass, .failed(.unknownModel("what?")), usage: nil, cost: .zero, at: now)
        #expect(isAdmitted(.embeddings) == nil)
        #expect(isAdmitted(.unary) != nil && isAdmitted(.stream) != nil)
    }

    @Test("a provider that nobody has measured may take its time for as many as ask")
    func slowStranger() throws {
        var board = Boards([try provider(.openAIChat)], nodes: 1)
        for _ in 0..<20 {
            let refusal = board.refusal(0)
            #expect(refusal == nil)
            board.now += .seconds(1)
        }
    }

    @Test(
        "a call that its client gives up speaks against a provider that had all the time, and has answered nobody since"
    )
    func timeUp() throws {
        var board = Boards([try provider(.openAIChat)], nodes: 1)
        func hangs(_ pass: ProviderGate.Pass) -> Bool { board.boards[0].hangs(pass, at: board.now) }
        let first = board.admit(0)
        let slow = try #require(first)
        board.now += .seconds(30)
        #expect(!hangs(slow))
        let second = board.admit(0)
        let quick = try #require(second)
        board.now += .seconds(20)
        #expect(hangs(slow) && !hangs(quick))
        board.end(0, quick, .succeeded)
        #expect(!hangs(slow))
    }
}
