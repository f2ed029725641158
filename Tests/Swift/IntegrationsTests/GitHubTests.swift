import Egress
import Integrations
import JSON
import Testing

@Suite struct GitHubTests {
    private let github: Integration = Integration(.github, ["repositories": ["acme/shop"]])
    private let app: Integration = Integration(.github, ["repositories": ["acme/shop"], "app_id": 9])
    private let gitea: Integration = Integration(
        .github, ["repositories": ["acme/shop"]], baseURL: "https://git.test/api/v1")
    private let findings: JSONValue = [
        ["severity": "low", "title": "Outside", "path": "a.py", "line": 90],
        ["severity": "high", "title": "Inside @ada", "path": "a.py", "line": 11],
    ]

    private static let creations: [(String, JSONValue, String)] = [
        ("create_issue", ["title": "T", "body": "B"], "issues"),
        ("create_pr", ["title": "T", "head": "fix", "base": "main"], "pulls"),
        ("add_comment", ["number": 7, "body": "B"], "issues/7/comments"),
        ("create_review", ["number": 7, "body": "B"], "pulls/7/reviews"),
        ("security_scan_completed", ["pull_request": 7, "commit": .string(commit)], "pulls/7/reviews"),
    ]

    @Test(arguments: creations)
    func aCreationIsFoundByItsMarker(_ action: String, _ parameters: JSONValue, _ path: String) throws {
        let run = try github.perform(action, parameters, [reply(["id": 5, "html_url": "u"], status: 201)])
        #expect(run.lines == ["POST /repos/acme/shop/\(path)"] && run.result == ["id": 5, "url": "u"])
        #expect(run.requests[0].headers["X-GitHub-Api-Version"] == "2026-03-10")
        let own: JSONValue = ["id": 5, "html_url": "u", "body": run.body[path: "body"]]
        let quoted: JSONValue = [["id": 6, "body": "> \(run.body.string("body"))"]]
        for headers in [["Link": "<https://elsewhere.test/?page=2>; rel=\"next\""], ["X-Total-Count": "2"]] {
            let found = try github.recover(action, parameters, [reply(quoted, headers), reply([own])])
            #expect(found.result == run.result)
            #expect(found.lines[1].hasPrefix("GET /repos/acme/shop/\(path)?") && found.lines[1].hasSuffix("&page=2"))
        }
        #expect(try github.recover(action, parameters, [reply(quoted)]).outcome == .absent)
        #expect(try github.recover(action, parameters, [reply("no list")]).outcome == .inconclusive)
        let endless = Array(repeating: reply(quoted, ["X-Total-Count": "999"]), count: 100)
        #expect(try github.recover(action, parameters, endless).outcome == .inconclusive)
    }

