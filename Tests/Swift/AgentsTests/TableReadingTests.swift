import JSON
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Reading of tables")
struct TableReadingTests {
    private static let plain = "item,day,price\ntea,2026-03-14,1200.5\nrye,2026-04-02,-3\noat,2026-04-20,40\n"

    private func expectPlain(_ table: DataTable) {
        #expect(table.rows == 3 && table.uneven.count == 0)
        #expect(table.columns.map(\.name).sorted() == ["day", "item", "price"])
        let columns = table.columns.sorted { $0.name < $1.name }
        guard columns.count == 3 else { return }
        #expect(columns[0].sample.map(columns[0].shown) == ["2026-03-14", "2026-04-02", "2026-04-20"])
        #expect(columns[1].texts == ["oat", "rye", "tea"] && columns[2].sample == [1_200.5, -3, 40])
    }

    @Test(
        "a table gives the same result however it was saved",
        arguments: [
            plain, plain.replacing("\n", with: "\r"), plain.replacing(",", with: " | "),
            plain.replacing("\n", with: ",\r\n") + ",,,\r\n", "```csv\n\(plain)```\n",
            "sep=;\nitem;day;price\ntea;14.03.2026;1 200,5\nrye;02.04.2026;-3\noat;20.04.2026;40",
            "item\tday\tprice\ntea\t3/14/26\t$1,200.50\nrye\t4/2/26\t($3.00)\noat\t4/20/26\t$40.00",
            "item,day,price\ntea,14/03/2026,\"1.200,5 €\"\nrye,02/04/2026,\u{2212}3\noat,20/04/2026,4e1",
            "item,day,price\ntea,\"Mar 14, 2026\",1'200.5\nrye,2-Apr-26,3-\noat,20 April 2026,+40",
            "Prices, spring\n\n\(plain)".replacing("Prices, spring", with: "\"Prices, spring\""),
            "Prices,,\nExported:,2026-05-01,\n,,\n\(plain)", "# made by a script, version 2\n\(plain)",
            plain.replacing("price\n", with: "price\n,,$\n"), plain + "Total,,1237.5\n",
            plain + "TOTAL,,\n\nSource: the shop\n",
            #"{"tags":[{"a":1}],"result":{"rows":[{"item":"t\u0065a","day":"2026-03-14","price":1200.5},"#
                + #"{"item":"rye","day":"2026-04-02","price":"-3"},{"price":40,"item":"oat","day":"2026-04-20"}]}}"#,
        ])
    func spellings(text: String) throws { expectPlain(try table(text)) }

    @Test("rows that only resemble totals or titles are kept")
    func resemblances() throws {
        #expect(try table("firm,land,staff\nAcme,DE,5\nBolt,UK,7\nTotal,FR,90\n").rows == 3)
        #expect(try table("kind,n\na,1\nb,2\nTotal,3\nc,4\n").rows == 4)
        #expect(try table(",n\n0,1\n1,2\n").columns.map(\.name) == ["", "n"])
        #expect(try table("price\n1,5\n2,25\n").columns.map(\.sample) == [[1.5, 2.25]])
        #expect(try table("a,b,c\n1,2,3\n4,5,6\nx7").uneven.items.map(\.line) == [4])
    }

    @Test("codes with leading zeros are text, and long identifiers stay distinct")
    func codes() throws {
        let table = try table("zip,share,id\n00612,0.5,9007199254740992\n10274,0,9007199254740993\n")
        #expect(table.columns.map(\.kind) == [.text, .number, .number])
        #expect(table.columns[0].texts == ["00612", "10274"] && table.columns[2].distinct == 2)
    }

