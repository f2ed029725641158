import JSON
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Access log layouts")
struct AccessLogTests {
    private static let common = #"192.0.2.1 - - [04/Mar/2026:11:00:00 +0100] "GET /a/17?b=1 HTTP/1.1" 503 512"#
    private static let combined = common + #" "-" "Shop \"app\" 2""#
    private static let haproxy =
        #"192.0.2.1:4000 [04/Mar/2026:10:00:00.120] web~ shop/s1 0/0/1/200/+250 503 512 - - ---- 1/1/0/0/0 0/0 "#
    private static let envoy = #"[2026-03-04T10:00:00.000Z] "GET /a/17 HTTP/2" 503 UF"#
    private static let balancer =
        #"2026-03-04T10:00:00.1Z app/x 192.0.2.1:1 10.0.0.1:80 0.010 0.200 0.040 503 503 34 366 "GET https://x.example:443/a/17 HTTP/1.1" "c""#

    /// Each is `GET /a/17` at 10:00 UTC, which failed after 250 ms.
    private static let layouts: [(format: String, text: String)] = [
        (
            "ingress-nginx",
            combined + " 143 0.250 [shop-80] [] 10.0.0.1:80, 10.0.0.2:80 0, 512 0.100, 0.149 502, 503 ab12"
        ),
        ("traefik", combined + #" 4711 "shop@docker" "http://10.0.0.1:80" 250ms"#),
        ("haproxy", haproxy + #""GET /a/17 HTTP/1.1""#),
        ("haproxy", "Mar  4 10:00:00 lb haproxy[71]: " + haproxy + #"{x.example|curl} "GET /a/17 HTTP/1.1""#),
        ("envoy", envoy + #" 154 91 250 249 "-" "curl" "id" "x.example" "10.0.0.1:80""#),
        ("istio", envoy + #" via_upstream - "-" 154 91 250 - "-" "curl" "id" "x.example" "10.0.0.1:80""#),
        ("alb", "https " + balancer), ("elb", balancer),
        (
            "s3",
            #"79a5 shop [04/Mar/2026:10:00:00 +0000] 192.0.2.1 - 3E57 REST.GET.OBJECT a "GET /a/17 HTTP/1.1" 503 SlowDown 113 - 250 7 "-" "c" -"#
        ),
        (
            "squid",
            "1772618400.000    250 192.0.2.1 TCP_MISS/503 512 GET http://x.example/a/17 - DIRECT/10.0.0.1 text/html"
        ),
        ("gin", #"[GIN] 2026/03/04 - 10:00:00 | 503 |     250.0ms |       192.0.2.1 | GET      "/a/17""#),
        (
            "iis",
            "#Fields: date time s-ip cs-method cs-uri-stem cs(Cookie) sc-status sc-substatus time-taken\r\n2026-03-04 10:00:00 10.0.0.1 GET /a/17 \"a=1; b=2\" 503 0 250\r\n"
        ),
        (
            "cloudfront",
            "#Fields: date time x-edge-location cs-method cs-uri-stem sc-status time-taken c-port\n2026-03-04\t10:00:00\tFRA2\tGET\t/a/17\t503\t0.250\t1"
        ),
        ("common", combined + #" "198.51.100.1" 143 0.249 0.250 ."#),
        ("common", combined + " urt=0.100, 0.149 request_time=0.250"),
        ("common", "shop.example:443 " + combined + " 0/250000"),
        ("common", "2026-03-04T10:00:00.1Z stdout F " + combined + " 0.250"),
        ("common", #"{"log":"\#(common.replacing("\"", with: "\\\"")) 0.250\n","stream":"stdout"}"#),
        (
            "logfmt",
            #"2026-03-04T10:00:00+00:00 heroku[router]: at=info method=GET path="/a/17" connect=1ms service=250ms status=503"#
        ),
        (
            "JSON",
            #"{"time_local":"04/Mar/2026:10:00:00 +0000","request":"GET \/a\/17 HTTP/1.1","status":"503","upstream_response_time":"0.1","request_time":"0.250"}"#
        ),
        (
            "JSON",
            #"{"@timestamp":"2026-03-04T10:00:00Z","event":{"duration":250000000},"url":{"path":"/a/17"},"http":{"request":{"method":"get"},"response":{"status_code":503}}}"#
        ),
        (
            "caddy JSON",
            #"{"ts":1772618400.1,"request":{"proto":"HTTP/2.0","method":"GET","uri":"/a/17","headers":{"Path":["x"]}},"duration":0.25,"status":503}"#
        ),
        (
            "traefik JSON",
            #"{"DownstreamStatus":503,"Duration":250000000,"OriginDuration":9,"RequestMethod":"GET","RequestPath":"/a/17","StartUTC":"2026-03-04T10:00:00Z"}"#
        ),
        (
            "envoy JSON",
            #"{"start_time":"2026-03-04T10:00:00Z","method":"GET","path":"/a/17","response_code":503,"duration":250}"#
        ),
    ]

    @Test("each layout is detected, with its duration field and unit", arguments: layouts)
    func detected(format: String, text: String) throws {
        let log = try requestLog(text)
        #expect(log.files.map(\.format) == [format] && log.routes.map(\.name) == ["GET /a/:id"])
        #expect(log.entries.map { $0.milliseconds.rounded() } == [250] && log.total.errors == 1)
        #expect(log.entries.map(\.second) == [1_772_618_400])
    }

    @Test("cut lines of every layout are counted or skipped without a crash", arguments: layouts)
    func cut(format: String, text: String) throws {
        let beginnings = (0..<text.count).map { String(text.prefix($0)) }
        let log = try requestLog((Array(repeating: text, count: 200) + beginnings).joined(separator: "\n"))
        #expect(log.total.requests >= 200)
    }

    @Test(
        "a format string names the duration among other numbers",
        arguments: [
            (
                #"$remote_addr - $remote_user [$time_local] "$request" $status $bytes_sent $request_length $request_time"#,
                "900 0.25"
            ),
            (
                #"log_format x '$a - $b [$time_local] ' '"$request" $status $c ${upstream_response_time}s';"#,
                "0.1, 0.15s"
            ),
            (#"%h %l %u %t \"%r\" %>s %b %I %{ms}T %O"#, "900 250 700"),
            (#"LogFormat "%h %l %u %t \"%m %U%q %H\" %>s %b %T %D" timed"#, "0 250000"),
        ])
    func formatString(format: String, tail: String) throws {
        let log = try requestLog("\(Self.common) \(tail)", ["format": format])
        #expect(
            log.entries.map(\.milliseconds) == [250] && log.routes.map(\.name) == ["GET /a/:id"] && log.notes.isEmpty)
    }

    @Test("a format that is unknown or does not fit is reported")
    func wrongFormat() throws {
        let error = #expect(throws: AgentError.self) { try requestLog(Self.common, ["format": "ngnix"]) }
        #expect(error?.description.contains("haproxy") == true)
        #expect(try requestLog(Self.common, ["format": "haproxy"]).notes == ["No line matches parameters.format."])
    }

    @Test(
        "lengths, ports and sizes are not taken for durations",
        arguments: [(200...3_000, 0), (32_768...60_999, 0), (300...400, 90_000)])
    func ambiguous(range: ClosedRange<Int>, size: Int) throws {
        var generator = SeededGenerator(seed: 4)
        let lines = (0..<40).map { _ in
            Self.common.replacing(" 512", with: " \(size) \(size + Int.random(in: range, using: &generator))")
        }
        let log = try requestLog(lines.joined(separator: "\n"))
        #expect(log.total.requests == 40 && log.total.timed == 0 && log.notes[0].contains("no durations"))
    }

    @Test("a log without durations still reports its failing routes")
    func withoutDurations() async throws {
        let data = String(repeating: Self.combined + "\n", count: 30)
        let evidence = try await run(RequestLogTool(), ["data": .string(data)], in: TemporaryFolder())
        #expect(evidence.headline == "30 requests to 1 route: no durations, 100.0 % errors")
        #expect(evidence.uncheckedParts == ["latency, because data has no durations"])
        #expect(evidence.findings.map(\.rule) == ["latency.failing-route"] && evidence.metric("logged_p95_ms") == nil)
    }

    @Test("a long log that was streamed does not make the result partial", arguments: [".", "access.log"])
    func complete(target: String) async throws {
        let folder = try TemporaryFolder()
        try folder.write("access.log", String(repeating: Self.combined + " 0.250\n", count: 30))
        try folder.write("a.sql", "DELETE FROM sessions;")
        var limits = Limits()
        limits.ops.recordingBytes = 1_000
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient, limits: limits)
        let result = try await Agent(.performance()).run(AgentInput(target: target), in: context)
        #expect(result.summary.contains("30 requests") && !result.summary.contains("Partial"))
        #expect(!result.output.contains("not read"))
    }

    @Test("a WebSocket is not a slow request")
    func webSocket() async throws {
        let data = String(repeating: Self.common.replacing("503", with: "101") + " 600.000\n", count: 30)
        let evidence = try await run(RequestLogTool(), ["data": .string(data)], in: TemporaryFolder())
        #expect(evidence.findings.isEmpty && evidence.metric("logged_requests") == 30)
    }

    @Test("rotated logs in a directory are read whatever the limit on source files")
    func rotated() async throws {
        let folder = try TemporaryFolder()
        func lines(_ seconds: String) -> [UInt8] {
            Array(String(repeating: "\(Self.combined) \(seconds)\n", count: 30).utf8)
        }
        try folder.write("logs/access.log", bytes: lines("0.100"))
        try folder.write("logs/access.log.2.gz", bytes: packed([("a", lines("2.000"))], as: .gzip))
        try folder.write("logs/README.md", bytes: lines("9.000"))
        var limits = Limits()
        (limits.fileBytes, limits.totalBytes) = (10, 10)
        let evidence = try await run(RequestLogTool(), in: folder, target: "logs", limits: limits)
        #expect(evidence.metric("logged_requests") == 60 && evidence.coverage.share == 1)
        let slow = evidence.findings.first { $0.rule == "latency.slow-route" }
        #expect(slow?.location.description == "logs/access.log.2.gz:1")
    }
}
