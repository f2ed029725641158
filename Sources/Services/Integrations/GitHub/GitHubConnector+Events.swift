import Egress
import JSON

extension GitHubConnector {
    var events: [EventType] {
        let (head, base) = (String(repeating: "a", count: 40), String(repeating: "b", count: 40))
        let common: JSONValue = ["repository": "acme/shop", "sender": "ada"]
        let item = common.merging([
            "number": 7, "title": "Fix the login", "body": "Details", "author": "ada", "author_association": "MEMBER",
            "url": "https://github.com/acme/shop/pull/7",
        ])
        let commits: JSONValue = [
            "commit": head.json, "git_target": "git+https://github.com/acme/shop.git#\(head)", "base_commit": base.json,
            "base_git_target": "git+https://github.com/acme/shop.git#\(base)",
        ]
        let state: JSONValue = ["state": "open", "labels": ["bug"]]
        let pull: JSONValue = [
            "branch": "fix", "base_branch": "main", "draft": false, "merged": false, "fork": false,
            "merge_base_git_target": "git+https://github.com/acme/shop.git#\(base)...\(head)",
        ]
        let push: JSONValue = [
            "number": .null, "title": "Fix the login", "ref": "refs/heads/main", "branch": "main", "forced": false,
        ]
        let run: JSONValue = [
            "id": 42, "name": "CI", "status": "completed", "conclusion": "failure", "commit": head.json,
            "git_target": "git+https://github.com/acme/shop.git#\(head)", "url": "https://github.com/acme/shop/runs/42",
        ]
        return [
            EventType(
                "pull_request", "A pull request changed: opened, synchronize, reopened, closed and others.",
                example: item.merging(state).merging(commits).merging(pull)),
            EventType("push", "A branch or tag was pushed.", example: common.merging(commits).merging(push)),
            EventType("issues", "An issue changed: opened, edited, closed and others.", example: item.merging(state)),
            EventType(
                "issue_comment", "A comment on an issue or pull request was created, edited or deleted.",
                example: item.merging(["is_pull_request": true])),
            EventType(
                "pull_request_review", "A review was submitted, edited or dismissed.",
                example: item.merging(["state": "approved"])),
            EventType("check_run", "A check run changed or was requested again.", example: common.merging(run)),
            EventType("workflow_run", "A workflow run was requested or completed.", example: common.merging(run)),
            EventType("*", "Any other event of a configured repository.", example: common),
        ]
    }

    func receive(_ webhook: Webhook, for account: Account) -> Reception {
        if let fault = webhook.signatureFault(platform, account) { return .unauthorized(fault) }
        guard let payload = webhook.object else { return .malformed(Webhook.notAnObject) }
        guard var name = webhook.headers["X-GitHub-Event"], name.isWord(allowing: "_") else {
            return .malformed("the header X-GitHub-Event is missing or invalid")
        }
        var action = payload.text("action")
        // Gitea's names.
        if action == "synchronized" { action = "synchronize" }
        if action == "reviewed" { (name, action) = ("pull_request_review", "submitted") }
        guard name != "ping", !Self.isOwn(payload, name, action, account.config),
            let repository = GitHubRepository(payload.text("repository.full_name") ?? "", account.config),
            // A deleted branch has nothing to scan, and its own event.
            name != "push" || GitHubRepository.commit(payload.text("after")) != nil
        else { return .ignored }
        let fields = [("repository", repository.name.json), ("sender", payload.at("sender.login"))]
        let event = InboundEvent(
            name, action, keys: webhook.keys(id: webhook.headers["X-GitHub-Delivery"]),
            fields: fields + Self.fields(name, payload, repository),
            marker: Self.marker("\(name).\(action ?? "")", payload, repository, account))
        return .events([event], reply: nil)
    }

    private static func isOwn(_ payload: JSONValue, _ name: String, _ action: String?, _ config: Config) -> Bool {
        if let bot = config.text("bot_user"), payload.text("sender.login")?.lowercased() == bot.lowercased() {
            return true
        }
        let app: String? =
            switch (name, action) {
            case ("issues", "opened"): payload.text("issue.performed_via_github_app.id")
            case ("issue_comment", "created"): payload.text("comment.performed_via_github_app.id")
            case ("check_run", "created"), ("check_run", "completed"), ("check_suite", "completed"):
                payload.text("\(name).app.id")
            default: nil
            }
        return app != nil && app == config.text("app_id")
    }

