import Egress
import JSON

extension GitHubConnector {
    /// Further findings are listed in the review's body.
    private static let maximumComments: Int = 50

    static let createReview: Action = Action(
        "create_review", "Reviews a pull request, with a comment on the line of each finding.",
        [
            GitHubRepository.parameter, Field("number", numberKind, "The pull request's number.", required: true),
            Field("body", .markdown, "The review's text.", required: true),
            Field("findings", .findings, "Findings. Those outside the diff are listed in the text."),
            Field("commit", .text, "The full id of the reviewed commit; the latest by default."),
            Field("event", .choice(["comment", "request_changes", "approve"]), "The verdict.", default: "comment"),
        ]
    ) { input in
        try review(input, number: number("number", input), text: input.required("body"))
    }

    static func commit(_ input: ActionInput) throws -> String {
        guard let commit = GitHubRepository.commit(input.text("commit")) else {
            throw Refusal("parameters.commit must be a full commit id in hexadecimal")
        }
        return commit
    }

    /// One line outside the diff fails a whole review, so the diff is read first. If the platform still rejects the
    /// comments, for example after a push, a second stage posts the review without them.
    static func review(_ input: ActionInput, number: String, text: String) throws -> Stage {
        let repository = try GitHubRepository(input)
        let commit = input.text("commit") == nil ? nil : try commit(input)
        let findings = ScanFinding.sorted(input.parameters.list("findings"))
        let (path, isGitea) = ("/pulls/\(number)/reviews", input.config.isGitea)
        let event = input.text("event")?.uppercased() ?? "COMMENT"
        @Sendable func post(_ diff: DiffLines) -> Step {
            var (comments, listed) = ([JSONValue](), [ScanFinding]())
            for finding in findings {
                guard comments.count < maximumComments, let file = finding.path, let line = finding.line,
                    diff.contains(file, line: line)
                else {
                    listed.append(finding)
                    continue
                }
                let position: JSONValue =
                    isGitea
                    ? ["new_position": .integer(Int64(line))] : ["line": .integer(Int64(line)), "side": "RIGHT"]
                let paragraphs = [heading(finding)] + finding.details.map(MarkdownText.escaped)
                let body = MarkdownText.github(paragraphs.joined(separator: "\n\n"), limitBytes: GitHubMarker.textBytes)
                comments.append(position.merging(["path": file.json, "body": body.json]))
            }
            // Normalized first, so that an unclosed code block cannot swallow the list.
            let markdown = MarkdownSanitizer(keepsLinks: true).sanitized(text) + "\n\n" + list(listed)
            let review = JSONValue.compact([
                "commit_id": commit?.json, "event": (isGitea && event == "APPROVE" ? "APPROVED" : event).json,
                "body": GitHubMarker.body(markdown, .review(number: number), in: repository, input),
                "comments": comments.isEmpty ? nil : .array(comments),
            ])
            return .write(repository.send(.post, path, review, expecting: comments.isEmpty ? [] : [422])) {
                $0.status == 422 ? .next(["comments": false]) : created($0.json)
            }
        }
        let step: Step
        if input.progress != nil || !findings.contains(where: { $0.path != nil && $0.line != nil }) {
            step = post(DiffLines())
        } else if isGitea {
            // Gitea's list of files has no patches.
            step = .read(repository.get("/pulls/\(number).diff", expecting: [404])) { post(DiffLines(diff: $0.body)) }
        } else {
            step = repository.list("/pulls/\(number)/files") { post(DiffLines(files: $0)) }
        }
        return Stage(step, lookup(path, in: repository, input))
    }

    /// Findings as a Markdown list.
    static func list(_ findings: [ScanFinding]) -> String {
        let shown = findings.prefix(200)
        let items = shown.map { finding in
            let location = finding.location.map { " (\(MarkdownText.escaped($0.line(limitedTo: 300))))" } ?? ""
            let details = finding.details.joined(separator: " ").line(limitedTo: 600)
            return "- \(heading(finding))\(location)" + (details.isEmpty ? "" : ": \(MarkdownText.escaped(details))")
        }
        let rest = findings.count > shown.count ? ["- and \(findings.count - shown.count) more"] : []
        return (items + rest).joined(separator: "\n")
    }

    private static func heading(_ finding: ScanFinding) -> String {
        "**\(MarkdownText.escaped(finding.severity))** \(MarkdownText.escaped(finding.title))"
    }
}
