import Integrations
import JSON
import PlantedFaults
import TestSupport
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import WebAgents

@Suite("Objects between platforms")
struct PlatformMappingTests {
    private func map(
        _ from: IntegrationPlatform, _ to: IntegrationPlatform, object: String? = nil, destination: String? = "X",
        limits: Limits = Limits()
    ) async throws -> (evidence: Evidence, body: JSONValue) {
        var arguments: [String: JSONValue] = [
            "from": .string(from.rawValue), "to": .string(to.rawValue),
            "object": .string(object ?? PlatformObjects.all[from] ?? ""),
        ]
        arguments["destination"] = destination.map { .string($0) }
        let evidence = try await run(
            MappingTool(), JSONValue(members: arguments), in: try TemporaryFolder(), limits: limits)
        let text = try #require(evidence.artifacts.first?.content)
        return (evidence, try AgentJSON.decode(JSONValue.self, from: text.utf8))
    }

    @Test("what an object is about arrives on every platform, and nothing that it demands is missing")
    func everyPair() async throws {
        for from in IntegrationPlatform.allCases {
            for to in IntegrationPlatform.allCases {
                let (evidence, _) = try await map(from, to)
                let text = evidence.artifacts[0].content
                #expect(text.contains(from == .salesforce ? "Lovelace" : "Checkout"), "\(from) to \(to): \(text)")
                #expect(text.contains("voucher"), "\(from) to \(to): \(text)")
                let needs = evidence.findings.filter { $0.rule == "mapping.required" }.map(\.evidence)
                // Only a lead has a company, and a failed workflow nobody behind it.
                #expect(to == .salesforce || needs.isEmpty, "\(from) to \(to): \(needs)")
                #expect(from != .salesforce || needs.isEmpty)
            }
        }
    }

    @Test("an issue of GitHub becomes one of Jira with its forms; what has no place there is listed at its line")
    func issue() async throws {
        let (evidence, body) = try await map(.github, .jira, destination: "SHOP")
        let fields = try #require(body["fields"])
        #expect(fields["summary"] == "Checkout fails for carts without a voucher")
        #expect(fields["labels"] == ["bug", "good-first-issue"] && fields["issuetype"] == ["name": "Bug"])
        #expect(fields["project"] == ["key": "SHOP"] && fields["duedate"] == "2026-03-31")
        let description = fields["description"]?["content"]?.arrayValue ?? []
        #expect(
            description.compactMap { $0["type"]?.stringValue } == [
                "heading", "orderedList", "paragraph", "bulletList", "codeBlock", "paragraph",
            ])
        let planted: Set<Planted> = [
            Planted("mapping.no-place", "object", 7), Planted("mapping.no-place", "object", 8),
            Planted("mapping.no-place", "object", 6), Planted("mapping.no-place", "object", 9),
            Planted("mapping.no-place", "object", 11),
        ]
        let score = DetectionScore(planted: planted, found: evidence.planted)
        print("integration_agent, mapping: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(Set(evidence.findings.map(\.evidence)).isSuperset(of: ["state: open", "milestone.title: Spring"]))
        let words = "jira-issue.json for POST /rest/api/3/issue, from an issue of GitHub"
        #expect(evidence.headline == "\(words): 5 fields of 11 without a place")
    }

    @Test("a lead has a message of its own, and an issue without a person makes no lead")
    func lead() async throws {
        let (_, message) = try await map(.salesforce, .slack, destination: "C024BE91L")
        #expect(message["channel"] == "C024BE91L" && message["text"] == "Ada Lovelace, Analytical Engines")
        let (evidence, lead) = try await map(.jira, .salesforce)
        #expect(lead["FirstName"] == "Ada" && lead["LastName"] == "Lovelace" && lead["Email"] == "ada@example.com")
        #expect(evidence.findings.first?.evidence == "Company is missing: the object names none")
        let (same, copy) = try await map(.salesforce, .salesforce)
        #expect(copy["Status"] == "Open - Not Contacted" && copy["Company"] == "Analytical Engines")
        #expect(same.findings.map(\.evidence) == ["Region__c: EU"])
    }

