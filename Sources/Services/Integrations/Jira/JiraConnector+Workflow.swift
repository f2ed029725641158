import Egress
import JSON

extension JiraConnector {
    /// A comment's last paragraph is this followed by the marker. No parameter's text comes after it.
    static let footerPrefix: String = "amas:"

    static let addComment: Action = Action(
        "add_comment", "Comments on an issue.", [issue, Field("body", .markdown, "The comment.", required: true)]
    ) { input in
        let key = try key(input)
        let body = RichText(parameter: try input.required("body")).jiraDocument(footer: footerPrefix + input.marker)
        return Stage(
            .write(request(.post, "/issue/\(key)/comment", ["body": body])) { commented($0.json, key, input) },
            .verifiable(findComment(on: key, input)))
    }

    /// The first stage finds the transition and notes the issue's state. The second one performs it.
    static let transitionIssue: Action = Action(
        "transition_issue", "Moves an issue to another status.",
        [issue, Field("transition", .text, "The transition's name or id, or the target status.", required: true)]
    ) { input in
        let (key, wanted) = (try key(input), try input.required("transition").lowercased())
        let state = request(.get, "/issue/\(key)?fields=status,updated")
        let path = "/issue/\(key)/transitions"
        @Sendable func done(status: JSONValue?) -> Step {
            .done(result(["key": key.json], input).merging(.compact(["status": status])))
        }
        guard let plan = input.progress else {
            let step = Step.read(state) { before in
                .read(request(.get, path)) { response in
                    let (all, status) = (response.json.list("transitions"), before.json.at("fields.status.name"))
                    func first(_ member: String) -> JSONValue? { all.first { $0.text(member)?.lowercased() == wanted } }
                    if status?.stringValue?.lowercased() == wanted { return done(status: status) }
                    guard let transition = first("id") ?? first("name") ?? first("to.name"),
                        let id = transition.text("id")
                    else {
                        let names = all.compactMap { $0.text("name") }.joined(separator: ", ")
                        return .refused("\(key) has no such transition; it has: \(names)".line(limitedTo: 500))
                    }
                    return .next(
                        .compact([
                            "id": id.json, "from": status, "to": transition.at("to.name"),
                            "updated": before.json.at("fields.updated"),
                        ]))
                }
            }
            return Stage(step, .idempotent)
        }
        let lookup = Step.read(state) { response in
            let (status, updated) = (response.json.at("fields.status.name"), response.json.at("fields.updated"))
            if status != nil, status == plan["to"], status != plan["from"] { return done(status: status) }
            if status != nil, status == plan["from"], updated == plan["updated"] { return .absent }
            return .inconclusive("\(key) has changed, but its status does not show the transition", lags: false)
        }
        let body: JSONValue = ["transition": ["id": plan["id"] ?? .null]]
        return Stage(.write(request(.post, path, body)) { _ in done(status: plan["to"]) }, .verifiable(lookup))
    }

    /// The marker at the end of a comment in ADF, or in the wiki text of a webhook.
    static func marker(inComment body: JSONValue?) -> String? {
        let last =
            body?.stringValue?.split(whereSeparator: \.isNewline).last.map(String.init)
            ?? body?.list("content").last?.list("content").last?.text("text")
        return last.flatMap { $0.hasPrefix(footerPrefix) ? String($0.dropFirst(footerPrefix.count)) : nil }
    }

    private static func findComment(on key: String, _ input: ActionInput, start: Int = 0, page: Int = 1) -> Step {
        .read(request(.get, "/issue/\(key)/comment?orderBy=-created&maxResults=100&startAt=\(start)")) { response in
            guard let comments = response.json["comments"]?.arrayValue, let total = response.json["total"]?.integerValue
            else { return .unreadableList }
            let author = input.config.text("bot_user")
            let own = comments.first {
                marker(inComment: $0["body"]) == input.marker
                    && (author == nil || $0.text("author.accountId") == author)
            }
            if let own { return commented(own, key, input) }
            guard start + comments.count < total else { return .absent }
            guard !comments.isEmpty else { return .unreadableList }
            guard page < Stage.maximumPages else { return .tooManyPages }
            return findComment(on: key, input, start: start + comments.count, page: page + 1)
        }
    }

    private static func commented(_ comment: JSONValue, _ key: String, _ input: ActionInput) -> Step {
        .done(result(.compact(["id": comment["id"], "key": key.json]), input))
    }
}