    @Test(
        "dates and times are read in their common spellings",
        arguments: [
            ("2026-01-14T15:05:00Z", 54_300.0), ("2026-01-14 20:35:00.5+05:30", 54_300.5), ("2026/1/14", 0),
            ("1/14/2026 3:05 PM", 54_300), ("Wed, 14 Jan 2026 15:05:00 GMT", 54_300), ("January 14th, 2026", 0),
            ("14/Jan/2026:16:05:00 +0100", 54_300), ("14.01.26", 0), ("1/14/2026 12:00 AM", 0),
        ])
    func dates(text: String, seconds: Double) throws {
        #expect(try table("day\n\"\(text)\"\n").columns[0].sample == [1_768_348_800 + seconds])
    }

    @Test(
        "other text is neither a date nor a number",
        arguments: [
            "2026-02-30", "13/13/2026", "1.2.10", "10.0.0.1", "May", "Mar 5", "12 34", "1,23,4", "555-1234", "e5",
        ])
    func neither(text: String) {
        #expect(text.withBytes { DateText.parse($0) == nil && NumberText.parse($0) == nil })
    }

    @Test("ambiguous dates get a note, and a parameter decides them")
    func ambiguousDates() async throws {
        let data: JSONValue = "day,n\n01/02/2026,1\n03/02/2026,2\n"
        let guessed = try await run(ProfileTool(), ["data": data], in: TemporaryFolder())
        #expect(guessed.notes.count == 1 && guessed.notes[0].contains("01/02/2026 was read as 2026-01-02"))
        let told = try await run(ProfileTool(), ["data": data, "date_order": "day_first"], in: TemporaryFolder())
        #expect(told.notes.isEmpty && told.tables[0].rows[0][4] == "2026-02-01")
    }

    @Test("a late row that settles the notation applies to all rows")
    func lateDecision() throws {
        let rows = String(repeating: "01/02/2026\t1.250\t\(String(repeating: "x", count: 300))\n", count: 1_000)
        let table = try table("day\tn\ttext\n\(rows)13/02/2026\t0,5\ty\n")
        #expect(table.columns[0].summary.map { table.columns[0].shown($0.least) } == "2026-02-01")
        #expect(table.columns[1].summary?.median == 1_250 && table.notes.isEmpty && table.rows == 1_001)
    }

    @Test("records are the same wherever the buffer ends", arguments: 0..<14)
    func bufferBoundary(shift: Int) throws {
        let text = String(repeating: "x", count: 65_535 - shift) + "\n\"a\"\"\nb\" ,c\r\nd,\r\n"
        var reader = RecordReader(ByteWindow(Array(text.utf8), named: "f", interrupt: Interrupt()), separator: 44)
        var records: [String] = []
        while try reader.next() { records.append("\(reader.line):" + reader.fields.map(\.text).joined(separator: "|")) }
        #expect(records.dropFirst() == ["2:a\"\nb|c", "4:d|"])
    }

    @Test("selection gives the quantiles of a sorted array", arguments: [1, 2, 7, 1_000], [1, 3, 1_000_000])
    func selection(count: Int, range: Int) {
        var generator = SeededGenerator(seed: 1)
        var values = (0..<count).map { _ in Double(Int.random(in: 0..<range, using: &generator)) }
        let (sorted, shares) = (values.sorted(), [0, 0.25, 0.5, 0.99, 1])
        #expect(Statistics.quantiles(shares, of: &values) == shares.map { Statistics.quantile($0, of: sorted) })
    }

    @Test("beyond the memory limits counts stay exact, and the report names the estimates")
    func estimates() async throws {
        var limits = Limits()
        (limits.ops.dataValues, limits.ops.distinctValueBytes, limits.ops.relatedRows) = (4_000, 0, 500)
        let text = "n,twice\n" + (0..<12_000).map { "\($0 == 7_000 ? 9_000_000 : $0),\(2 * $0)\n" }.joined() + "5,10\n"
        let table = try table(text, limits: limits)
        let summary = try #require(table.columns[0].summary)
        #expect(table.rows == 12_001 && (1_000...2_000).contains(table.quantileRows) && table.sampleRows < 600)
        #expect(summary.least == 0 && summary.greatest == 9_000_000 && abs(summary.median - 6_000) < 400)
        #expect(summary.outliers.isolated.map(\.line) == [7_002] && abs(table.columns[0].distinct - 12_000) < 400)
        #expect(table.repeatedRows.items.map { [$0.line, $0.firstLine] } == [[12_002, 7]])
        #expect(zip(table.columns[0].sample, table.columns[1].sample).count { 2 * $0 != $1 } <= 1)
        let evidence = try await run(ProfileTool(), ["data": .string(text)], in: TemporaryFolder(), limits: limits)
        #expect(evidence.notes.count { $0.contains("approximate") } == 2)
    }

