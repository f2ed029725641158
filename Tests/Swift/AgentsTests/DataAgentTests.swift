import JSON
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Data analysis")
struct DataAgentTests {
    private func analyse(_ folder: TemporaryFolder, _ parameters: [String: JSONValue] = [:]) async throws -> AgentResult
    {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.data()).run(AgentInput(target: "orders.csv", parameters: parameters), in: context)
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let folder = try TemporaryFolder()
        let planted = try folder.write(OrderTable.faulty)
        let result = try await analyse(folder)
        let score = DetectionScore(planted: planted, found: Set(result.findings.map(Planted.init)))
        print("data_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.summary.contains("300 rows of 5 columns"))
        #expect(result.artifacts.map(\.name) == ["amount.vl.json", "weight.vl.json", "region.vl.json"])
        for artifact in result.artifacts {
            #expect(try AgentJSON.decode(JSONValue.self, from: artifact.content.utf8)["data"]?["values"] != nil)
        }
    }

    @Test("columns that have shifted, gone or lost their values are told against a baseline")
    func drift() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "before.csv", ([OrderTable.header + ",rate"] + OrderTable.rows { $1.append("1") }).joined(separator: "\n"))
        let now = OrderTable.rows { number, fields in
            fields[2] = "\((Double(fields[2]) ?? 0) + 60)"
            if number > 200 { fields[4] = "" }
        }
        try folder.write("orders.csv", ([OrderTable.header] + now).joined(separator: "\n"))
        let findings = try await analyse(folder, ["baseline": "before.csv"]).findings
        func told(_ rule: String) -> [String] {
            findings.filter { $0.rule == rule }.map { String($0.evidence.prefix { $0 != ":" && $0 != " " }) }
        }
        #expect(told("data.drift.columns") == ["rate"])
        #expect(told("data.drift.values") == ["amount"])
        #expect(told("data.drift.missing") == ["region"])
    }

    @Test("a line is fitted through the columns that the task names")
    func line() async throws {
        let folder = try TemporaryFolder()
        let rows = (0..<40).map { "\($0),\(3 * $0 + 7),\($0 * $0 % 11)" }
        try folder.write("line.csv", "x,y,noise\n" + rows.joined(separator: "\n"))
        let evidence = try await run(RelationsTool(), ["target": "line.csv", "x": "x", "y": "y"], in: folder)
        #expect(evidence.headline == "y ≈ 3 · x + 7 explains 100.0 % of its variance")
        await #expect(throws: AgentError.self) {
            try await run(RelationsTool(), ["target": "line.csv", "x": "x", "y": "z"], in: folder)
        }
    }

    @Test("the same rows are read from every form, quoted line breaks and nested objects included")
    func forms() throws {
        let csv = try table("\u{FEFF}a;b\r\n1;\"x\r\ny; z\"\r\n\r\n2;NA\r\n", .csv)
        #expect(csv.columns.map(\.name) == ["a", "b"] && csv.columns[0].sample == [1, 2])
        #expect(csv.columns[1].texts == ["x\r\ny; z"] && csv.firstLine == 2 && csv.columns[1].firstMissingLine == 5)
        #expect(try table("a\tb\n1\t2\n", .tsv).columns[1].sample == [2])
        let json = try table("[\n {\"a\": 1, \"in\": {\"b\": \"]\"}},\n\n {\"a\": null}]", .json)
        #expect(json.columns.map(\.name) == ["a", "in.b"] && json.firstLine == 2)
        #expect(json.columns[1].texts == ["]"] && json.columns[1].firstMissingLine == 4)
        #expect(try table("{\"a\":1}\n\n{\"b\":2}", .ndjson).columns.map(\.firstMissingLine) == [3, 1])
        for (text, format) in [
            ("{}", DataFormat.json), ("[1]", .json), ("{\n{", .ndjson), ("a\n\"b\"c\n", .csv),
        ] {
            #expect(throws: AgentError.self) { try table(text, format) }
        }
    }

    @Test(
        "data without a file tells its form itself, and what is wrong with it is said in plain words",
        arguments: [
            (#"[{"a":1,"b":2},{"a":3,"b":4}]"#, "2 rows"), ("{\"a\":1}\n{\"a\":3}\n", "2 rows"),
            ("[a],b\n1,2\n", "1 row"),
            (#"["a", 2]"#, "contains no JSON object; line 1 is a"),
            ("a,b\n1,2\n\"x\"y,3\n", "line 3 is not valid CSV: unexpected text after a quoted field"),
        ])
    func given(data: String, told: String) async throws {
        let folder = try TemporaryFolder()
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        let result = try await Agent(.data()).run(AgentInput(parameters: ["data": .string(data)]), in: context)
        #expect((result.summary + result.notes.joined()).contains(told))
    }

    @Test("a field may have quotation marks in its midst, as inches have")
    func inches() throws {
        let text = "size,n\n5\" pipe,3\n\"6\"\" pipe, long\",4\n2\"x4\",5\n"
        let table = try table(text)
        #expect(table.columns[0].texts == ["2\"x4\"", "5\" pipe", "6\" pipe, long"])
        #expect(table.columns[1].sample == [3, 4, 5])
    }

    @Test(
        "numbers of any size are described, and what is beyond all of them is none",
        arguments: ["1e308", "5e-324", "1e400"])
    func enormous(number: String) async throws {
        let folder = try TemporaryFolder()
        let rows = ["a", number, "-\(number)"] + (1...60).map { "\($0 % 7)" }
        try folder.write("orders.csv", rows.joined(separator: "\n"))
        let result = try await analyse(folder)
        #expect(result.tools.allSatisfy { $0.ok })
        #expect(result.findings.contains { $0.rule == "data.wrong-kind" } == (number == "1e400"))
    }

    @Test("a line that is no JSON object is a finding, and the other rows are examined")
    func brokenLine() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.ndjson", "{\"a\":1}\n{\"a\":\n{\"a\":3}\n[4]\n")
        let evidence = try await run(ProfileTool(), in: folder, target: "a.ndjson")
        #expect(evidence.planted == Set([2, 4].map { Planted("data.unread-row", "a.ndjson", $0) }))
        #expect(evidence.metric("rows") == 2 && evidence.coverage == Coverage(examined: 2, seen: 4))
    }

    @Test("text in UTF-16 is read with or without a byte order mark", arguments: [true, false])
    func otherEncodings(isLittleEndian: Bool) throws {
        let units = Array("name,größe\nÄnne,3\n".utf16)
        func bytes(_ units: [UInt16]) -> [UInt8] {
            units.flatMap { isLittleEndian ? [UInt8($0 & 255), UInt8($0 >> 8)] : [UInt8($0 >> 8), UInt8($0 & 255)] }
        }
        for text in [[0xFEFF] + units, units] {
            let table = try table(bytes: bytes(text))
            #expect(table.columns.map(\.name) == ["name", "größe"] && table.columns[0].texts == ["Änne"])
        }
        let latin = try table(bytes: [97, 10, 0xFC, 0x80, 10])
        #expect(latin.columns[0].texts == ["ü€"])
        #expect(latin.notes.count == 1 && latin.notes[0].contains("not in UTF-8"))
    }

    @Test("without a header no row is lost, and the reader is told")
    func headless() async throws {
        let evidence = try await run(ProfileTool(), ["data": "1,2,3\n4,5,6\n7,8,9"], in: TemporaryFolder())
        #expect(evidence.metric("rows") == 3 && evidence.headline.hasPrefix("3 rows of 3 columns"))
        #expect(evidence.notes == ["The first line contains values, not names, so the columns were numbered."])
        let years = try await run(ProfileTool(), ["data": "land,2025,2026\nNorth,5,6"], in: TemporaryFolder())
        #expect(years.metric("rows") == 1 && years.notes.count == 1)
    }

    @Test("data without a row is told from a folder, an empty file and a lonely header")
    func nothing() async throws {
        let folder = try TemporaryFolder()
        try folder.write("empty.csv", "")
        try folder.write("header.csv", "a,b\n")
        try folder.write("inner/a.txt", "a\n1\n")
        let reasons = [
            ("empty.csv", "is empty"), ("header.csv", "has a header and no rows: a, b"), ("inner", "contains no CSV"),
        ]
        for (target, reason) in reasons {
            let error = await #expect(throws: AgentError.self) {
                try await run(ProfileTool(), in: folder, target: target)
            }
            #expect(error?.description.contains(reason) == true, "\(target)")
        }
    }

    @Test("what keeps every tool from its work is said once, among the notes")
    func unreadable() async throws {
        let folder = try TemporaryFolder()
        try folder.write("orders.csv", "[{]")
        let result = try await analyse(folder, ["format": "json"])
        #expect(!result.success && result.tools.allSatisfy { !$0.ok })
        #expect(result.output.contains("## Notes\n\n- 6 tools failed: "))
        #expect(result.output.split(separator: "tools failed: ").count == 2)
    }

    @Test("what lies beyond the limits is counted or refused, never read")
    func bounds() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.csv", "a\n" + (0..<50).map { "\($0)\n" }.joined())
        var limits = Limits()
        limits.ops.dataHashes = 51
        #expect(try await run(DuplicateRowsTool(), in: folder, target: "a.csv", limits: limits).coverage.share == 1)
        limits.ops.dataHashes = 50
        let cut = try await run(DuplicateRowsTool(), in: folder, target: "a.csv", limits: limits)
        #expect(cut.coverage == Coverage(examined: 49, seen: 50))
        #expect(cut.headline == "no row is repeated in the first 49 rows")
        limits.dataBytes = 100
        await #expect(throws: AgentError.self) {
            try await run(ProfileTool(), in: folder, target: "a.csv", limits: limits)
        }
    }

    @Test("amounts that spread by factors have no outliers among them")
    func longTail() async throws {
        var generator = SeededGenerator(seed: 3)
        let folder = try TemporaryFolder()
        let values = (0..<500).map { _ in
            (1...12).reduce(1.0) { product, _ in product * Double.random(in: 0.6...1.8, using: &generator) }
        }
        try folder.write("tail.csv", "cost\n" + values.map { "\($0)\n" }.joined())
        #expect(try await run(OutliersTool(), in: folder, target: "tail.csv").findings.count <= 2)
    }

    @Test("a value far away is an outlier also where most of the others are equal; answers and counts are none")
    func mostlyEqual() async throws {
        let folder = try TemporaryFolder()
        let counts = [Int](repeating: 1, count: 190) + [Int](repeating: 2, count: 9)
        let rows = counts.map { "\($0),5,0" } + ["99999,5,1"]
        try folder.write("orders.csv", "pieces,same,returned\n" + rows.joined(separator: "\n"))
        let evidence = try await run(OutliersTool(), in: folder, target: "orders.csv")
        #expect(evidence.findings.count == 1)
        #expect(evidence.findings.first?.evidence.hasPrefix("pieces = 99999, median 1,") == true)
    }

    @Test("between semicolons numbers may have decimal commas and days come first, in one way for each column")
    func european() throws {
        let text = """
            day;amount;people
            01.03.2026;19,19;330.579
            02.03.2026;1.234,5;82.000
            """
        let columns = try table(text).columns
        #expect(columns.map(\.kind) == [.date, .number, .number])
        #expect(columns[0].sample == [1_772_323_200, 1_772_409_600])
        #expect(columns[1].sample == [19.19, 1_234.5] && columns[2].sample == [330_579, 82_000])
        let mixed = try table("a;b\n1.5;1,5\n").columns
        #expect(mixed.map(\.sample) == [[1.5], [1.5]])
    }

    @Test(
        "a number that can be read in two ways is read as its file suggests, and the reader is told",
        arguments: [
            ("a;b\n12,500;x", 12.5, 1), ("a;b\n1.234;x", 1.234, 1), ("a;b\n1.234;0,5", 1_234.0, 1),
            ("a\tb\n12,500\tx", 12_500.0, 1), ("a\tb\n12,500\t0,5", 12.5, 1), ("a,b\n\"12,500\",x", 12_500.0, 0),
        ])
    func doubtfulNumbers(text: String, number: Double, notes: Int) async throws {
        let table = try table(text)
        #expect(table.columns[0].sample == [number])
        let evidence = try await run(ProfileTool(), ["data": .string(text)], in: TemporaryFolder())
        #expect(evidence.notes.count == notes && evidence.notes.allSatisfy { $0.contains("was read as \(number)") })
    }
}
