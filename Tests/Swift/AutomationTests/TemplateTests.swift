import Integrations
import JSON
import Testing

@testable import Automation

@Suite("Templates and filters")
struct TemplateTests {
    private static let context: JSONValue = [
        "event": [
            "number": 7, "title": "Fix {{event.number}}", "labels": ["bug", "ui"], "draft": false, "fields": [:],
            "body": "",
        ]
    ]

    @Test("a sole placeholder keeps its type, and a value is never read as a template")
    func render() {
        let template: JSONValue = [
            "n": "{{ event.number }}", "t": ["#{{event.number}} {{event.title}} {{event.labels}}{{event.none}}"],
            "l": "{{event.labels.1}}",
        ]
        #expect(
            Template.render(template, with: Self.context) == [
                "n": 7, "t": ["#7 Fix {{event.number}} bug, ui"], "l": "ui",
            ])
    }

    @Test("a value in Markdown stays text, and a text parameter gets text")
    func parameters() {
        let (fields, hostile) = (
            [Field("body", .markdown, ""), Field("id", .text, "")], "[x](https://evil.example) @all"
        )
        let rendered = Template.render(
            ["body": "**{{a}}**", "id": "{{n}}"], for: fields, with: ["a": .string(hostile), "n": 7])
        #expect(
            rendered == ["body": "**\(MarkdownText.escaped(hostile))**", "id": "7"]
                && MarkdownText.escaped(hostile) != hostile)
    }

    @Test(
        "mistakes are found when a template is saved",
        arguments: [
            ("{{event.titel}}", "event has body, draft"), ("{{evnt.title}}", "paths start with event"),
            ("{{event.title", "without }}"),
            ("{{#if x}}", "not a path"), ("{{event.fields.Any.thing}} {{event.labels.3}}", nil),
        ])
    func faults(text: String, message: String?) {
        let faults = Template.faults(in: ["a": [.string(text)]], named: "task", examples: [Self.context])
        #expect(faults.map(\.field) == (message == nil ? [] : ["task.a[0]"]))
        #expect(faults.allSatisfy { $0.message.contains(message ?? "") })
    }

    private static let filters: [(JSONValue, Bool)] = [
        ([:], true), (["event.number": 7, "event.draft": false], true),
        (["event.number": 7, "event.draft": true], false),
        (["event.number": [1, 7.0]], true), (["event.number": "7"], false), (["event.labels": "ui"], true),
        (["event.labels": ["not": ["ui", "x"]]], false),
        (["event.title": ["prefix": "Fix", "contains": "number"]], true),
        (["event.number": ["min": 7, "max": 7]], true), (["event.number": ["min": 8]], false),
        (["event.body": ["exists": true]], false), (["event.fields.x": ["exists": false]], true),
    ]

    @Test("a filter matches if all its conditions hold", arguments: filters)
    func filter(filter: JSONValue, matches: Bool) {
        #expect(Filter.faults(in: filter, examples: [Self.context]).isEmpty)
        #expect((Filter.mismatch(filter, in: Self.context) == nil) == matches)
    }

    @Test("a filter's mistakes are named")
    func filterFaults() {
        let filter: JSONValue = [
            "event.nope": 1, "event.title": ["regex": "."], "event.number": ["not": ["min": "1"]], "event.labels": [],
        ]
        #expect(Filter.faults(in: filter, examples: [Self.context]).count == 4)
    }

    @Test(
        "an event cannot choose a path or a repository",
        arguments: [
            ("{{event.git_target}}", true), ("git+https://host/a.git#{{event.title}}", true),
            ("https://{{event.title}}", true),
            ("{{event.title}}", false), ("src/{{event.title}}", false), ("git+https://host/{{event.title}}.git", false),
            ("upload:{{event.title}}", false),
        ])
    func targets(target: String, isAllowed: Bool) {
        #expect((TaskTemplate.objection(toTarget: .string(target), with: Self.context) == nil) == isAllowed)
    }
}