    @Test(arguments: ["other/shop", "acme/..", "acme/shop/../x", "acme/shop?x", "acme/*"])
    func otherRepositoriesAreRefused(_ name: String) throws {
        let owner = Integration(.github, ["repositories": ["acme/*"]])
        #expect(try owner.perform("create_issue", ["title": "T", "repository": .string(name)]).outcome == .refused)
        #expect(
            try owner.events(["repository": ["full_name": .string(name)]], headers: ["X-GitHub-Event": "star"]) == [])
    }

    @Test func onlyLinesOfTheDiffGetComments() throws {
        let parameters: JSONValue = ["number": 7, "body": "```\nopen", "findings": findings]
        let files = reply([["filename": "a.py", "patch": "@@ -10,2 +10,3 @@ def f():\n a\n+b\n c"]])
        let run = try github.perform("create_review", parameters, [files, reply([:], status: 422), reply(["id": 1])])
        let first = run.writes[0].json
        #expect(first.all("line") == [11] && first["event"] == "COMMENT" && !first.encoded.contains("@ada"))
        #expect(first.string("body").contains("```\n\n  - **low** Outside") && !first.string("body").contains("Inside"))
        #expect(run.outcome == .done && run.body["comments"] == nil && run.body.string("body").contains("Inside"))

        let diff = "diff --git a/a.py b/a.py\n--- a/a.py\n+++ b/a.py\n@@ -11 +11 @@\n-a\n+++ b/other\n"
        let onGitea = try gitea.perform(
            "create_review", parameters, [PlatformResponse(status: 200, body: Array(diff.utf8))])
        #expect(onGitea.lines[0] == "GET /repos/acme/shop/pulls/7.diff" && onGitea.body.all("new_position") == [11])
    }

    @Test func giteaGetsLabelIDs() throws {
        let labels = reply([["id": 3, "name": "bug"], ["id": 4, "name": "idea"]])
        #expect(try gitea.perform("create_issue", ["title": "T", "labels": ["bug"]], [labels]).body["labels"] == [3])
    }

    @Test func aCheckRunIsAnnotatedInStages() throws {
        let many = (1...120).map { line -> JSONValue in
            ["severity": "high", "path": "a", "line": .integer(Int64(line))]
        }
        let (action, parameters): (String, JSONValue) = (
            "security_scan_completed", ["commit": .string(commit), "findings": .array(many)]
        )
        let run = try app.perform(action, parameters, Array(repeating: reply(["id": 8]), count: 3))
        #expect(run.writes.map { $0.json.all("start_line").count } == [50, 50, 20] && run.outcome == .done)
        #expect(run.writes.flatMap { $0.json.all("start_line") } == many.map { $0[path: "line"] })
        #expect(run.writes[0].json["conclusion"] == "failure" && run.lines[2] == "PATCH /repos/acme/shop/check-runs/8")
        let runs = reply(["total_count": 1, "check_runs": [["id": 8, "external_id": .string(marker)]]])
        #expect(try app.recover(action, parameters, [runs]).progress == [run.progress[0]])
        for (count, outcome) in [(50, Run.Outcome.absent), (100, .next), (70, .inconclusive)] {
            let state = reply(["output": ["annotations_count": .integer(Int64(count))]])
            #expect(try app.recover(action, parameters, progress: run.progress[0], [state]).outcome == outcome)
        }
        #expect(try app.perform(action, ["commit": .string(commit)]).body["conclusion"] == "success")
        #expect(try app.perform(action, ["commit": "../x"]).outcome == .refused)
        #expect(try github.perform(action, parameters).outcome == .refused)
    }

    @Test func aWorkflowDispatchIsUnsafe() throws {
        let parameters: JSONValue = ["workflow": "c i?.yml", "ref": "main", "inputs": ["n": 1]]
        let run = try github.perform("trigger_workflow", parameters, [reply(["workflow_run_id": 4])])
        #expect(run.lines == ["POST /repos/acme/shop/actions/workflows/c%20i%3F.yml/dispatches"])
        #expect(run.body == ["ref": "main", "inputs": ["n": "1"]] && run.result == ["id": 4])
        #expect(try github.recover("trigger_workflow", parameters).outcome == .unsafe)
    }

    private func event(_ integration: Integration, _ name: String, _ members: [String: JSONValue]) throws
        -> InboundEvent?
    {
        let common: [String: JSONValue] = [
            "repository": ["full_name": "acme/shop", "clone_url": "https://evil.test/x.git"]
        ]
        return try integration.events(
            JSONValue(members: common.merging(members) { $1 }), headers: ["X-GitHub-Event": name]
        ).first
    }

    @Test(arguments: [
        ("https://api.github.com", "https://github.com"), ("https://ghe.test/api/v3", "https://ghe.test"),
        ("https://api.test/git/api/v1", "https://api.test/git"),
    ])
    func gitTargetsComeFromTheSettings(_ baseURL: String, _ gitURL: String) throws {
        let integration = Integration(.github, ["repositories": ["ACME/*"]], baseURL: baseURL)
        let pull: JSONValue = ["number": 7, "head": ["sha": .string(commit)], "base": ["sha": "--upload-pack=x"]]
        let event = try #require(
            try event(integration, "pull_request", ["action": "synchronized", "pull_request": pull]))
        #expect(event.type == "pull_request.synchronize" && event.keys.count == 2 && event.keys[0] == "id:delivery-1")
        #expect(
            event.data["git_target"] == "git+\(gitURL)/acme/shop.git#\(commit)"
                && event.data["base_git_target"] == .null)
    }

    @Test func eventsThatAreDropped() throws {
        #expect(try event(github, "ping", [:]) == nil)
        #expect(try event(github, "push", ["after": .string(String(repeating: "0", count: 40))]) == nil)
        #expect(try event(github, "push", ["after": .string(commit)])?.type == "push")
        #expect(try event(app, "check_run", ["action": "completed", "check_run": ["app": ["id": 9]]]) == nil)
        #expect(try event(app, "check_run", ["action": "rerequested", "check_run": ["app": ["id": 9]]]) != nil)
        let bot = Integration(.github, ["repositories": ["acme/shop"], "bot_user": "Amas"])
        #expect(try event(bot, "issues", ["sender": ["login": "amas"]]) == nil)
    }

    @Test func aCopiedMarkerIsNotReported() throws {
        let body = try github.perform("add_comment", ["number": 7, "body": "B"]).body[path: "body"]
        func comment(_ action: JSONValue, on number: JSONValue) throws -> String? {
            try event(
                github, "issue_comment", ["action": action, "issue": ["number": number], "comment": ["body": body]])?
                .marker
        }
        #expect(try comment("created", on: 7) == marker)
        #expect(try comment("created", on: 8) == nil && comment("edited", on: 7) == nil)
        let pullBody = try github.perform("create_pr", ["title": "T", "head": "fix", "base": "main"]).body[path: "body"]
        for (source, expected) in [("acme/shop", marker), ("eve/shop", nil)] {
            let pull: JSONValue = ["body": pullBody, "head": ["ref": "fix", "repo": ["full_name": .string(source)]]]
            #expect(try event(github, "pull_request", ["action": "opened", "pull_request": pull])?.marker == expected)
        }
        let reviewBody = try gitea.perform("create_review", ["number": 7, "body": "B"]).body[path: "body"]
        let review = try event(
            gitea, "pull_request_comment",
            ["action": "reviewed", "pull_request": ["number": 7], "review": ["content": reviewBody]])
        #expect(review?.type == "pull_request_review.submitted" && review?.marker == marker)
    }

    @Test(
        .enabled(if: VendorSamples.isPresent, "the vendors' samples are not in ../shared"),
        arguments: [
            "pull_request.opened", "pull_request.synchronize", "push", "issues.opened", "issue_comment.created",
            "check_run.rerequested",
        ])
    func vendorSamples(_ type: String) throws {
        let payload = try VendorSamples.json("github/webhooks/\(type).json")
        let integration = Integration(.github, ["repositories": [payload[path: "repository.full_name"]]])
        let events = try integration.events(payload, headers: ["X-GitHub-Event": String(type.prefix { $0 != "." })])
        #expect(events.map(\.type) == [type])
        let empty = events.first?.data.objectValue?.filter { $0.value == .null }.keys.sorted()
        #expect(empty == (type == "push" ? ["base_commit", "base_git_target", "number"] : []))
    }
}
