import Foundation
import LoopbackClient
import NIOCore
import TestSupport
import Testing

@testable import amas_drill

@Suite("Reports")
struct ReportTests {
    private func run(status: Int = 200, error: String? = nil, checks: amas_drill.Suite.CheckPolicy = .enforce) throws
        -> RunReport
    {
        let evidence = Evidence(
            operations: [operation(.submit, 0...0.1), operation(.submit, key: 2, 1...2, status: status)],
            journal: error.map { [.init(at: 1, event: .error, text: $0)] } ?? [])
        let report = DrillReport(
            try drill("method: [{fault: ring}]\nchecks: {max_failed_requests: 0}"), evidence: evidence,
            spans: [FaultSpan(label: "postgres_down", injected: 1, rolledBack: 1.5, ended: 2)])
        return RunReport(suite: "suite", checks: checks, faultRates: ["postgres_down": 2], drills: [report])
    }

    @Test("a suite may forgive a missed check, and never an error or a gate")
    func verdicts() throws {
        #expect(try run().failures == 0)
        #expect(try run(status: 503).failures == 1)
        #expect(try run(status: 503, checks: .report).failures == 0)
        #expect(try run(status: 404, checks: .report).failures == 1)
        #expect(try run(error: "no recovery", checks: .report).failures == 1)
    }

    @Test("a report says what was missed and when, and escapes what it quotes")
    func rendering() throws {
        let blocks = try run(status: 503, error: "<script>").blocks
        #expect(blocks.text.contains("test: missed failed requests: 1, allowed 0"))
        #expect(blocks.text.contains("faults    -#\nrequests  .X"))
        let page = blocks.html(title: "suite")
        #expect(page.contains("<svg") && page.contains("&lt;script&gt;") && !page.contains("<script>"))
    }

    @Test("a run is read back as it was written, and compared with the last of its own suite")
    func archive() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let archive = ReportArchive(path: folder.path)
        let reports = [("a", try run()), ("b_a", try run(status: 404)), ("a", try run(status: 503))]
        for (second, (suite, report)) in reports.enumerated() {
            let path = archive.folder(forRunOf: suite, at: Date(timeIntervalSince1970: Double(second)))
            try ReportArchive.write(report, to: DrillFolder(path: path).path)
            #expect(try ReportArchive.read(path).blocks.text == report.blocks.text)
        }
        let last = try archive.lastRun()
        let (old, new) = (try ReportArchive.read(#require(archive.run(before: last))), try ReportArchive.read(last))
        #expect(Comparison(old: old, new: new).regressions == ["test"])
        #expect(Comparison(old: new, new: old).regressions == [])
    }

    @Test("metrics show which drill runs, and its availability")
    func metrics() async throws {
        let temporary = try TemporaryFolder()
        defer { withExtendedLifetime(temporary) {} }
        let (folder, metrics) = (try DrillFolder(path: temporary.path), DrillMetrics(drills: ["a", "b"]))
        let server = try await metrics.serve(port: 0)
        defer { server.close(promise: nil) }
        let endpoint = Endpoint(host: "127.0.0.1", port: try #require(server.localAddress?.port))
        func samples() async throws -> [Substring] {
            try await endpoint.request("GET", "/metrics", timeoutSeconds: 60).text.split(separator: "\n")
                .filter { $0.hasPrefix("amas_drill_") }.map { $0.dropFirst("amas_drill_".count) }
        }
        try await metrics.observe("a", in: folder) {
            folder.publish(availability: 0.5)
            let during = try await samples()
            #expect(
                during == [#"active{drill="a"} 1"#, #"active{drill="b"} 0"#, #"availability_ratio{drill="a"} 0.5"#])
        }
        #expect(try await samples().first == #"active{drill="a"} 0"#)
    }
}
