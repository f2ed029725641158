import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Faults and ordinary properties of tables")
struct DataPrecisionTests {
    private func evidence(
        _ tool: any Tool, _ header: String, _ rows: [String], file: String = "orders.csv"
    ) async throws -> Evidence {
        let folder: TemporaryFolder = try TemporaryFolder()
        try folder.write(file, ([header] + rows).joined(separator: "\n"))
        return try await run(tool, in: folder, target: file)
    }

    @Test("a JSON array is read whatever its file's name says")
    func arrayNamedNDJSON() async throws {
        let rows = [#"{"a": 1},"#, #"{"a": 2}"#, "]"]
        let array = try await evidence(ProfileTool(), "[", rows, file: "orders.json")
        #expect(try await evidence(ProfileTool(), "[", rows, file: "orders.ndjson").metrics == array.metrics)
        await #expect(throws: AgentError.self) {
            try await evidence(ProfileTool(), #"[{"a": 1}]"#, [#"[{"a": 2}]"#], file: "orders.ndjson")
        }
    }

    @Test("optional and constant columns are notes, and None is a category")
    func observations() async throws {
        let rows: [String] = (0..<40).map { "\($0),\($0 < 10 ? "late" : ""),EUR,\($0 < 30 ? "None" : "Gold")" }
        let result: Evidence = try await evidence(ProfileTool(), "n,remark,currency,plan", rows)
        #expect(result.findings.isEmpty)
        #expect(
            result.notes == [
                "Many values are missing in: remark (75 %).", "All rows have the same value in: currency.",
            ])
    }

    @Test("empty columns and missing keys are findings")
    func missing() async throws {
        let rows: [String] = (0..<40).map { "a\($0),\($0 == 7 ? "" : "\($0)"),,\($0 == 9 ? "None" : "5")" }
        let result: Evidence = try await evidence(ProfileTool(), "name,order_id,tax,n", rows)
        #expect(
            result.findings.map(\.evidence) == [
                "no value in any of 40 rows: tax", "order_id: 1 of 40 values missing, the first here",
            ])
    }

    @Test("repeats of a fault are one finding, and identifiers may contain letters")
    func strays() async throws {
        let rows: [String] = (0..<80).map { "\($0 == 3 ? "B7" : "\($0)"),\($0 % 20 == 5 ? "soon" : "\($0)")" }
        let found: [Finding] = try await evidence(ProfileTool(), "product code,days", rows).findings
        #expect(found.map(\.evidence) == ["days = soon is no number"])
        #expect(found.first?.description.hasSuffix("Also at line 27, line 47, line 67.") == true)
    }

    @Test("a frequent word among numbers is a fault, except in a scale", arguments: [(40, 1), (3, 0)])
    func frequentWords(numbers: Int, count: Int) async throws {
        let rows: [String] = (0..<80).map { "a\($0),\($0 % 5 == 4 ? "more" : "\($0 % numbers)")" }
        let found: [Finding] = try await evidence(ProfileTool(), "name,seats", rows).findings
        #expect(found.map(\.evidence) == Array(repeating: "seats = more is no number", count: count))
    }

    @Test("bounds and rare amounts among zeros are no faults")
    func deliberateValues() async throws {
        let rows: [String] = (0..<200).map {
            "\($0 % 50 == 0 ? "3+" : "\($0 % 3)"),\([7: 12, 8: 30, 9: 4_000][$0] ?? 0)"
        }
        #expect(try await evidence(ProfileTool(), "children,loan", rows).findings.isEmpty)
        let years: [String] = (0..<40).map { "a\($0),\($0 == 5 ? "c. " : "")\(1_500 + $0)" }
        #expect(try await evidence(ProfileTool(), "painter,born", years).findings.isEmpty)
        let lists: [String] = (0..<40).map { $0 == 5 ? "\"3, 1\"," : "\($0)," }
        #expect(try await evidence(ProfileTool(), "region,address3", lists).findings.isEmpty)
        #expect(try await evidence(OutliersTool(), "children,loan", rows).findings.isEmpty)
    }

    @Test("a first line whose texts are categories is a row")
    func headless() async throws {
        let result: Evidence = try await evidence(ProfileTool(), "red,1,1", (0..<9).map { "red,\($0),2" })
        #expect(result.metric("rows") == 10 && result.findings.isEmpty)
    }

    @Test(
        "outliers are findings if they look like errors",
        arguments: [
            (["125,70"], 0), (["450,70"], 1), (["450,900"], 0), (["-1,70", "-1,71", "-1,72"], 1),
            (Array(repeating: "-999,70", count: 30), 1), (Array(repeating: "-999,70", count: 250), 1),
            (Array(repeating: "-999,70", count: 400), 1),
        ])
    func outliers(extra: [String], count: Int) async throws {
        let rows: [String] = (0..<300).map { "\(60 + $0 % 25),\(60 + $0 % 21)" } + extra
        #expect(try await evidence(OutliersTool(), "pulse,weight", rows).findings.count == count)
    }

    @Test("repeated rows are findings only if rows can be told apart")
    func repeatedRows() async throws {
        let labels: Evidence = try await evidence(DuplicateRowsTool(), "digit", (0..<90).map { "\($0 % 10)" })
        #expect(labels.findings.isEmpty && labels.metric("duplicate_rows") == 80)
        let twice: [String] = (0..<60).map { "name \($0 % 30),north,4" }
        let found: [Finding] = try await evidence(DuplicateRowsTool(), "name,region,n", twice).findings
        #expect(found.count == 1 && found.first?.title.hasSuffix("(and 29 more like it)") == true)
    }

    @Test(
        "only a table's own key is rated high",
        arguments: [("order_id,n", [Severity.high]), ("customer_id,n", [.medium])])
    func keys(header: String, severities: [Severity]) async throws {
        let rows: [String] = (0..<50).map { "\(min($0, 48)),\($0)" }
        #expect(try await evidence(DuplicateRowsTool(), header, rows).findings.map(\.severity) == severities)
    }
}