    @Test("thousands of distinct values are counted exactly")
    func manyValues() throws {
        let rows = (0..<5_003).map { "\($0 % 3_000),name \($0 < 5_000 ? $0 : 4_990)\n" }
        let columns = try table("n,name\n" + rows.joined()).columns
        #expect(columns.map(\.distinct) == [3_000, 5_000] && columns.allSatisfy(\.isDistinctExact))
        #expect(columns[1].frequent.first?.text == "name 4990" && columns[1].frequent.first?.count == 4)
    }

    @Test("the end of a tail is counted, and only values beyond a gap are findings")
    func gaps() async throws {
        let values = (0..<400).map { 100 + $0 % 20 } + [150, 155, 160, -999, -999]
        let data = JSONValue.string("n\n" + values.map { "\($0)\n" }.joined())
        let evidence = try await run(OutliersTool(), ["data": data], in: TemporaryFolder())
        #expect(evidence.metric("outliers") == 5)
        #expect(evidence.findings.filter { $0.severity == .medium }.map(\.location.line) == [405, 406])
        let tail = (0..<400).map { 100 + $0 % 20 } + [125, 130, 136, 143, 150, 160]
        let smooth = try await run(
            OutliersTool(), ["data": .string("n\n" + tail.map { "\($0)\n" }.joined())], in: TemporaryFolder())
        #expect(smooth.metric("outliers") == 3 && smooth.findings.isEmpty)
    }