    @Test("the comment of an event arrives on every platform", arguments: IntegrationPlatform.allCases)
    func comments(to: IntegrationPlatform) async throws {
        let events: [(IntegrationPlatform, String)] = [
            (.github, #"{"issue": {"title": "A"}, "comment": {"body": "Ship it", "user": {"login": "grace"}}}"#),
            (.github, #"{"pull_request": {"title": "A"}, "review": {"body": "Ship it", "user": {"login": "grace"}}}"#),
            (.jira, #"{"issue": {"fields": {"summary": "A"}}, "comment": {"body": "Ship it", "author": {"displayName": "grace"}}}"#),
        ]
        for (from, event) in events {
            let evidence = try await map(from, to, object: event).evidence
            #expect(evidence.artifacts[0].content.contains("Ship it") && evidence.artifacts[0].content.contains("grace"))
            #expect(evidence.metric("lost_fields") == 0)
        }
    }

    @Test("unknown fields and further objects are reported, without their values")
    func unread() async throws {
        let list = #"[{"token": "t0ps3cret", "event": {"text": "A", "pinned": true, "x": null, "polls": [{"q": "B"}]}}, {}]"#
        let evidence = try await map(.slack, .n8n, object: list).evidence
        #expect(evidence.findings.map(\.evidence) == ["event.pinned, event.polls.q"] && evidence.metric("lost_fields") == 2)
        #expect(evidence.notes.last?.hasSuffix(": token.") == true && !"\(evidence)".contains("t0ps3cret"))
        #expect(evidence.uncheckedParts == ["1 further object in the list (only the first is translated)"])
    }

    @Test("without a destination the request says what it lacks")
    func destination() async throws {
        let places: [(IntegrationPlatform, String)] = [
            (.slack, "channel"), (.notion, "parent"), (.jira, "fields.project"),
        ]
        for (platform, place) in places {
            let findings = try await map(.n8n, platform, destination: nil).evidence.findings
            #expect(findings.first?.rule == "mapping.required" && findings.first?.evidence.hasPrefix(place) == true)
        }
        #expect(try await map(.n8n, .notion, destination: "data_source:7").body["parent"] == ["data_source_id": "7"])
    }

    @Test("text keeps its forms from notation to notation and back")
    func notations() throws {
        let text = """
            # Steps

            1. Fill a _cart_
            2. **Pay**

            See [the trace](https://example.com/t/1), `a < b` & ~~more~~

            - one
                - two

            > quoted

            ```swift
            let a = b < c
            ```

            ---
            """
        let rich = RichText(markdown: text)
        #expect(rich.markdown == text)
        func node(_ value: JSONValue) throws -> DocumentNode {
            try #require(try DocumentNode.read(AgentJSON.encode(value), named: "", limits: Limits()).first)
        }
        #expect(RichText(jira: try node(rich.jira)) == rich)
        #expect(RichText(notion: try node(.array(rich.notionBatches[0])).elements) == rich)
        let slack = RichText(slack: "*Pay* _fails_ for a_b * 2 &lt; 3, see <https://example.com|it>, <#C1|shop>\n• `x`")
        #expect(slack.markdown == "**Pay** _fails_ for a_b \\* 2 \\< 3, see [it](https://example.com), #shop\n\n- `x`")
        #expect(slack.slack == "*Pay* _fails_ for a_b * 2 &lt; 3, see <https://example.com|it>, #shop\n\n• `x`")
    }

    @Test("a long text is cut to what the platform and the result take, and that is said")
    func long() async throws {
        let words = String(repeating: "A sentence with a voucher in it.\\n\\n", count: 1_500)
        let object = "{\"title\": \"\(String(repeating: "Long ", count: 60))\", \"body\": \"\(words)\"}"
        var limits = Limits()
        let (evidence, body) = try await map(.github, .jira, object: object, limits: limits)
        #expect(evidence.findings.filter { $0.rule == "mapping.shortened" }.count == 2)
        #expect(body["fields"]?["summary"]?.stringValue?.utf16.count == 255)
        let size = try AgentJSON.encode(evidence.artifacts[0]).count
        #expect(size <= limits.artifactBytes)
        limits.artifactBytes = size
        #expect(try await map(.github, .jira, object: object, limits: limits).evidence.artifacts == evidence.artifacts)
        limits.artifactBytes = size - 1
        let shorter = try await map(.github, .jira, object: object, limits: limits).evidence.artifacts[0]
        #expect(shorter.content.utf8.count < size)
    }

    @Test("broken objects end in an error or a request, never in a crash", .timeLimit(.minutes(2)))
    func malformed() async throws {
        var generator = SeededGenerator(seed: 5)
        for platform in IntegrationPlatform.allCases {
            let bytes = Array((PlatformObjects.all[platform] ?? "").utf8)
            for _ in 0..<20 {
                var broken = bytes
                for _ in 0..<3 {
                    let place = Int.random(in: 0..<broken.count, using: &generator)
                    let sign = Array("{}[]\",:1-<*`".utf8).randomElement(using: &generator) ?? 0
                    broken[place] = sign
                }
                let to = IntegrationPlatform.allCases.randomElement(using: &generator) ?? .jira
                _ = try? await map(platform, to, object: String(decoding: broken, as: UTF8.self))
            }
        }
    }
}
