import APICore
import Foundation
import Raft
import RaftServer
import Testing
import WriteAheadLog

@testable import Node

@Suite("Configuration")
struct ConfigurationTests {
    private static let lines = [
        "cluster:",
        "  id: c1",
        "  node: 1",
        "  data_folder: /data",
        "  listen: \"127.0.0.1:7000\"",
        "  insecure: true",
        "  members:",
        "    - {id: 1, name: a, peer: \"127.0.0.1:7000\"}",
        "http:",
        "  listen: \"127.0.0.1:8000\"",
        "  api_key_file: /key",
    ]

    /// A file of these lines, with a workspace at its end unless they have one.
    private static func text(_ lines: [String]) -> String {
        let hasWorkspace = lines.contains { $0.hasPrefix("workspace:") }
        return (lines + (hasWorkspace ? [] : ["workspace: {roots: [/w]}"])).joined(separator: "\n")
    }

    /// The problems of a good file after changes to its lines, counted from one.
    private func problems(
        _ changes: [Int: String] = [:], adding more: [String] = [], environment: [String: String] = [:],
        overrides: [String] = [], canRead: @escaping (String) -> Bool = { _ in true }
    ) -> [String] {
        var lines = Self.lines + more
        for (number, line) in changes { lines[number - 1] = line }
        let sources = ConfigurationSources(
            yaml: Self.text(lines), environment: environment, overrides: overrides)
        do {
            _ = try NodeConfiguration(sources, secret: { _ in nil }, canRead: canRead)
            return []
        } catch {
            return error.description.split(separator: "\n").dropFirst().map { String($0.dropFirst(2)) }
        }
    }

