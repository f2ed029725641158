import Egress
import JSON

extension GitHubConnector {
    static let numberKind: Field.Kind = .integer(1...Int64(Int32.max))

    static let createIssue: Action = Action(
        "create_issue", "Opens an issue.",
        [
            GitHubRepository.parameter, Field("title", .text, "The title.", required: true),
            Field("body", .markdown, "The description."), Field("labels", .texts, "Label names."),
            Field("assignees", .texts, "The logins of the assignees."),
        ]
    ) { input in
        let repository = try GitHubRepository(input)
        let title = try title(input)
        let body = GitHubMarker.body(input.text("body"), .issue(title: title), in: repository, input)
        @Sendable func create(labels: JSONValue?) -> Step {
            let issue = JSONValue.compact([
                "title": title.json, "body": body, "labels": labels, "assignees": input["assignees"],
            ])
            return .write(repository.send(.post, "/issues", issue)) { created($0.json) }
        }
        let names = input.texts("labels")
        // Gitea takes the ids of labels.
        let step =
            input.config.isGitea && !names.isEmpty
            ? repository.list("/labels") { labels in
                create(labels: .array(labels.filter { names.contains($0.text("name") ?? "") }.compactMap { $0["id"] }))
            } : create(labels: input["labels"])
        let list = "/issues?state=all&sort=created&direction=asc".withQuery(["since": input.lookupStartText])
        return Stage(step, lookup(list, in: repository, input))
    }

    static let createPullRequest: Action = Action(
        "create_pr", "Opens a pull request.",
        [
            GitHubRepository.parameter, Field("title", .text, "The title.", required: true),
            Field("head", .text, "The branch with the changes; `owner:branch` for a fork.", required: true),
            Field("base", .text, "The branch to merge into.", required: true),
            Field("body", .markdown, "The description."), Field("draft", .flag, "Whether to open it as a draft."),
        ]
    ) { input in
        let repository = try GitHubRepository(input)
        let (head, base) = (try input.required("head"), try input.required("base"))
        let fullHead = head.contains(":") ? head : "\(repository.owner):\(head)"
        // Gitea knows a draft by its title.
        let prefix = input.config.isGitea && input["draft"] == true ? "WIP: " : ""
        let request = JSONValue.compact([
            "title": try (prefix + title(input)).json, "head": head.json, "base": base.json, "draft": input["draft"],
            "body": GitHubMarker.body(input.text("body"), .pullRequest(head: fullHead), in: repository, input),
        ])
        let list = "/pulls?state=all".withQuery(["head": input.config.isGitea ? nil : fullHead])
        return Stage(
            .write(repository.send(.post, "/pulls", request)) { created($0.json) }, lookup(list, in: repository, input))
    }

    static let addComment: Action = Action(
        "add_comment", "Comments on an issue or pull request.",
        [
            GitHubRepository.parameter,
            Field("number", numberKind, "The number of the issue or pull request.", required: true),
            Field("body", .markdown, "The comment.", required: true),
        ]
    ) { input in
        let (repository, number) = (try GitHubRepository(input), try number("number", input))
        let body = GitHubMarker.body(try input.required("body"), .comment(number: number), in: repository, input)
        let path = "/issues/\(number)/comments"
        return Stage(
            .write(repository.send(.post, path, ["body": body])) { created($0.json) },
            lookup(path.withQuery(["since": input.lookupStartText]), in: repository, input))
    }

    static let triggerWorkflow: Action = Action(
        "trigger_workflow", "Starts a workflow that has a workflow_dispatch trigger.",
        [
            GitHubRepository.parameter, Field("workflow", .text, "The workflow's file name or id.", required: true),
            Field("ref", .text, "The branch or tag to run on.", required: true),
            Field("inputs", .object, "At most 25 inputs of the workflow."),
        ]
    ) { input in
        let (repository, workflow) = (try GitHubRepository(input), try input.required("workflow"))
        guard !workflow.contains("/"), workflow != ".", workflow != ".." else {
            throw Refusal("parameters.workflow must be a file name such as ci.yml, or an id")
        }
        let inputs = input["inputs"]?.pairs ?? []
        guard inputs.count <= 25 else {
            throw Refusal("parameters.inputs has \(inputs.count) members; the limit is 25")
        }
        let texts = inputs.map {
            ($0.name, ($0.value.stringValue ?? String(decoding: $0.value.written(), as: UTF8.self)).json)
        }
        let request = repository.send(
            .post, "/actions/workflows/\(PercentEncoding.encode(workflow))/dispatches",
            ["ref": try input.required("ref").json, "inputs": JSONValue(pairs: texts)])
        return Stage(
            .write(request) { .done(.compact(["id": $0.json["workflow_run_id"], "url": $0.json["html_url"]])) }, .unsafe
        )
    }

    static func number(_ name: String, _ input: ActionInput) throws -> String {
        guard let number = input[name]?.integerValue, number > 0 else {
            throw Refusal("parameters.\(name) must be a positive whole number")
        }
        return String(number)
    }

    static func created(_ item: JSONValue) -> Step {
        .done(.compact(["id": item["id"], "number": item["number"], "url": item["html_url"]]))
    }

    static func lookup(_ path: String, in repository: GitHubRepository, _ input: ActionInput) -> Recovery {
        .verifiable(repository.find(in: path) { GitHubMarker.isOn($0, input) ? created($0) : nil })
    }

    /// Mentions and issue references take effect in titles too.
    static func title(_ input: ActionInput) throws -> String {
        InertText.withoutReferences(try input.required("title")).line(limitedTo: 250)
    }
}
