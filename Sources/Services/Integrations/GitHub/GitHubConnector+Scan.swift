import AnalysisKit
import Egress
import JSON

extension GitHubConnector {
    /// GitHub's limit for one request.
    private static let annotationsPerStage: Int = 50
    /// Further findings are listed in the check run's text.
    private static let maximumAnnotations: Int = 1_000

    static let scan: Action = Action(
        "security_scan_completed", "Reports a scan as a check run (GitHub App) or as a review of a pull request.",
        [
            GitHubRepository.parameter, Field("commit", .text, "The full id of the scanned commit.", required: true),
            Field("pull_request", numberKind, "The pull request to review. Required without a GitHub App."),
            Field("title", .text, "The report's title.", default: "Security scan"),
            Field("summary", .markdown, "The report's text."), Field("findings", .findings, "The findings."),
            Field("check_name", .text, "The check run's name.", default: "AMAS security scan"),
            Field(
                "fail_on", .choice(ScanFinding.severities + ["never"]), "The lowest severity that fails the check run.",
                default: "high"),
            Field("failed", .flag, "Whether the scan did not finish. Then the check run fails."),
        ]
    ) { input in
        let (repository, commit) = (try GitHubRepository(input), try commit(input))
        let count = input.parameters.list("findings").count
        let title = (input.text("title") ?? "Security scan").line(limitedTo: 250)
        let summary = input.text("summary") ?? (count == 1 ? "1 finding." : "\(count) findings.")
        if input.config.isGitHubApp { return checkRun(input, repository, commit, title: title, summary: summary) }
        guard input["pull_request"] != nil else {
            throw Refusal("parameters.pull_request is required, because only a GitHub App can create check runs")
        }
        let text = "### \(MarkdownText.escaped(title))\n\n\(summary)"
        return try review(input, number: number("pull_request", input), text: text)
    }

    /// Every update appends its annotations, so their count shows whether it took effect.
    private static func checkRun(
        _ input: ActionInput, _ repository: GitHubRepository, _ commit: String, title: String, summary: String
    ) -> Stage {
        let findings = ScanFinding.sorted(input.parameters.list("findings"))
        let threshold = ScanFinding.severities.firstIndex(of: input.text("fail_on") ?? "high") ?? -1
        let located = findings.filter { $0.path != nil }
        let total = min(located.count, maximumAnnotations)
        let sent = min(total, Int(input.progress?["annotations"]?.integerValue ?? 0))
        let end = min(total, sent + annotationsPerStage)
        let listed = findings.filter { $0.path == nil } + located.dropFirst(total)
        let output = JSONValue.compact([
            "title": title.json, "summary": MarkdownText.github(summary, limitBytes: GitHubMarker.textBytes).json,
            "text": listed.isEmpty ? nil : MarkdownText.github(list(listed), limitBytes: GitHubMarker.textBytes).json,
            "annotations": .array(located[sent..<end].map { annotation($0, failsUpToRank: threshold) }),
        ])
        @Sendable func finish(id: JSONValue?, url: JSONValue?) -> Step {
            let result = JSONValue.compact(["id": id, "url": url, "annotations": .integer(Int64(end))])
            if end == total { return .done(result) }
            return id?.integerValue == nil ? .inconclusive("the check run has no id", lags: false) : .next(result)
        }
        if let id = input.progress?["id"]?.integerValue {
            let (path, finished) = ("/check-runs/\(id)", finish(id: .integer(id), url: input.progress?["url"]))
            let lookup = Step.read(repository.get(path)) { response in
                switch response.json.at("output.annotations_count")?.integerValue {
                case Int64(end): finished
                case Int64(sent): .absent
                default: .inconclusive("the check run has an unexpected number of annotations", lags: false)
                }
            }
            return Stage(
                .write(repository.send(.patch, path, ["output": output])) { _ in finished }, .verifiable(lookup))
        }
        let name = (input.text("check_name") ?? "AMAS security scan").line(limitedTo: 100)
        // The pull request can steer a model, so its findings do not fail the check.
        let fails = findings.contains { $0.rank <= threshold && $0.value.text("rule") != Finding.modelRule }
        let conclusion = fails || input["failed"] == true ? "failure" : findings.isEmpty ? "success" : "neutral"
        let run: JSONValue = [
            "name": name.json, "head_sha": commit.json, "external_id": input.marker.json, "status": "completed",
            "conclusion": conclusion.json, "output": output,
        ]
        let runs = "/commits/\(commit)/check-runs".withQuery(["check_name": name, "filter": "all"])
        let lookup = repository.find(in: runs, member: "check_runs") {
            $0.text("external_id") == input.marker ? finish(id: $0["id"], url: $0["html_url"]) : nil
        }
        return Stage(
            .write(repository.send(.post, "/check-runs", run)) { finish(id: $0.json["id"], url: $0.json["html_url"]) },
            .verifiable(lookup))
    }

    /// GitHub shows annotations as plain text.
    private static func annotation(_ finding: ScanFinding, failsUpToRank threshold: Int) -> JSONValue {
        let line = JSONValue.integer(Int64(finding.line ?? 1))
        let level = finding.rank <= threshold ? "failure" : finding.rank <= 2 ? "warning" : "notice"
        let message = finding.details.isEmpty ? finding.title : finding.details.joined(separator: "\n\n")
        return [
            "path": (finding.path ?? "").json, "start_line": line, "end_line": line, "annotation_level": level.json,
            "title": "\(finding.severity): \(finding.title)", "message": message.json,
        ]
    }
}
