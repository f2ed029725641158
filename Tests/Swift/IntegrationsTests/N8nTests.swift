import Egress
import Integrations
import JSON
import Testing

@Suite struct N8nTests {
    private let n8n: Integration = Integration(.n8n)

    @Test func aWebhookIsSignedAndGetsNoAPIKey() throws {
        let node: JSONValue = [
            "type": "n8n-nodes-base.webhook", "parameters": ["httpMethod": "POST", "path": "a/b c"],
        ]
        let run = try n8n.perform(
            "run_workflow", ["workflow_id": "w1", "payload": ["a": 1]],
            [reply(["active": true, "nodes": [node]]), reply("ok")])
        #expect(run.lines == ["GET /api/v1/workflows/w1", "POST /webhook/a/b%20c"])
        #expect(run.requests.map { $0.headers["X-N8N-API-KEY"] } == ["the-token", nil])
        #expect(run.writes[0].headers["webhook-id"] == marker && run.result == ["status": 200, "response": "ok"])
        let received = try n8n.events(of: Webhook(headers: run.writes[0].headers, body: run.writes[0].body, now: now))
        #expect(received.map(\.data) == [["payload": ["a": 1]]])
        #expect(try n8n.perform("run_workflow", ["workflow_id": "w1"], [reply(["nodes": []])]).outcome == .refused)
    }

    @Test func repeatingNeedsTheSetting() throws {
        #expect(try n8n.recover("trigger_webhook", ["path": "a"]).outcome == .unsafe)
        #expect(
            try Integration(.n8n, ["deduplicates": true]).recover("trigger_webhook", ["path": "a"]).outcome
                == .idempotent)
    }

    @Test func invalidInputIsRefused() throws {
        #expect(try n8n.perform("trigger_webhook", ["path": "../rest/login"]).outcome == .refused)
        #expect(try n8n.perform("get_execution", ["execution_id": "1?x"]).outcome == .refused)
        #expect(try Integration(.n8n, credentials: [:]).perform("list_workflows", [:]).outcome == .refused)
    }

    @Test func reads() throws {
        let page = reply(["data": [["id": "1", "name": "A", "status": "error", "nodes": []]], "nextCursor": "n"])
        let workflows = try n8n.perform("list_workflows", ["active": true], [page])
        #expect(workflows.lines == ["GET /api/v1/workflows?active=true&limit=25"])
        #expect(workflows.result == ["workflows": [["id": "1", "name": "A"]], "next_cursor": "n"])
        let executions = try n8n.perform("list_executions", ["workflow_id": "w&", "cursor": "n"], [page])
        #expect(executions.lines == ["GET /api/v1/executions?workflowId=w%26&limit=25&cursor=n"])
        let data: JSONValue = [
            "lastNodeExecuted": "A.b", "runData": ["A.b": [["data": ["main": [[["json": ["x": 1]]]]]]]],
        ]
        let execution = try n8n.perform(
            "get_execution", ["execution_id": "1", "include_data": true],
            [reply(["id": 1, "data": ["resultData": data]])])
        #expect(execution.result == ["id": 1, "output": [["x": 1]]])
    }

    @Test func aLargeCallWithABearerTokenIsShortened() throws {
        let rows = JSONValue.array(Array(repeating: ["text": .string(String(repeating: "é", count: 900))], count: 500))
        let payload: JSONValue = ["type": "lead.found", "rows": rows]
        let webhook = Webhook(
            headers: [HTTPHeader("Authorization", "Bearer \(secret)")], body: payload.written(), now: now)
        let event = try #require(try n8n.events(of: webhook).first)
        #expect(event.type == "lead.found" && event.data.string("payload.rows.0.text").hasPrefix("éé"))
    }
}
