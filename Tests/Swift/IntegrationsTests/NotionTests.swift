import Egress
import Integrations
import JSON
import Testing

@Suite struct NotionTests {
    private static let (parent, page): (String, String) = (
        String(repeating: "1", count: 32), String(repeating: "2", count: 32)
    )
    private let notion: Integration = Integration(.notion, ["parent": .string(parent), "database": .string(parent)])
    private let created: PlatformResponse = reply(["id": .string(page)])
    private let source: [PlatformResponse] = [
        reply(["data_sources": [["id": .string(page)]]]),
        reply([
            "properties": [
                "Name": ["type": "title"], "Risk": ["type": "select"], "Count": ["type": "number"],
                "Key": ["type": "rich_text"],
            ]
        ]),
    ]

    @Test func aPageIsCreatedInStages() throws {
        let parameters: JSONValue = ["title": "T", "content": .string(String(repeating: "a\n\n", count: 150))]
        let run = try notion.perform("create_page", parameters, [created, reply([:])])
        #expect(run.lines == ["POST /v1/pages", "PATCH /v1/blocks/\(Self.page)/children"] && run.outcome == .done)
        #expect(run.writes.map { $0.json.elements("children").count } == [100, 52])
        let (first, second) = (
            reply(["results": run.writes[0].json[path: "children"]]), reply(["results": run.body[path: "children"]])
        )
        let old: JSONValue = [
            "type": "child_page", "id": .string(Self.parent), "created_time": "2025-01-01T00:00:00.000Z",
        ]
        let more = reply(["results": [old], "has_more": true, "next_cursor": "c"])
        let pages = reply(["results": [["type": "child_page", "id": .string(Self.page)]]])
        #expect(try notion.recover("create_page", parameters, [more, pages, first]).progress.first?["batch"] == 1)
        #expect(try notion.recover("create_page", parameters, [more, pages, second]).outcome == .absent)
        #expect(try notion.recover("create_page", parameters, progress: run.progress[0], [first]).outcome == .absent)
        #expect(try notion.recover("create_page", parameters, progress: run.progress[0], [second]).outcome == .done)
    }

    @Test func contentCannotPassForAMarker() throws {
        let parameters: JSONValue = ["page": .string(Self.page), "content": "amas:\(marker)"]
        let blocks = try notion.perform("append_blocks", parameters).body.elements("children")
        #expect(try notion.recover("append_blocks", parameters, [reply(["results": [blocks[0]]])]).outcome == .absent)
        #expect(try notion.recover("append_blocks", parameters, [reply(["results": [blocks[1]]])]).outcome == .done)
    }

    @Test func anEntryGetsTypedProperties() throws {
        let (action, parameters): (String, JSONValue) = (
            "create_database_entry", ["title": "T", "properties": ["Risk": "high", "Count": "3"]]
        )
        let keyed = Integration(.notion, ["database": .string(Self.parent), "marker_property": "Key"])
        let body = try keyed.perform(action, parameters, source).body
        #expect(body["parent"] == ["data_source_id": .string(Self.page)] && body["children"] == nil)
        #expect(
            body[path: "properties.Risk"] == ["select": ["name": "high"]] && body[path: "properties.Count.number"] == 3)
        #expect(body.all("content") == ["T", .string(marker)])
        let entries = reply(["results": [["id": .string(Self.page)]]])
        let found = try keyed.recover(action, parameters, source + [entries])
        #expect(found.outcome == .done && found.requests[2].json.string("filter.rich_text.equals") == marker)
        let incomplete = reply(["results": [], "request_status": ["type": "incomplete"]])
        #expect(try keyed.recover(action, parameters, source + [incomplete]).outcome == .inconclusive)

        let blocks = reply(["results": try notion.perform(action, parameters, source).body[path: "children"]])
        #expect(try notion.recover(action, parameters, source + [entries, blocks]).outcome == .done)
        #expect(try notion.recover(action, parameters, source + [entries, reply(["results": []])]).outcome == .absent)
        #expect(try notion.perform(action, ["title": "T", "properties": ["Other": 1]], source).outcome == .refused)
    }

    @Test func anUpdateClearsThePageBeforeItAppends() throws {
        let parameters: JSONValue = ["page": .string(Self.page), "title": "T", "content": "a"]
        let run = try notion.perform("update_page", parameters, [reply(["results": []]), created, created, created])
        #expect(
            run.writes.map(\.path) == [
                "/v1/pages/\(Self.page)", "/v1/pages/\(Self.page)/markdown", "/v1/blocks/\(Self.page)/children",
            ])
        #expect(try run.outcome == .done && notion.recover("update_page", parameters).outcome == .idempotent)
        let entry = try notion.perform(
            "update_database_entry", ["page": .string(Self.page), "properties": ["Risk": ""]], [source[1]])
        #expect(entry.body == ["properties": ["Risk": ["select": .null]]])
        #expect(try notion.perform("update_page", ["page": "../users", "title": "T"]).outcome == .refused)
    }

    @Test func theHandshakeOffersItsToken() {
        let webhook = Webhook(headers: [], body: Array(#"{"verification_token":"secret_abc"}"#.utf8), now: now)
        let reception = notion.connector.receive(webhook, for: Integration(.notion, credentials: [:]).account)
        let token: Secret? = if case .offer(let token) = reception { token } else { nil }
        #expect(token == Secret("secret_abc"))
    }

    @Test func eventsOfBotsAreDropped() throws {
        func count(_ integration: Integration, _ author: JSONValue) throws -> Int {
            try integration.events(["id": "e", "type": "page.created", "authors": [author]]).count
        }
        let known = Integration(.notion, ["bot_user": "b-1"])
        #expect(try count(notion, ["type": "person"]) == 1 && count(notion, ["type": "bot"]) == 0)
        #expect(
            try count(known, ["type": "bot", "id": "b-2"]) == 1 && count(known, ["type": "bot", "id": "b-1"]) == 0)
    }
}
