import Integrations
import JSON
import Testing

@Suite struct JiraTests {
    private let jira: Integration = Integration(.jira, ["project": "SEC"])
    private let issue: JSONValue = ["id": "1", "key": "SEC-1"]

    @Test func anEmptySearchProvesNothing() throws {
        let parameters: JSONValue = ["summary": "a\nb", "labels": ["x y"]]
        let run = try jira.perform("create_issue", parameters, [reply(issue, status: 201)])
        #expect(
            run.body[path: "fields.labels"] == ["x-y", "amas-\(marker)"] && run.body.string("fields.summary") == "a b")
        #expect(run.result["url"] == "https://platform.test/browse/SEC-1")
        let missing = try jira.recover("create_issue", parameters, [reply(["issues": []])])
        #expect(missing.outcome == .lagging && missing.lines == ["POST /rest/api/3/search/jql"])
        #expect(missing.requests[0].json.string("jql") == "labels = \"amas-\(marker)\" ORDER BY created ASC")
        let pages = [reply(["issues": [], "nextPageToken": "n"]), reply(["issues": [issue]])]
        #expect(try jira.recover("create_issue", parameters, pages).result == run.result)
    }

    @Test func aFindingIsFiledOnce() throws {
        let parameters: JSONValue = [
            "finding": ["severity": "high", "title": "SQL", "path": "a.py", "line": 3, "message": "[a](b)"]
        ]
        let first = try jira.perform("create_bug_from_scan", parameters, [reply(["issues": []]), reply(issue)])
        #expect(
            first.body.string("fields.summary") == "[high] SQL in a.py:3"
                && first.body.string("fields.issuetype.name") == "Bug")
        #expect(first.body.all("text").contains("[a](b)"))
        let second = try jira.perform("create_bug_from_scan", parameters, [reply(["issues": [issue]])])
        #expect(second.writes.isEmpty && second.result["existing"] == true)
    }

    @Test func anUpdateAddsLabels() throws {
        let run = try jira.perform("update_issue", ["issue": "SEC-1", "labels": ["a"]])
        #expect(run.lines == ["PUT /rest/api/3/issue/SEC-1"] && run.body["update"] == ["labels": [["add": "a"]]])
        let invalid: [JSONValue] = [
            ["issue": "SEC-1"], ["issue": "../x", "summary": "s"], ["issue": "SEC-1", "labels": ["amas-\(marker)"]],
            ["issue": "SEC-1", "fields": ["labels": []]],
        ]
        for parameters in invalid { #expect(try jira.perform("update_issue", parameters).outcome == .refused) }
    }

    @Test func aCommentIsFoundByItsLastParagraph() throws {
        let parameters: JSONValue = ["issue": "SEC-1", "body": "b"]
        let body = try jira.perform("add_comment", parameters).body[path: "body"]
        let quoting = reply(["total": 2, "comments": [["body": RichText(plain: "amas:\(marker)\n\namas:other").jira]]])
        let found = try jira.recover(
            "add_comment", parameters, [quoting, reply(["total": 2, "comments": [["id": "9", "body": body]]])])
        #expect(found.result["id"] == "9" && found.lines[1].hasSuffix("startAt=1"))
        #expect(try jira.recover("add_comment", parameters, [quoting, quoting]).outcome == .absent)
    }

    @Test func aTransitionIsVerifiedByTheStatus() throws {
        func state(_ status: JSONValue, _ updated: JSONValue) -> PlatformResponse {
            reply(["fields": ["status": ["name": status], "updated": updated]])
        }
        let (action, parameters): (String, JSONValue) = ("transition_issue", ["issue": "SEC-1", "transition": "done"])
        let transitions = reply(["transitions": [["id": "31", "name": "Close", "to": ["name": "Done"]]]])
        let run = try jira.perform(action, parameters, [state("Open", "t1"), transitions, reply(.null, status: 204)])
        #expect(run.body == ["transition": ["id": "31"]] && run.result["status"] == "Done")
        for (response, outcome) in [
            (state("Done", "t2"), Run.Outcome.done), (state("Open", "t1"), .absent),
            (state("Open", "t2"), .inconclusive),
        ] {
            #expect(try jira.recover(action, parameters, progress: run.progress[0], [response]).outcome == outcome)
        }
        #expect(try jira.perform(action, parameters, [state("Done", "t1"), transitions]).writes.isEmpty)
        #expect(try jira.perform(action, parameters, [state("Open", "t1"), reply([:])]).outcome == .refused)
    }

    @Test func onlyACreationCarriesItsMarker() throws {
        func events(_ name: JSONValue, _ integration: Integration) throws -> [InboundEvent] {
            try integration.events([
                "webhookEvent": name, "user": ["accountId": "u1"],
                "issue": ["key": "SEC-1", "fields": ["labels": ["amas-\(marker)"]]],
                "comment": ["body": "Thanks"],
            ])
        }
        #expect(try events("jira:issue_created", jira).map(\.marker) == [marker])
        #expect(try events("jira:issue_updated", jira).map(\.marker) == [nil])
        #expect(
            try events("comment_created", jira).map { [$0.type, $0.data.string("comment"), $0.marker] } == [
                ["comment_created", "Thanks", nil]
            ])
        #expect(try events("jira:issue_created", Integration(.jira, ["bot_user": "u1"])) == [])
        #expect(try events("jira:issue_created", Integration(.jira, ["bot_user": "u2"])).map(\.marker) == [nil])
    }
}
