import Testing

@testable import Providers

@Suite("Which failures count against their providers")
struct BlameTests {
    private let down = ProviderFailure.retryable(.serverError(status: 500), "down")
    private let lost = ProviderFailure.retryable(.connectionLost, "lost")

    /// A call to each of these.
    private func passes(_ names: String...) throws -> [ProviderGate.Pass] {
        try names.map { name in
            var gate = ProviderGate(
                try provider(.openAIChat) { $0.id = name }, policy: BreakerPolicy(), run: NodeRun(node: 1, boot: 1),
                at: .now)
            guard case .admitted(let pass) = gate.admit(.unary, tokens: 1, at: .now) else { throw Refused() }
            return pass
        }
    }

    private struct Refused: Error {}

    @Test("what several do alike says nothing about any of them, until one answers")
    func alike() throws {
        let passes = try passes("a", "b", "c")
        var blame = Blame()
        blame.add(passes[0], down)
        blame.add(passes[1], down)
        blame.add(passes[2], lost)
        #expect(blame.judge(isAnswered: false) == [passes[2]])
        #expect(blame.judge(isAnswered: false).isEmpty, "each once")
        #expect(blame.judge(isAnswered: true) == [passes[0], passes[1]])
    }

    @Test("one request that fails again and again counts once for each provider")
    func again() throws {
        let passes = try passes("a", "a")
        var blame = Blame()
        blame.add(passes[0], down)
        #expect(blame.judge(isAnswered: false) == [passes[0]])
        blame.add(passes[1], lost)
        #expect(blame.judge(isAnswered: true).isEmpty)
    }
}
