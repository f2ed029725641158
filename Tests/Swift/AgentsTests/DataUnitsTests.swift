import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

@Suite("Currencies and units in tables")
struct DataUnitsTests {
    @Test("a column with several currencies has statistics for each, and none for all")
    func currencies() async throws {
        let text = "item,price\ntea,£10\ntea,10 €\nrye,£30\n"
        let read = try table(text)
        #expect(read.columns[1].summary == nil && read.columns[1].distinct == 3 && read.repeatedRows.count == 0)
        let evidence = try await run(ProfileTool(), ["data": .string(text)], in: try TemporaryFolder())
        #expect(evidence.findings.map { "\($0.location.line): \($0.evidence)" } == ["3: price has values in £, €"])
        #expect(evidence.tables.last?.rows.first == ["price", "£", "2", "10", "20", "30"])
    }

    @Test(
        "units in the values or in another column are noted",
        arguments: [
            ("n,mass\n1,2 kg\n2,500g\n3,4 lb", "(g, kg, lb)"), ("n,fee\n1,USD 2\n2,5 CHF\n3,$4", "($, CHF, USD)"),
            ("n,rate\n1,12%\n2,0.3\n3,7%", "2 of 3 numbers"), ("n,off\n1,5%\n2,$5", "($, %)"),
            ("fee,currencyCode\n1,eur\n2,jpy", "currencyCode: eur, jpy"), ("n,per\n1,kg\n2,lb", "per: kg, lb"),
        ])
    func noted(text: String, expected: String) throws {
        let notes = try table(text).unitNotes
        #expect(notes.count == 1 && notes[0].contains(expected), "\(notes)")
    }

    @Test(
        "one unit, codes and categories need no note",
        arguments: ["n,fee\n1,$2\n2,3", "n,seat\n1,2A\n2,3B", "n,size\n1,s\n2,m\n3,l", "n,business unit\n1,HR\n2,IT"])
    func uniform(text: String) throws { #expect(try table(text).unitNotes.isEmpty) }

    @Test("a baseline in another currency is not compared")
    func drift() async throws {
        let folder = try TemporaryFolder()
        try folder.write("old.csv", "fee\n$1\n$2\n")
        let evidence = try await run(DriftTool(), ["data": "fee\n¥150\n¥300\n", "baseline": "old.csv"], in: folder)
        #expect(evidence.findings.isEmpty)
        #expect(evidence.uncheckedParts == ["drift of fee (different units or currencies: $, ¥)"])
    }
}
