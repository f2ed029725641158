import AgentRuntime
import AnalysisKit

/// Lint of GitHub Actions.
public struct WorkflowTool: LintTool {
    static let subject = "workflows"
    let summary =
        "Checks GitHub Actions: third-party code, permissions, script injection, printed secrets, retired features."
    public var concerns = Set(DeploymentConcern.allCases)

    public init(concerns: Set<DeploymentConcern> = Set(DeploymentConcern.allCases)) {
        self.concerns = concerns
    }

    func lint(_ sources: Sources) throws(AgentError) -> Lint {
        let documents = try DocumentFiles(sources) { file in
            Self.isInItsPlace(file) || ByteSearch.contains("runs-on:", in: file.bytes)
        }
        var lint = Lint()
        var (workflows, files) = (0, 0)
        for opened in documents.opened {
            try sources.interrupt.check()
            let found = opened.documents.compactMap { Workflow(opened.file, $0) }
            guard !found.isEmpty else { continue }
            lint.countRead(opened.file)
            for workflow in found { lint.remarks += WorkflowLint.remarks(on: workflow) }
            workflows += found.reduce(0) { $0 + $1.jobs.count }
            files += 1
        }
        for remark in documents.lint.remarks where Self.isInItsPlace(remark.file) {
            lint.countMalformed(remark)
            lint.remarks.append(remark)
        }
        lint.subject = "\(Grouped.many(workflows, "job")) of \(Grouped.many(files, "workflow"))"
        return lint
    }

    private static func isInItsPlace(_ file: SourceFile) -> Bool {
        let parts = file.path.split(separator: "/")
        return parts.suffix(3).dropLast() == [".github", "workflows"] || parts.last == "action.yml"
            || parts.last == "action.yaml"
    }
}

/// All that is to be said about one workflow.
struct WorkflowLint {
    let workflow: Workflow
    private(set) var remarks: [Remark] = []

    static func remarks(on workflow: Workflow) -> [Remark] {
        var lint = WorkflowLint(workflow: workflow)
        lint.checkRights()
        lint.checkJobs()
        lint.checkStoredSecrets()
        for job in workflow.jobs {
            if let called = job.node["uses"], let text = called.text { lint.checkAction(text, line: called.line) }
            for step in job.steps {
                if let action = step.action { lint.checkAction(action.text, line: action.line) }
                lint.checkCheckout(step, of: job.node)
                lint.checkText(of: step)
            }
        }
        return lint.remarks
    }

    mutating func add(_ rule: DeploymentRule, line: Int, masked: String? = nil) {
        remarks.append(Remark(rule, workflow.file, line: line, masked: masked))
    }
}
