import AnalysisKit

/// A workflow of GitHub Actions, or the steps of a composite action.
struct Workflow {
    struct Job {
        var name: String
        /// Of the name.
        var line: Int
        var node: DocumentNode
        var steps: [Step]
    }

    struct Step {
        let node: DocumentNode
        let environment: Environment

        var action: (text: String, line: Int)? {
            node["uses"].flatMap { uses in uses.text.map { (text: $0, line: uses.line) } }
        }
        func input(_ name: String) -> DocumentNode? { node["with"]?[name] }
    }

    /// What `env` of a step, its job and the workflow set together; the first that has a name tells its value.
    struct Environment {
        var layers: [[String: String]] = []

        subscript(name: String) -> String? { layers.lazy.compactMap { $0[name] }.first }
    }

    let file: SourceFile
    let node: DocumentNode
    let jobs: [Job]
    /// Composite actions have neither triggers nor rights of their own.
    let isAction: Bool

    /// Nil for a document that is none.
    init?(_ file: SourceFile, _ node: DocumentNode) {
        self.file = file
        self.node = node
        let shared = node["env"]?.texts ?? [:]
        func steps(_ list: DocumentNode?, _ outer: [[String: String]]) -> [Step] {
            (list?.elements ?? []).map { step in
                Step(node: step, environment: Environment(layers: [step["env"]?.texts ?? [:]] + outer))
            }
        }
        if let runs = node["runs"], runs["using"]?.text == "composite" {
            isAction = true
            jobs = [Job(name: "", line: runs.line, node: runs, steps: steps(runs["steps"], []))]
            return
        }
        let members = node["jobs"]?.members ?? []
        guard members.contains(where: { $0.value["runs-on"] != nil || $0.value["uses"] != nil }) else { return nil }
        isAction = false
        jobs = members.map { job in
            let environment = [job.value["env"]?.texts ?? [:], shared]
            return Job(
                name: job.name, line: job.line, node: job.value, steps: steps(job.value["steps"], environment))
        }
    }

    /// The events that start it.
    var triggers: Set<String> {
        guard let on = node["on"] else { return [] }
        return Set(on.textElements + on.members.map(\.name))
    }

    /// Outsiders can start it, and it then runs with the repository's secrets and rights.
    var servesOutsiders: Bool {
        !triggers.isDisjoint(with: [
            "pull_request_target", "issues", "issue_comment", "workflow_run", "discussion", "discussion_comment",
        ])
    }

    /// Where a text begins that may be a block below its name.
    func firstLine(of text: DocumentNode) -> Int {
        guard text.line <= file.lineStarts.count else { return text.line }
        let line = file.lineBytes(text.line).reversed().drop {
            Ascii.isSpace($0) || Ascii.isDigit($0) || $0 == 43 || $0 == 45
        }
        // `|` and `>`
        return line.first == 124 || line.first == 62 ? text.line + 1 : text.line
    }
}

/// The expressions `${{ … }}` in a text.
enum WorkflowExpression {
    /// Without blanks, each with the number of lines above it.
    static func all(in text: String) -> [(body: String, lines: Int)] {
        var found: [(body: String, lines: Int)] = []
        for (number, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            for part in line.split(separator: "${{", omittingEmptySubsequences: false).dropFirst() {
                let body = part.split(separator: "}}", maxSplits: 1, omittingEmptySubsequences: false).first ?? ""
                found.append((body.filter { !$0.isWhitespace }, number))
            }
        }
        return found
    }

    /// With each expression as one word without signs that mean something to a shell: `@{secrets.TOKEN}`.
    static func asWords(_ text: String) -> String {
        var parts = text.split(separator: "${{", omittingEmptySubsequences: false).map(String.init)[...]
        guard var result = parts.popFirst() else { return text }
        for part in parts {
            let halves = part.split(separator: "}}", maxSplits: 1, omittingEmptySubsequences: false)
            let body = (halves.first ?? "").filter { !$0.isWhitespace }
            result += "@{" + String(body.map { $0.isLetter || $0.isNumber || $0 == "_" ? $0 : "." }) + "}"
            if halves.count > 1 { result += halves[1] }
        }
        return result
    }

    /// What strangers write: titles, texts, names of branches, messages of commits.
    private static let foreign = [
        "github.event.issue.title", "github.event.issue.body", "github.event.pull_request.title",
        "github.event.pull_request.body", "github.event.pull_request.head.ref", "github.event.pull_request.head.label",
        "github.event.pull_request.head.repo.default_branch", "github.event.comment.body", "github.event.review.body",
        "github.event.review_comment.body", "github.event.discussion.title", "github.event.discussion.body",
        "github.event.head_commit.message", "github.event.head_commit.author", "github.event.commits",
        "github.event.pages", "github.event.workflow_run.head_branch", "github.event.workflow_run.head_commit",
        "github.head_ref",
    ]

    /// True where an expression is replaced by a stranger's words.
    static func isForeign(_ body: String, environment: Workflow.Environment) -> Bool {
        let text = body.lowercased()
        // These give true or false, whatever they are asked about.
        guard !["contains(", "startswith(", "endswith(", "!"].contains(where: { text.hasPrefix($0) }),
            !text.contains("=="), !text.contains("!=")
        else { return false }
        if foreign.contains(where: { text.contains($0) }) { return true }
        guard text.hasPrefix("env."), let value = environment[String(body.dropFirst(4))] else { return false }
        return all(in: value).contains { isForeign($0.body, environment: Workflow.Environment()) }
    }
}
