import AgentRuntime
import AnalysisKit
import Egress
import FoundationEssentials
import Integrations

/// One round of requests, and what came of it.
struct ReceiverSession {
    let platform: IntegrationPlatform
    let url: EgressURL
    let secret: Secret
    let answerTime: Duration
    let limits: Limits
    let trials: [ReceiverTrial]
    private(set) var findings: [Finding] = []
    private(set) var rows: [[String]] = []
    private(set) var notes: [String] = []
    private(set) var fitting = 0

    init(_ platform: IntegrationPlatform, _ url: EgressURL, secret: Secret, answerTime: Duration, limits: Limits) {
        (self.platform, self.url, self.secret) = (platform, url, secret)
        (self.answerTime, self.limits) = (answerTime, limits)
        trials = ReceiverTrial.allCases.filter { $0.concerns(platform) }
    }

    mutating func run(in context: ToolContext) async throws(AgentError) {
        let effect = Effect(key: "test_event", repetition: .idempotent, summary: "a test event to \(url)")
        let event = TestEvent(platform, secret: secret, marker: try await context.effects.announce(effect).marker)
        for trial in trials {
            let page: WebPage
            do throws(AgentError) {
                page = try await context.fetch(request(trial, event))
            } catch {
                // Where nothing at all answers, the reason is the whole result.
                guard case .unreachable(_, let reason, _) = error, !rows.isEmpty else { throw error }
                // To hang up on a stranger is an answer.
                judge(trial, isTaken: false, status: nil, elapsed: nil, words: "no answer: \(reason)")
                continue
            }
            if page.status == 429 {
                notes.append("The receiver rate limited the requests, so nothing more was sent.")
                return
            }
            let isTaken = try await takes(page, trial, event, in: context)
            judge(trial, isTaken: isTaken, status: page.status, elapsed: page.elapsed, words: nil)
            if trial == .delivery {
                try await context.effects.confirm(effect, outcome: isTaken ? "taken" : "refused with \(page.status)")
            }
            if trial == .delivery, !isTaken {
                notes.append(
                    "The genuine event was not accepted, so rejections would prove nothing: no other event was sent.")
                return
            }
        }
        notes.append(
            "Whether the second delivery had an effect cannot be seen from outside: look for \(event.identifier).")
    }

    private func request(_ trial: ReceiverTrial, _ event: TestEvent) -> WebRequest {
        let now = Int64(Date().timeIntervalSince1970)
        // A receiver that knows the event might take a false one for its repetition.
        let other = TestEvent(platform, secret: secret, marker: "\(event.identifier) \(trial)")
        return switch trial {
        case .challenge: event.challenge(to: url, time: now)
        case .delivery: event.request(to: url, time: now)
        case .redelivery: event.request(to: url, time: now, attempt: 2)
        case .forged: other.request(to: url, signing: .forged, time: now)
        case .unsigned: other.request(to: url, signing: .none, time: now)
        case .stale: other.request(to: url, time: now - 600)
        }
    }

    /// Whether an answer says that the request was taken.
    private func takes(
        _ page: WebPage, _ trial: ReceiverTrial, _ event: TestEvent, in context: ToolContext
    ) async throws(AgentError) -> Bool {
        guard (200..<300).contains(page.status) else { return false }
        if trial == .challenge { return page.text.contains(event.identifier) }
        guard platform == .salesforce else { return true }
        let place = "\(url)"
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) -> Bool in
            do throws(AgentError) {
                return try OutboundMessage(page.body, named: place, interrupt: interrupt).isAcknowledged == true
            } catch {
                guard case .unreadable = error else { throw error }
                return false
            }
        }
    }

    private mutating func judge(
        _ trial: ReceiverTrial, isTaken: Bool, status: Int?, elapsed: Duration?, words: String?
    ) {
        let before = findings.count
        var verdict = words ?? (isTaken ? "taken" : "refused")
        let answer = "\(trial.title): \(status.map { "status \($0)" } ?? verdict)"
        if isTaken != trial.isGenuine {
            report(trial.rule, isTaken || status == nil ? answer : "\(answer)\(acknowledgement(status))")
        } else if !trial.isGenuine, let status, status >= 500 {
            verdict = "fails"
            report(ReceiverTrial.fails, answer)
        }
        if trial.isGenuine, isTaken, let elapsed, elapsed > answerTime / 2 {
            var rule = ReceiverTrial.slow
            if elapsed <= answerTime { (rule.severity, rule.title) = (.medium, "The response is slow") }
            verdict = "taken, but late"
            let limit = "\(platform.title) waits \(Self.milliseconds(answerTime)) ms"
            report(rule, "\(trial.title): \(Self.milliseconds(elapsed)) ms, and \(limit)")
        }
        if findings.count == before { fitting += 1 }
        rows.append([
            trial.title, status.map(String.init) ?? "–", elapsed.map(Self.milliseconds) ?? "–", verdict,
        ])
    }

    /// Why an answer with a good status may still be none.
    private func acknowledgement(_ status: Int?) -> String {
        guard let status, (200..<300).contains(status) else { return "" }
        return platform == .salesforce ? " without <Ack>true</Ack>" : " without the value of the challenge"
    }

    private mutating func report(_ rule: Rule, _ evidence: String) {
        findings.append(
            WebTool.finding(rule, at: "\(url)", evidence: secret.masked(in: evidence), limits: limits))
    }

    private static func milliseconds(_ duration: Duration) -> String {
        Grouped.count(Int((duration.seconds * 1_000).rounded()))
    }
}