    private func configuration(_ yaml: String, _ environment: [String: String] = [:]) throws -> NodeConfiguration {
        let sources = ConfigurationSources(yaml: yaml, environment: environment, overrides: [])
        return try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true })
    }

    @Test("a good file has no problem")
    func good() { #expect(problems().isEmpty) }

    @Test("the smallest log segment holds the largest frame")
    func segmentSize() throws {
        let name = "AMAS_CLUSTER_SEGMENT_MEGABYTES"
        #expect(try configuration(Self.text(Self.lines)).raftServer().segmentBytes == 64 << 20)
        let smallest = try configuration(Self.text(Self.lines), [name: "17"]).raftServer().segmentBytes
        #expect(smallest == 17 << 20)
        #expect(DurableLog.Limits(segmentBytes: smallest).problems.isEmpty)
        #expect(!DurableLog.Limits(segmentBytes: 16 << 20).problems.isEmpty)
        #expect(problems(environment: [name: "16"]).count == 1)
    }

    @Test("three mistakes are three lines, each naming its setting and where it was written")
    func threeMistakes() {
        let found = problems(
            [10: "  listen: nowhere"], environment: ["AMAS_EXECUTOR_SLOTS": "many"], overrides: ["log.level=loud"])
        #expect(
            found == [
                "http.listen (line 10): must be host:port, not nowhere",
                "executor.slots (AMAS_EXECUTOR_SLOTS): must be a whole number from 0 to 4096, not many",
                "log.level (--set): is not a log level: loud",
            ])
    }

    @Test("a flag has YAML's spellings, and an amount of dollars may have decimals")
    func spellings() {
        #expect(problems([6: "  insecure: True"], overrides: ["router.daily_usd=2.50"]) == [])
        #expect(problems(overrides: ["router.daily_usd_per_key=nan"]).count == 1)
    }

    @Test("a setting that nobody knows is named with its line, and the one that was meant")
    func unknown() {
        #expect(
            problems(adding: ["executor:", "  slotz: 3"])
                == ["executor.slotz (line 13): unknown setting, did you mean executor.slots?"])
        #expect(problems(adding: ["colour: red"]) == ["colour (line 12): unknown setting"])
        #expect(
            problems([8: "    - {id: 1, name: a, peer: \"127.0.0.1:7000\", rack: 3}"])
                == ["cluster.members[0].rack (line 8): unknown setting"])
        #expect(problems(overrides: ["executor.slotz=3"]).first?.hasPrefix("executor.slotz (--set): unknown") == true)
    }

    @Test("a variable that is almost a setting's name is a mistake, one of another program is not")
    func unknownVariable() {
        #expect(
            problems(environment: ["AMAS_HTTP_LISTN": "x", "AMAS_URL": "http://a", "AMAS_TOKEN": "t", "PATH": "/bin"])
                == ["AMAS_HTTP_LISTN (AMAS_HTTP_LISTN): unknown setting, did you mean AMAS_HTTP_LISTEN?"])
    }

    @Test(
        "what is of another kind than its setting is refused",
        arguments: [
            (
                ["executor:", "  slots: 1.5"],
                "executor.slots (line 13): must be a whole number from 0 to 4096, not 1.5"
            ),
            (["executor:", "  slots: [1]"], "executor.slots (line 13): must be a single value"),
            (["executor: 7"], "executor (line 12): must be a mapping of settings, not a single value"),
            (["workspace:", "  roots: {a: b}"], "workspace.roots (line 13): must be a list"),
            (
                ["workspace:", "  roots:", "    - /a", "    - [b]"],
                "workspace.roots (line 15): must be a list of single values"
            ),
            (["log:", "  format: xml"], "log.format (line 13): must be json or text, not xml"),
            (
                ["egress:", "  allow_private: [everything]"],
                "egress.allow_private (line 13): is not an address range such as 10.0.0.0/8: everything"
            ),
            (
                ["egress:", "  name_servers: [\"192.0.2.1:5353\", 192.0.2.1, \"ns.example.org\"]"],
                "egress.name_servers (line 13): is not an IPv4 address with an optional port: ns.example.org"
            ),
            (["registries:", "  rdap: dns.json"], "registries.rdap (line 13): is not an http or https URL"),
        ])
    func kinds(lines: [String], problem: String) { #expect(problems(adding: lines) == [problem]) }

    @Test("every number is taken at both ends of its range and refused just past them")
    func ranges() {
        let numbers = Setting.all.compactMap { setting -> (Setting, ClosedRange<Int>)? in
            if case .integer(let range) = setting.kind { (setting, range) } else { nil }
        }
        #expect(numbers.count >= 8)
        for (setting, range) in numbers {
            for value in [range.lowerBound, range.upperBound] {
                let found = problems(overrides: ["\(setting.key)=\(value)"])
                #expect(!found.contains { $0.contains("whole number") }, "\(setting.key)=\(value)")
            }
            for value in [range.lowerBound - 1, range.upperBound + 1] {
                let found = problems(overrides: ["\(setting.key)=\(value)"])
                #expect(
                    found.contains { $0.hasPrefix("\(setting.key) (--set): must be a whole number") },
                    "\(setting.key)=\(value)")
            }
        }
    }

    @Test("what must be set and is not is named, be it missing or empty")
    func missing() {
        let files = ["cluster.certificate", "cluster.private_key", "cluster.authorities"]
        let required = Setting.all.filter { $0.standard == nil && !files.contains($0.key) }.map(\.key)
        let sources = ConfigurationSources(yaml: nil, environment: [:], overrides: [])
        do {
            _ = try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true })
            Issue.record("nothing is a configuration")
        } catch {
            for key in required { #expect(error.problems.contains { $0.setting == key && $0.origin == nil }, "\(key)") }
        }
        for key in [
            "cluster.id", "cluster.node", "cluster.data_folder", "cluster.listen", "http.api_key_file",
            "executor.slots",
        ] {
            #expect(problems(overrides: ["\(key)="]).contains { $0.hasPrefix("\(key) (--set): is empty") }, "\(key)")
        }
    }

    @Test("a route has a limit of its own by its name in the API's document")
    func routeLimits() throws {
        let lines = Self.lines + ["  route_limits: [list_tasks=0, create_task=600]"]
        let http = try configuration(Self.text(lines)).http
        #expect(http.rates.routes == ["create_task": 600, "list_tasks": 0])
        for wrong in ["create_task", "create_task=", "=5", "create_task=-1", "a=b=1"] {
            let found = problems(overrides: ["http.route_limits=\(wrong)"])
            #expect(
                found.count == 1 && found[0].hasPrefix("http.route_limits (--set): must be operationId="), "\(found)")
        }
    }

    @Test("members: ids, names and peer addresses once, an odd number, this node among them")
    func members() {
        #expect(problems([8: Self.lines[7] + "\n" + Self.lines[7]]).count == 4)
        #expect(problems([3: "  node: 2"]) == ["cluster.node (line 3): 2 is not in cluster.members"])
        #expect(problems([8: "    - {id: 1, name: a}"]).first == "cluster.members[0].peer (line 8): must be host:port")
    }

    @Test("clients and members have a port each")
    func listeners() {
        let found = problems(overrides: ["http.listen=127.0.0.1:7000"])
        #expect(found == ["http.listen (--set): must differ from cluster.listen"])
    }

    @Test("administration has an address of its own, or none")
    func administration() throws {
        #expect(
            problems(overrides: ["http.admin_listen=127.0.0.1:8000"])
                == ["http.admin_listen (--set): must differ from http.listen"])
        #expect(
            problems(overrides: ["http.admin_listen=127.0.0.1:7000"])
                == ["http.admin_listen (--set): must differ from cluster.listen"])
        #expect(try configuration(Self.text(Self.lines)).http.administration == nil)
    }

    @Test("the certificate for clients comes with its key, and both can be read")
    func clientCertificate() {
        #expect(
            problems(overrides: ["http.tls.certificate=/c"])
                == ["http.tls.key: is not set: http.tls.certificate and http.tls.key must be set together"])
        let whole = ["http.tls.certificate=/c", "http.tls.key=/k"]
        #expect(problems(overrides: whole).isEmpty)
        #expect(problems(overrides: whole, canRead: { $0 != "/k" }) == ["http.tls.key (--set): cannot be read: /k"])
    }

    @Test("proxies on the node's own host are trusted unless others are named, or none")
    func trustedProxies() throws {
        let standard = try configuration(Self.text(Self.lines)).http.trustedProxies
        #expect(standard.map { "\($0)" } == ["127.0.0.0/8", "::1/128"])
        #expect(
            try configuration(Self.text(Self.lines), ["AMAS_HTTP_TRUSTED_PROXIES": ""]).http.trustedProxies.isEmpty)
        #expect(
            problems(overrides: ["http.trusted_proxies=10.0.0.0/8,balancer"])
                == ["http.trusted_proxies (--set): is not an address range such as 10.0.0.0/8: balancer"])
        #expect(
            problems(overrides: ["http.trusted_header=Via"])
                == ["http.trusted_header (--set): must be X-Forwarded-For or Forwarded, not Via"])
    }

    @Test("only whole origins that nobody on the way can speak for may be allowed")
    func allowedOrigins() {
        #expect(problems(overrides: ["http.allowed_origins=https://ops.example.org,http://localhost:3000"]).isEmpty)
        for bad in [
            "*", "null", "ops.example.org", "http://ops.example.org", "https://*.example.org", "https://a.example/",
            "https://", "https://OPS.example.org",
        ] {
            let found = problems(overrides: ["http.allowed_origins=\(bad)"])
            #expect(found.first?.hasPrefix("http.allowed_origins (--set): is not an https origin") == true, "\(bad)")
        }
    }

    @Test("certificates come together, and not with plaintext")
    func certificates() {
        #expect(problems([6: ""]) == ["cluster.certificate: is not set; create one with `amas certs`"])
        #expect(problems([6: "  certificate: /c"]).count == 1)
        let whole = ["cluster.certificate=/c", "cluster.private_key=/k", "cluster.authorities=/a"]
        #expect(problems(overrides: whole) == ["cluster.insecure (line 6): conflicts with the configured certificate"])
        #expect(problems([6: ""], overrides: whole).isEmpty)
    }

    @Test("a file that is not there is named before anything starts")
    func files() {
        #expect(problems(canRead: { $0 != "/key" }) == ["http.api_key_file (line 11): cannot be read: /key"])
    }

    @Test("later sources win: the file, the environment, then flags")
    func precedence() throws {
        let yaml = Self.text(Self.lines + ["log:", "  level: debug"])
        #expect(try configuration(yaml).logLevel == "debug")
        #expect(try configuration(yaml, ["AMAS_LOG_LEVEL": "error"]).logLevel == "error")
        let sources = ConfigurationSources(
            yaml: yaml, environment: ["AMAS_LOG_LEVEL": "error"], overrides: ["log.level=trace"])
        #expect(try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true }).logLevel == "trace")
    }

    @Test("lists and members can be given in the environment")
    func environmentLists() throws {
        let read = try configuration(
            Self.text(Self.lines),
            [
                "AMAS_WORKSPACE_ROOTS": "/a,/b",
                "AMAS_CLUSTER_MEMBERS": "[{id: 1, name: x, peer: \"h:1\"}]",
            ])
        #expect(read.workspaceRoots == ["/a", "/b"])
        #expect(read.members.map(\.name) == ["x"])
    }

    @Test("of a known provider the name is enough, and those that are not named are known but not asked")
    func knownProviders() throws {
        let read = try configuration(Self.text(Self.lines + ["providers:", "  - id: ollama"]))
        #expect(read.providers.count == 1 && read.knownProviders.count == 17)
        #expect(read.description.contains("model: \"phi3:3.8b\""))
        #expect(try configuration(Self.text(Self.lines)).providers.isEmpty)
        #expect(
            problems(adding: ["providers:", "  - id: groq"]) == ["providers[0].api_key_env (line 13): contains no key"])
    }

    @Test("one mistake in a provider hides none of the others, and each has its own line")
    func providerMistakes() {
        let lines = [
            "providers:", "  - id: ollama", "    tier: best", "    modle: m", "  - groq", "  - id: ollama",
            "    sampling: 3", "    concurrent_requests: 0",
        ]
        let found = problems(adding: lines)
        for problem in [
            "providers[0].modle (line 15): is not a known field", "providers[0].tier (line 14): must be a whole number",
            "providers[2].sampling (line 18): must be true or false",
        ] { #expect(found.contains(problem), "\(found)") }
        for place in [
            "providers[1].id (line 16): ", "providers[2].concurrent_requests (line 19): ",
            "providers[2].id (line 17): ",
        ] { #expect(found.contains { $0.hasPrefix(place) }, "\(place) \(found)") }
        #expect(problems(adding: ["providers: {id: groq}"]) == ["providers (line 12): must be a list"])
    }

    @Test("without a folder to read no node starts, and the check says so")
    func noWorkspace() {
        #expect(problems(adding: ["workspace: {}"]) == ["workspace.roots: is not set"])
        #expect(problems(adding: ["workspace: {roots: []}"]) == ["workspace.roots (line 12): is empty"])
    }

    @Test("a file may take the place of the known providers, if it is right")
    func catalogue() throws {
        func read(_ catalogue: String?) throws -> NodeConfiguration {
            let yaml = Self.text(Self.lines + ["providers:", "  - id: mine", "providers_catalogue: /c"])
            let sources = ConfigurationSources(yaml: yaml, environment: [:], overrides: [])
            return try NodeConfiguration(
                sources, secret: { _ in nil }, canRead: { _ in true }, read: { $0 == "/c" ? catalogue : nil })
        }
        let entry = "- {id: mine, tier: 1, dialect: ollama, base_url: \"http://h:1\", model: m}"
        let configuration = try read(entry)
        #expect(configuration.providers.count == 1 && configuration.knownProviders.count == 1)
        for bad in [nil, "a: b", "- {id: mine, modle: m}"] {
            #expect(throws: ConfigurationError.self) { try read(bad) }
        }
    }

    @Test("what is not YAML is one problem with its place")
    func notYAML() {
        let sources = ConfigurationSources(yaml: "a: [", environment: [:], overrides: [])
        #expect(sources.problems.count == 1)
        #expect(sources.problems.first?.message.hasPrefix("is not valid YAML") == true)
        #expect(throws: ConfigurationError(problems: sources.problems)) {
            try NodeConfiguration(sources, secret: { _ in nil }, canRead: { _ in true })
        }
    }

    @Test("the printed configuration reads back as itself, and has no secret in it")
    func roundTrip() throws {
        let url = "postgresql://u:hunter2@h/db"
        let yaml = Self.lines + ["postgres:", "  url: \"\(url)\"", "workspace:", "  roots: [/a]"]
        let first = try configuration(yaml.joined(separator: "\n"))
        #expect(!first.description.contains("hunter2"))
        let second = try configuration(first.description.replacing("\"***\"", with: "\"\(url)\""))
        #expect(second.description == first.description)
    }

    @Test(
        "printed text reads back as the same text",
        arguments: ["plain", "no", "null", "12", "a: b # c", "*star", "quote\" and \\", "é"])
    func printedText(_ text: String) throws {
        let first = try configuration(Self.text(Self.lines), ["AMAS_NEO4J_USER": text])
        var reader = SettingReader(ConfigurationSources(yaml: first.description, environment: [:], overrides: []))
        #expect(reader.text("neo4j.user") == text)
        #expect(reader.problems.isEmpty)
    }

    @Test("every setting in the table is read and printed")
    func complete() throws {
        let text = try configuration(Self.text(Self.lines)).description
        let printed =
            ["cluster.insecure"]
            + Setting.all.map(\.key).filter {
                !["cluster.certificate", "cluster.private_key", "cluster.authorities"].contains($0)
            }
        for key in printed {
            let name = key.split(separator: ".").last.map(String.init) ?? key
            #expect(text.contains("\(name):"), "\(key)")
        }
    }
}
