import AgentRuntime
import AnalysisKit
import Egress
import Integrations

/// Whether a recorded request is signed as its platform does it, and if not, why.
///
/// Secrets and computed signatures never become evidence: with a computed one anybody could forge the request.
struct SignatureCheck {
    let scheme: SignatureScheme
    let request: RecordedRequest
    let secret: Secret
    /// Seconds since 1970.
    let arrival: Double
    /// False where the time of arrival is only the time of this check.
    let isArrivalKnown: Bool
    let limits: Limits
    private(set) var findings: [Finding] = []
    /// True where the signature fits, however old it is.
    private(set) var isSigned = false

    /// Blocks for as long as the body is large.
    init(
        _ scheme: SignatureScheme, _ request: RecordedRequest, secret: Secret, arrival: Double?, now: Double,
        limits: Limits, interrupt: Interrupt
    ) throws(AgentError) {
        (self.scheme, self.request, self.secret, self.limits) = (scheme, request, secret, limits)
        (self.arrival, isArrivalKnown) = (arrival ?? now, arrival != nil)
        let missing = scheme.neededHeaders.filter { request[$0] == nil }
        guard missing.isEmpty, let header = request[scheme.header] else {
            reportMissing(missing)
            return
        }
        let diagnosis = SignatureDiagnosis(scheme: scheme, request: request, secret: secret.reveal(), limits: limits)
        isSigned = diagnosis.isSigned
        if !isSigned {
            let cause = try diagnosis.cause(interrupt)
            let place = cause.isInBody ? request.bodyLocation : location(header)
            report(cause.rule, cause.evidence, at: place)
        }
        checkTime()
    }

    private func location(_ field: RecordedRequest.Field) -> Location {
        Location(path: request.headersPath, line: field.line)
    }

    private mutating func report(_ rule: Rule, _ evidence: String, at place: Location) {
        let text = secret.masked(in: evidence)
        var finding = WebTool.finding(rule, at: place.path, evidence: text, limits: limits)
        finding.location = place
        findings.append(finding)
    }

    private mutating func reportMissing(_ names: [String]) {
        // GitHub has sent this one since before it knew better.
        if names == ["X-Hub-Signature-256"], let old = request["X-Hub-Signature"], old.value.hasPrefix("sha1=") {
            report(SignatureRules.algorithm, "\(old.name): sha1=…, and no X-Hub-Signature-256", at: location(old))
            return
        }
        for name in names {
            report(SignatureRules.missing, "no \(name)", at: Location(path: request.headersPath, line: 1))
        }
    }

    private mutating func checkTime() {
        guard let name = scheme.timeHeader, let field = request[name] else { return }
        guard let time = Int64(field.value) else {
            report(SignatureRules.stale, "\(field.name): \(field.value) is no number of seconds", at: location(field))
            return
        }
        // No clock is a thousand years ahead, but many programs count in milliseconds.
        let isInMilliseconds = time > 32_503_680_000
        let distance = arrival - Double(time)
        guard abs(distance) > SignatureScheme.toleranceSeconds else { return }
        var rule = SignatureRules.stale
        if !isArrivalKnown, !isInMilliseconds { (rule.severity, rule.certainty) = (.medium, .possible) }
        let span = "\(Self.span(abs(distance))) \(distance > 0 ? "before" : "after")"
        let words =
            isInMilliseconds
            ? "counts milliseconds, not seconds"
            : isArrivalKnown ? "\(span) it arrived" : "\(span) now; received_at tells when it arrived"
        report(rule, "\(field.name): \(field.value), \(words)", at: location(field))
    }

    /// `12 minutes`
    static func span(_ seconds: Double) -> String {
        for (unit, length) in [("day", 86_400.0), ("hour", 3_600.0), ("minute", 60.0)] where seconds >= 2 * length {
            return Grouped.many(Int(min(1e9, seconds / length)), unit)
        }
        return Grouped.many(Int(seconds), "second")
    }
}
