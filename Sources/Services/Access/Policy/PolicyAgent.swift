public import Egress
import FoundationEssentials
public import Logging
import Synchronization

/// Open Policy Agent, which can forbid what the roles allow. One on each node.
///
/// It fails closed: whoever cannot be judged is not let in. While it does not answer it is asked once a second, not by
/// every request.
public final class PolicyAgent: Sendable {
    /// Nobody knows whether it is allowed.
    public struct Unavailable: Error, Sendable {}

    private static let attempts = 2
    /// How long a decision holds.
    private static let decisionLifetime = Duration.seconds(5)
    private static let keptDecisions = 50_000
    /// The others wait before they are asked, because the time for an answer runs from then.
    private static let questionsAtOnce = 64
    private static let waitingQuestions = 20_000
    /// Questions without an answer, one after the other, after which it is left alone.
    private static let failuresBeforePause = 3
    private static let pause = Duration.seconds(1)
    private static let answerBytes = 64 << 10

    private struct Decision {
        var isAllowed: Bool
        var endsAt: ContinuousClock.Instant
    }

    private struct State {
        /// By the identity of the question.
        var decisions: [[UInt8]: Decision] = [:]
        var failures = 0
        var pausedUntil: ContinuousClock.Instant?
    }

    private struct Input: Encodable {
        var input: PolicyQuestion
    }

    private let settings: PolicySettings
    private let client: EgressClient
    private let logger: Logger
    private let state = Mutex(State())
    private let turns = AsyncSemaphore(
        value: PolicyAgent.questionsAtOnce, waitingLimit: PolicyAgent.waitingQuestions)

    /// - Parameter client: its policy must know the endpoint of the settings' `url`.
    public init(_ settings: PolicySettings, client: EgressClient, logger: Logger) {
        self.settings = settings
        self.client = client
        self.logger = logger
    }

    public func allows(_ question: PolicyQuestion) async throws(Unavailable) -> Bool {
        let identity = question.identity
        if let isAllowed = known(identity) { return isAllowed }
        guard await turns.wait() else { throw Unavailable() }
        defer { turns.signal() }
        // Somebody else may have asked the same meanwhile.
        if let known = try decision(about: identity) { return known }
        guard let body = try? JSONEncoder().encode(Input(input: question)) else { throw Unavailable() }
        for _ in 0..<Self.attempts {
            guard let isAllowed = await ask([UInt8](body)) else { continue }
            keep(isAllowed, about: identity)
            return isAllowed
        }
        // Who has gone meanwhile says nothing about the agent.
        if !Task.isCancelled { fail() }
        throw Unavailable()
    }

    /// What it says to each question, in their order; the same one is asked once.
    public func decisions(on questions: [PolicyQuestion]) async throws(Unavailable) -> [Bool] {
        let identities = questions.map(\.identity)
        var answers: [[UInt8]: Bool] = [:]
        var open: [[UInt8]: PolicyQuestion] = [:]
        for (identity, question) in zip(identities, questions) where answers[identity] == nil {
            if let isAllowed = known(identity) { answers[identity] = isAllowed } else { open[identity] = question }
        }
        if !open.isEmpty {
            let news = await self.answers(to: open)
            answers.merge(news) { $1 }
        }
        var decisions: [Bool] = []
        for identity in identities {
            guard let answer = answers[identity] else { throw Unavailable() }
            decisions.append(answer)
        }
        return decisions
    }

    /// By the identity of the question; without those to which it has no answer.
    private func answers(to questions: [[UInt8]: PolicyQuestion]) async -> [[UInt8]: Bool] {
        await withTaskGroup(of: ([UInt8], Bool?).self) { group in
            for (identity, question) in questions {
                group.addTask { (identity, try? await self.allows(question)) }
            }
            var answers: [[UInt8]: Bool] = [:]
            for await (identity, answer) in group { answers[identity] = answer }
            return answers
        }
    }

    /// What it has said within the last five seconds; nil if it must be asked. Does not wait.
    /// - Parameter grace: for how much longer its word shall count.
    public func known(_ question: PolicyQuestion, grace: Duration = .zero) -> Bool? {
        known(question.identity, grace: grace)
    }

    private func known(_ identity: [UInt8], grace: Duration = .zero) -> Bool? {
        let now = ContinuousClock.now
        return state.withLock { state in
            state.decisions[identity].flatMap { now < $0.endsAt + grace ? $0.isAllowed : nil }
        }
    }

    /// Nil if the agent is to be asked.
    private func decision(about identity: [UInt8]) throws(Unavailable) -> Bool? {
        let now = ContinuousClock.now
        let (known, isPaused) = state.withLock { state -> (Decision?, Bool) in
            if let decision = state.decisions[identity], now < decision.endsAt { return (decision, false) }
            guard let pausedUntil = state.pausedUntil else { return (nil, false) }
            // One tries it; the others hear what came of it.
            if now >= pausedUntil { state.pausedUntil = now + Self.pause }
            return (nil, now < pausedUntil)
        }
        if isPaused { throw Unavailable() }
        return known?.isAllowed
    }

    private func keep(_ isAllowed: Bool, about identity: [UInt8]) {
        let decision = Decision(isAllowed: isAllowed, endsAt: ContinuousClock.now + Self.decisionLifetime)
        let wasPaused = state.withLock { state in
            if state.decisions.count >= Self.keptDecisions { state.decisions = [:] }
            state.decisions[identity] = decision
            state.failures = 0
            defer { state.pausedUntil = nil }
            return state.pausedUntil != nil
        }
        if wasPaused { logger.notice("the policy agent is reachable again") }
    }

    private func fail() {
        let failures = state.withLock { state in
            state.failures += 1
            if state.failures >= Self.failuresBeforePause { state.pausedUntil = ContinuousClock.now + Self.pause }
            return state.failures
        }
        guard failures == Self.failuresBeforePause else { return }
        logger.error("the policy agent is unreachable: denying all requests", metadata: ["url": "\(settings.url)"])
    }

    // MARK: Over HTTP

    /// What its REST API gives for a decision: the value of a rule, or nothing for one that is not defined.
    private struct Answer: Decodable {
        struct Result: Decodable {
            var allow: Bool
        }

        private enum CodingKeys: String, CodingKey {
            case result
        }

        let isAllowed: Bool

        init(from decoder: any Decoder) throws {
            let answer = try decoder.container(keyedBy: CodingKeys.self)
            let rule = try? answer.decode(Bool.self, forKey: .result)
            isAllowed = rule ?? (try? answer.decode(Result.self, forKey: .result))?.allow ?? false
        }
    }

    /// Nil if it does not answer as it should.
    private func ask(_ body: [UInt8]) async -> Bool? {
        let timeout = settings.timeout
        var request = EgressRequest(
            .post, settings.url, for: .operatorConfigured(settings.url.endpoint),
            headers: [HTTPHeader("Content-Type", "application/json")], body: body,
            deadlines: EgressDeadlines(connect: timeout, firstByte: timeout, idle: timeout, total: timeout),
            maximumResponseBytes: Self.answerBytes)
        if let token = settings.token {
            request.headers.append(HTTPHeader("Authorization", prefix: "Bearer ", secret: token))
        }
        do throws(EgressError) {
            let reply = try await client.collect(request)
            guard reply.status == 200 else {
                logger.debug("the policy agent returned an error", metadata: ["status": "\(reply.status)"])
                return nil
            }
            return try? JSONDecoder().decode(Answer.self, from: Data(reply.body)).isAllowed
        } catch {
            logger.debug("policy agent request failed", metadata: ["reason": "\(error)"])
            return nil
        }
    }
}