    private static func marker(
        _ type: String, _ payload: JSONValue, _ repository: GitHubRepository, _ account: Account
    ) -> String? {
        func text(_ path: String) -> String { payload.text(path) ?? "" }
        func proved(_ body: String?, _ subject: GitHubMarker.Subject) -> String? {
            GitHubMarker.proved(in: body, subject, in: repository, account)
        }
        switch type {
        case "issues.opened": return proved(text("issue.body"), .issue(title: text("issue.title")))
        case "issue_comment.created": return proved(text("comment.body"), .comment(number: text("issue.number")))
        case "pull_request.opened":
            let owner = payload.text("pull_request.head.repo.full_name")?.prefix { $0 != "/" } ?? ""
            return proved(text("pull_request.body"), .pullRequest(head: "\(owner):\(text("pull_request.head.ref"))"))
        case "pull_request_review.submitted":
            let body = payload.text("review.body") ?? payload.text("review.content")
            return proved(body, .review(number: text("pull_request.number")))
        default: return nil
        }
    }

    private static func fields(
        _ name: String, _ payload: JSONValue, _ repository: GitHubRepository
    ) -> [(String, JSONValue?)] {
        func commit(_ path: String, prefix: String = "") -> [(String, JSONValue?)] {
            let commit = GitHubRepository.commit(payload.text(path))
            return [("\(prefix)commit", commit?.json), ("\(prefix)git_target", commit.map(repository.gitTarget)?.json)]
        }
        /// `text` is the issue or pull request itself, or a comment on it.
        func item(_ subject: String, text: String) -> [(String, JSONValue?)] {
            [
                ("number", payload.at("\(subject).number")), ("title", payload.at("\(subject).title")),
                ("body", payload.at("\(text).body") ?? payload.at("\(text).content") ?? ""),
                ("author", payload.at("\(text).user.login") ?? payload.at("sender.login")),
                ("author_association", payload.at("\(text).author_association")),
                ("url", payload.at("\(text).html_url") ?? payload.at("\(subject).html_url")),
            ]
        }
        func state(_ subject: String) -> [(String, JSONValue?)] {
            let labels = payload.list("\(subject).labels").compactMap { $0["name"] }
            return [("state", payload.at("\(subject).state")), ("labels", .array(labels))]
        }
        switch name {
        case "pull_request":
            let source = payload.text("pull_request.head.repo.full_name")?.lowercased()
            let branches: [(String, JSONValue?)] = [
                ("branch", payload.at("pull_request.head.ref")), ("base_branch", payload.at("pull_request.base.ref")),
                ("draft", .bool(payload.at("pull_request.draft") == true)),
                ("merged", .bool(payload.at("pull_request.merged") == true)),
                ("fork", .bool(source != repository.name.lowercased())),
            ]
            let commits = commit("pull_request.head.sha") + commit("pull_request.base.sha", prefix: "base_")
            // The base commit is the tip of its branch, which may have moved since the pull request left it.
            let ends = ["base", "head"].compactMap { GitHubRepository.commit(payload.text("pull_request.\($0).sha")) }
            let target = ends.count == 2 ? repository.gitTarget(commit: ends.joined(separator: "...")) : nil
            let mergeBase: [(String, JSONValue?)] = [("merge_base_git_target", target?.json)]
            return item(name, text: name) + state(name) + commits + mergeBase + branches
        case "push":
            let ref = payload.text("ref") ?? ""
            let subject = payload.text("head_commit.message")?.split(whereSeparator: \.isNewline).first
            let push: [(String, JSONValue?)] = [
                ("number", nil), ("title", String(subject ?? "").json), ("ref", ref.json),
                ("branch", ref.hasPrefix("refs/heads/") ? String(ref.dropFirst(11)).json : nil),
                ("forced", .bool(payload["forced"] == true)),
            ]
            return commit("after") + commit("before", prefix: "base_") + push
        case "issues": return item("issue", text: "issue") + state("issue")
        case "issue_comment":
            return item("issue", text: "comment") + [
                ("is_pull_request", .bool(payload.at("issue.pull_request") != nil))
            ]
        case "pull_request_review":
            let gitea = [
                "pull_request_review_approved": "approved", "pull_request_review_rejected": "changes_requested",
            ]
            let state = payload.text("review.state") ?? gitea[payload.text("review.type") ?? ""] ?? "commented"
            return item("pull_request", text: "review") + [("state", state.json)]
        case "check_run", "workflow_run":
            let run = ["id", "name", "status", "conclusion"].map { ($0, payload.at("\(name).\($0)")) }
            return run + commit("\(name).head_sha") + [("url", payload.at("\(name).html_url"))]
        default: return []
        }
    }
}