    @Test("a repeated key is quoted, and rows on one line are told apart by number")
    func repeatedKey() async throws {
        let rows = (0..<40).map { #"{"id":\#(min($0, 38)),"n":\#($0)}"# }
        let data = JSONValue.string("[\(rows.joined(separator: ","))]")
        let evidence = try await run(DuplicateRowsTool(), ["data": data], in: TemporaryFolder())
        #expect(evidence.findings.map(\.evidence) == ["id = 38, as on row 39 (this is row 40)"])
    }

    @Test("a repeated reference to another table is no duplicate key")
    func foreignKey() async throws {
        let text = "order_id,customer_id\n" + (0..<50).map { "\($0),\(min($0, 48))\n" }.joined()
        #expect(try await run(DuplicateRowsTool(), ["data": .string(text)], in: TemporaryFolder()).findings.isEmpty)
    }

    @Test("gzip is unpacked within the size limit, and a truncated file is refused")
    func gzip() throws {
        expectPlain(try table(bytes: packed([("a", Array(Self.plain.utf8))], as: .gzip)))
        let long = try packed([("a", Array(("n\n" + (0..<5_000).map { "\($0 % 9)\n" }.joined()).utf8))], as: .gzip)
        var limits = Limits()
        limits.dataBytes = 5_000
        let error = #expect(throws: AgentError.self) { try table(bytes: long, limits: limits) }
        #expect(error?.description.contains("limit of 5,000 bytes") == true)
        #expect(throws: AgentError.self) { try table(bytes: long.dropLast(20)) }
    }

    @Test("a workbook is read with its shared strings, date styles and gaps", arguments: [false, true])
    func workbook(is1904: Bool) throws {
        func row(_ number: Int, _ item: String, _ day: Int, _ price: String) -> String {
            #"<row r="\#(number)"><c r="B\#(number)" t="inlineStr"><is><t>\#(item)</t></is></c>"#
                + #"<c s="1"><v>\#(day - (is1904 ? 1_462 : 0))</v></c><c><f>1+1</f><v>\#(price)</v></c></row>"#
        }
        let parts = [
            "xl/workbook.xml": #"<workbook><workbookPr date1904="\#(is1904)"/><sheet name="Notes" r:id="n"/>"#
                + #"<sheet name="Prices" r:id="p"/></workbook>"#,
            "xl/_rels/workbook.xml.rels": #"<r><e Id="n" Type="/worksheet" Target="n.xml"/>"#
                + #"<e Id="p" Type="/worksheet" Target="/xl/p.xml"/><e Id="s" Type="/styles" Target="s.xml"/>"#
                + #"<e Id="t" Type="/sharedStrings" Target="t.xml"/></r>"#,
            "xl/s.xml":
                #"<s><numFmt numFmtId="164" formatCode="d/m/yy"/><cellXfs><xf/><xf numFmtId="164"/></cellXfs></s>"#,
            "xl/t.xml": "<sst><si><t>item</t></si><si><r><t>d</t></r><r><t>ay</t></r></si><si><t>price</t></si></sst>",
            "xl/n.xml": #"<s><row><c t="str"><v>Notes</v></c></row><row><c t="str"><v>none</v></c></row></s>"#,
            "xl/p.xml": #"<s><row r="2"><c r="B2" t="s"><v>0</v></c><c t="s"><v>1</v></c><c t="s"><v>2</v></c></row>"#
                + row(4, "tea", 46_095, "1200.5") + row(5, "rye", 46_114, "-3") + row(6, "oat", 46_132, "40") + "</s>",
        ]
        let table = try table(bytes: packed(parts.map { ($0.key, Array($0.value.utf8)) }, as: .zip))
        expectPlain(table)
        #expect(table.firstLine == 4 && table.notes == ["Sheets that were not analysed: Notes."])
    }

    @Test("each table of a directory or an archive is analysed", arguments: ["in", "in.zip", "in.tar.gz"])
    func severalTables(target: String) async throws {
        let files = [
            ("in/a.csv", Self.plain + "tea,2026-03-14,1200.50\n"), ("in/b/c.jsonl", "{\"n\":1}\n{\"n\":2}\n"),
            ("in/package.json", #"{"name":"x"}"#), ("in/broken.csv", "a\n\"b\"c\n"), ("in/README.md", "a,b\n1,2\n"),
        ].map { ($0, Array($1.utf8)) }
        let folder = try TemporaryFolder()
        for (path, bytes) in files { try folder.write(path, bytes: bytes) }
        try folder.link("in/link.csv", to: "a.csv")
        try folder.write("in.zip", bytes: packed(files, as: .zip))
        try folder.write("in.tar.gz", bytes: packed(files, as: .tarGzip))
        let profile = try await run(ProfileTool(), in: folder, target: target)
        #expect(profile.headline == "2 tables with 6 rows" && profile.coverage.share < 1)
        #expect(profile.notes.contains { $0.contains("in/broken.csv") })
        let repeats = try await run(DuplicateRowsTool(), in: folder, target: target)
        #expect(repeats.findings.map(\.location.description) == ["in/a.csv:5"])
    }

    @Test("damaged tables are read or refused without a crash")
    func damaged() {
        var generator = SeededGenerator(seed: 2)
        let alphabet = Array("\",;\n\r{}[]:\\u-.e(0€".utf8)
        let samples = [
            Self.plain + "Total,,1\n", #"{"r":[{"a":"\u00e4","b":{"c":[1]}},{"a":-1.5e3}]}"#, "{\"a\":1}\n{\"a\":2}",
        ]
        var outcomes: Set<Bool> = []
        for round in 0..<900 {
            var bytes = Array(samples[round % 3].utf8)
            for _ in 0...round % 4 {
                bytes[Int.random(in: bytes.indices, using: &generator)] = alphabet.randomElement(using: &generator)!
            }
            outcomes.insert((try? table(bytes: bytes.dropLast(round % 7))) != nil)
        }
        #expect(outcomes == [true, false])
    }
}
