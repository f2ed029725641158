import Bolt
import Testing

@testable import Node

@Suite("Neo4j settings")
struct GraphSettingsTests {
    private func read(_ overrides: String...) -> (settings: GraphSettings, problems: [String], printed: String) {
        var reader = SettingReader(
            ConfigurationSources(yaml: "log: {level: info}", environment: [:], overrides: overrides))
        let files = SettingFiles(canRead: { _ in true }, read: { $0 == "/password" ? "hunter2\n" : nil })
        let settings = GraphSettings(&reader, files: files)
        return (settings, reader.problems.map(\.setting), reader.effective.yaml)
    }

    @Test(
        "a URL is bolt:// or bolt+s:// with a host and an optional port",
        arguments: [
            ("bolt://db", "bolt://db:7687"), ("bolt://db:80/", "bolt://db:80"),
            ("bolt+s://[::1]", "bolt+s://[::1]:7687"),
            ("neo4j://db", "neo4j://db:7687"), ("neo4j+s://db", "neo4j+s://db:7687"),
            ("neo4j+ssc://db", nil), ("bolt://user:password@db", nil), ("bolt://db/amas", nil), ("db:7687", nil),
        ] as [(String, String?)])
    func urls(url: String, expected: String?) {
        let (settings, problems, _) = read("neo4j.url=\(url)")
        #expect(settings.bolt?.description == expected)
        #expect(problems == (expected == nil ? ["neo4j.url"] : []))
    }

    @Test("the password comes from one place and is not printed")
    func password() {
        let (file, text) = ("neo4j.password_file=/password", "neo4j.password=hunter2")
        for source in [file, text] {
            let (settings, _, printed) = read("neo4j.url=bolt://db", source)
            #expect(settings.bolt?.password == "hunter2" && !printed.contains("hunter2"))
        }
        #expect(read("neo4j.url=bolt://db", file, text).problems == ["neo4j.password"])
        #expect(read("neo4j.url=bolt://db", "neo4j.password_file=/missing").problems == ["neo4j.password_file"])
    }
}
