import AgentRuntime
import AnalysisKit
import Egress
import JSON
import TextEncoding

/// The header fields by which a site protects its visitors' browsers, with a grade.
struct HeadersTool: Tool {
    let name: ToolName = "headers"
    let summary = "Grades the security headers and cookies of a web page."
    let inputSchema = WebTool.inputSchema

    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String, cwe: String
    ) -> Rule {
        Rule(
            id: "headers.\(id)", severity: severity, certainty: .measured, title: title, description: description,
            remediation: remediation, cwe: cwe)
    }

    /// What is missing, weak, or told to nobody's good, with what it costs of 100 points.
    private enum Fault: CaseIterable {
        case plain, transport, shortTransport, content, unsafeContent, framing, sniffing, referrer, secureCookie,
            hiddenCookie, version, anyOrigin

        var points: Int {
            switch self {
            case .plain: 40
            case .transport, .content, .anyOrigin: 20
            case .unsafeContent, .framing, .secureCookie: 15
            case .sniffing, .hiddenCookie, .shortTransport: 10
            case .referrer, .version: 5
            }
        }

        var rule: Rule {
            switch self {
            case .plain:
                HeadersTool.rule(
                    "plain-transport", .high, "The page is served without encryption",
                    "An on-path attacker can read and modify it.",
                    "Serve the site over HTTPS only, and redirect to it.",
                    cwe: "CWE-319")
            case .transport:
                HeadersTool.rule(
                    "no-hsts", .medium, "Strict-Transport-Security is missing",
                    "The first request of a visit may still go out in plain text and be caught.",
                    "Send Strict-Transport-Security: max-age=31536000; includeSubDomains.", cwe: "CWE-523")
            case .shortTransport:
                HeadersTool.rule(
                    "short-hsts", .low, "Strict-Transport-Security lasts less than half a year",
                    "Visitors who come seldom are not protected.",
                    "Send Strict-Transport-Security: max-age=31536000; includeSubDomains.", cwe: "CWE-523")
            case .content:
                HeadersTool.rule(
                    "no-csp", .medium, "Content-Security-Policy is missing",
                    "An injected script runs with the visitor's privileges.",
                    "Send a Content-Security-Policy that names where scripts may come from.", cwe: "CWE-1021")
            case .unsafeContent:
                HeadersTool.rule(
                    "unsafe-csp", .low, "Content-Security-Policy allows any script",
                    "With 'unsafe-inline', 'unsafe-eval' or * for scripts it stops little.",
                    "Use nonces or hashes for scripts in place of 'unsafe-inline' and 'unsafe-eval'.", cwe: "CWE-1021")
            case .framing:
                HeadersTool.rule(
                    "framing", .low, "Other sites may show the page in a frame",
                    "Visitors can be tricked into clicking hidden elements (clickjacking).",
                    "Send Content-Security-Policy: frame-ancestors 'self'.", cwe: "CWE-1021")
            case .sniffing:
                HeadersTool.rule(
                    "sniffing", .low, "X-Content-Type-Options is missing",
                    "Browsers may interpret an upload as a script.",
                    "Send X-Content-Type-Options: nosniff.", cwe: "CWE-430")
            case .referrer:
                HeadersTool.rule(
                    "referrer", .info, "Referrer-Policy is missing",
                    "Page URLs are sent to the sites that they link to.",
                    "Send Referrer-Policy: strict-origin-when-cross-origin.", cwe: "CWE-200")
            case .secureCookie:
                HeadersTool.rule(
                    "cookie-plain", .medium, "A cookie may travel unencrypted", "It can be intercepted and reused.",
                    "Give every cookie the attribute Secure.", cwe: "CWE-614")
            case .hiddenCookie:
                HeadersTool.rule(
                    "cookie-scripts", .low, "Scripts can read a cookie",
                    "One untrusted script is enough to take over the session.",
                    "Give session cookies the attributes HttpOnly and SameSite.", cwe: "CWE-1004")
            case .version:
                HeadersTool.rule(
                    "version", .info, "The server discloses its version",
                    "Attackers who search for old versions can find it.",
                    "Remove version numbers from Server and X-Powered-By.", cwe: "CWE-200")
            case .anyOrigin:
                HeadersTool.rule(
                    "any-origin", .high, "Any site can read responses with the visitor's cookies",
                    "Access-Control-Allow-Credentials is combined with an unchecked origin.",
                    "Allow credentials only for origins on a list.", cwe: "CWE-942")
            }
        }
    }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let url = try WebTool.address(arguments, context.limits) else { return .nothingToDo(name) }
        var request = WebRequest(url)
        // A server that reflects any origin shows it by this one.
        request.headers = [HTTPHeader("Origin", "https://origin.invalid")]
        let page = try await context.fetch(request)
        let faults = faults(of: page)
        let points = max(0, 100 - faults.reduce(0) { $0 + $1.fault.points })
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.setFindings(
            faults.map {
                WebTool.finding($0.fault.rule, at: "\(page.url)", evidence: $0.evidence, limits: context.limits)
            },
            limit: context.limits.findingsPerTool)
        evidence.metrics = [Metric("header_points", "points for security headers", Double(points), unit: .percent)]
        evidence.headline = "security headers: \(Self.grade(points)) (\(points) of 100 points)"
        return evidence
    }

    static func grade(_ points: Int) -> String {
        switch points {
        case 90...: "A"
        case 75..<90: "B"
        case 60..<75: "C"
        case 40..<60: "D"
        default: "F"
        }
    }

    private func faults(of page: WebPage) -> [(fault: Fault, evidence: String)] {
        let headers = page.headers
        let policy = headers["content-security-policy"]?.lowercased()
        var found: [(fault: Fault, evidence: String)] = []
        func missing(_ fault: Fault, _ name: String) { found.append((fault, "no \(name) in the answer")) }
        if page.url.endpoint.scheme == .http {
            found.append((.plain, "\(page.url)"))
        } else {
            switch headers["strict-transport-security"].map(Self.age) {
            case nil: missing(.transport, "Strict-Transport-Security")
            case .some(let age) where age < 15_768_000:
                found.append(
                    (.shortTransport, "Strict-Transport-Security: \(headers["strict-transport-security"] ?? "")"))
            default: break
            }
        }
        if let policy {
            let scripts = Self.directive("script-src", of: policy) ?? Self.directive("default-src", of: policy) ?? ["*"]
            if scripts.contains("*") || scripts.contains("'unsafe-eval'")
                || (scripts.contains("'unsafe-inline'")
                    && !scripts.contains { $0.hasPrefix("'nonce-") || $0.hasPrefix("'sha") })
            {
                found.append((.unsafeContent, "script-src \(scripts.joined(separator: " "))"))
            }
        } else {
            missing(.content, "Content-Security-Policy")
        }
        if headers["x-frame-options"] == nil, policy.map({ Self.directive("frame-ancestors", of: $0) == nil }) ?? true {
            missing(.framing, "X-Frame-Options or frame-ancestors")
        }
        if headers["x-content-type-options"]?.lowercased() != "nosniff" { missing(.sniffing, "X-Content-Type-Options") }
        if headers["referrer-policy"] == nil { missing(.referrer, "Referrer-Policy") }
        if headers["access-control-allow-credentials"]?.lowercased() == "true",
            let origin = headers["access-control-allow-origin"], ["*", "https://origin.invalid"].contains(origin)
        {
            found.append((.anyOrigin, "Access-Control-Allow-Origin: \(origin)"))
        }
        for name in ["server", "x-powered-by"] {
            guard let value = headers[name], value.contains(where: \.isNumber) else { continue }
            found.append((.version, "\(name): \(value)"))
            break
        }
        return found + cookies(headers)
    }

    /// One finding of each kind: a site that sets ten cookies sets them all the same way.
    private func cookies(_ headers: [HTTPHeader]) -> [(fault: Fault, evidence: String)] {
        var (plain, readable): (String?, String?) = (nil, nil)
        for header in headers where header.name.lowercased() == "set-cookie" {
            let parts = header.value.split(separator: ";").map(\.trimmed)
            let name = parts.first?.split(separator: "=").first.map(String.init) ?? ""
            let attributes = Set(
                parts.dropFirst().map { $0.lowercased().split(separator: "=").first.map(String.init) ?? "" })
            if !attributes.contains("secure") { plain = plain ?? name }
            // Others are made for scripts.
            let isSession = ["sess", "sid", "auth", "token", "login"].contains { name.lowercased().contains($0) }
            if isSession, !attributes.contains("httponly") { readable = readable ?? name }
        }
        return [
            plain.map { (Fault.secureCookie, "Set-Cookie: \($0) without Secure") },
            readable.map { (Fault.hiddenCookie, "Set-Cookie: \($0) without HttpOnly") },
        ].compactMap(\.self)
    }

    private static func age(_ transport: String) -> Int {
        let part = transport.lowercased().split(separator: ";").first { $0.trimmed.hasPrefix("max-age") }
        return part?.halves(at: "=").flatMap { Int($0.1.filter { $0 != "\"" }.trimmed) } ?? 0
    }

    private static func directive(_ name: String, of policy: String) -> [String]? {
        policy.split(separator: ";").map { $0.split(separator: " ").map(String.init) }.first { $0.first == name }
            .map { Array($0.dropFirst()) }
    }
}
