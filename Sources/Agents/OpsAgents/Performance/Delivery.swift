import AgentRuntime
import AnalysisKit
import Egress

/// How an answer is delivered: what costs a visitor time beside the server's own.
struct Delivery: Sendable {
    /// What was asked at first.
    let target: EgressURL
    /// For the address that answers, redirects gone through, as a browser sends it.
    let request: WebRequest
    /// The first answer.
    let page: WebPage
    /// The server sent the whole answer to a client that named its version, although it still has that version.
    private let ignoresValidator: Bool

    /// A packet or two: below this, compression saves nothing.
    private static let worthCompressing = 2_048

    /// - Throws: what `fetch` throws.
    init(of url: EgressURL, in context: ToolContext) async throws(AgentError) {
        target = url
        var request = WebRequest(url)
        request.headers = [HTTPHeader("accept-encoding", "gzip, br")]
        request.isKept = false
        let page = try await context.fetch(request)
        request.url = page.url
        self.request = request
        self.page = page
        ignoresValidator = try await Self.ignoresValidator(page, request, context)
    }

    private static func ignoresValidator(
        _ page: WebPage, _ request: WebRequest, _ context: ToolContext
    ) async throws(AgentError) -> Bool {
        let validators = [("etag", "if-none-match"), ("last-modified", "if-modified-since")]
        guard page.status == 200, let (header, condition) = validators.first(where: { page.headers[$0.0] != nil }),
            let version = page.headers[header]
        else { return false }
        var question = request
        question.headers.append(HTTPHeader(condition, version))
        let again = try await context.fetch(question)
        return again.status == 200 && again.headers[header] == version
    }

    private var encoding: String? {
        page.headers["content-encoding"].flatMap { $0.lowercased() == "identity" ? nil : $0 }
    }

    private var isText: Bool {
        let type = page.mediaType
        return type.hasPrefix("text/") || type.hasSuffix("+xml") || type.hasSuffix("json")
            || type.hasSuffix("javascript")
    }

    /// What a page is made of, and what changes only with a release.
    private var isAsset: Bool {
        let type = page.mediaType
        return type == "text/css" || type.hasSuffix("javascript") || type.hasPrefix("font/") || type.hasPrefix("image/")
    }

    private var control: String { (page.headers["cache-control"] ?? "").lowercased() }

    private var isNeverKept: Bool {
        ["no-store", "no-cache", "max-age=0"].contains { control.contains($0) }
    }

    private var closesConnection: Bool {
        let connection = page.headers["connection"]?.lowercased()
        return connection == "close" || page.version == .http1_0 && connection != "keep-alive"
    }
}

// MARK: Findings

extension Delivery {
    private static let compression = Rule(
        id: "http.uncompressed", severity: .low, certainty: .measured, title: "Text sent without compression",
        description: "Text shrinks to a third or less; on a slow line the difference is what the visitor waits for.",
        remediation:
            "Switch on gzip or Brotli for text, JSON, scripts and styles, in the server or the proxy before it.")
    private static let caching = Rule(
        id: "http.not-cached", severity: .medium, certainty: .measured, title: "A file that is fetched again each time",
        description:
            "Styles, scripts, fonts and pictures change with a release, but browsers are told not to keep them.",
        remediation:
            "Put a hash of the content into the file's name and send Cache-Control: max-age=31536000, immutable.")
    private static let validator = Rule(
        id: "http.validator-ignored", severity: .low, certainty: .measured,
        title: "An unchanged response is sent again",
        description:
            "The server sets a validator on the response, but sends the full body to a client that has that version.",
        remediation: "Return 304 when If-None-Match or If-Modified-Since shows that the client is up to date.")
    private static let connection = Rule(
        id: "http.connection-closed", severity: .medium, certainty: .measured,
        title: "A new connection for each request",
        description: "The server closes the connection, so every request pays for TCP and TLS again.",
        remediation: "Switch on keep-alive, or find out which proxy switches it off.")
    private static let redirect = Rule(
        id: "http.redirect", severity: .low, certainty: .measured, title: "A redirect before the response",
        description: "Each redirect costs a round trip, and another connection if the host differs.",
        remediation: "Link to the final URL.")

    func finding(_ rule: Rule, _ evidence: String, _ limits: Limits) -> Finding {
        WebTool.finding(rule, at: target.description, evidence: evidence, limits: limits)
    }

    func findings(_ limits: Limits) -> [Finding] {
        var findings: [Finding] = []
        if encoding == nil, isText, page.body.count >= Self.worthCompressing {
            var rule = Self.compression
            if page.body.count >= 50_000 { rule.severity = .medium }
            findings.append(finding(rule, "\(Grouped.count(page.body.count)) bytes of \(page.mediaType)", limits))
        }
        if isAsset, isNeverKept { findings.append(finding(Self.caching, "Cache-Control: \(control)", limits)) }
        if ignoresValidator {
            let tag =
                page.headers["etag"].map { "ETag: \($0)" } ?? "Last-Modified: \(page.headers["last-modified"] ?? "")"
            findings.append(finding(Self.validator, tag, limits))
        }
        if closesConnection {
            findings.append(finding(Self.connection, "HTTP/\(page.version.rawValue), \(connectionText)", limits))
        }
        if page.url != target { findings.append(finding(Self.redirect, "answered by \(page.url)", limits)) }
        return findings
    }

    private var connectionText: String { page.headers["connection"].map { "Connection: \($0)" } ?? "no keep-alive" }

    var table: EvidenceTable {
        let hasVersion = page.headers["etag"] != nil || page.headers["last-modified"] != nil
        let caching = page.headers["cache-control"] ?? (hasVersion ? "by version only" : "nothing said")
        return EvidenceTable(
            title: "Delivery", columns: [.init("What"), .init("As measured")],
            rows: [
                ["Status", "\(page.status)"], ["HTTP", page.version.rawValue],
                ["Size as sent", "\(Grouped.count(page.body.count)) bytes"], ["Compression", encoding ?? "none"],
                ["Caching", caching], ["Connection kept", closesConnection ? "no" : "yes"],
            ], limit: 6)
    }

    var notes: [String] {
        (400..<500).contains(page.status)
            ? ["The URL returns \(page.status): this is the latency of an error response."] : []
    }
}
