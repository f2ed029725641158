import AnalysisKit

extension WorkflowLint {
    private static let unpinned = DeploymentRule(
        "ci.unpinned-action", .security, .medium, "Unpinned third-party action",
        "Anyone who can move the tag or branch can run code here, with the job's secrets and permissions.",
        fix: "Name the action by the full hash of a commit, and let Dependabot or Renovate move it.", cwe: 829)
    private static let retiredAction = DeploymentRule(
        "ci.retired-action", .reliability, .high, "An action that GitHub has switched off",
        "The job fails at this step.", fix: "Move to the action's current major version.")
    private static let retiredRunner = DeploymentRule(
        "ci.retired-runner", .reliability, .high, "Retired runner image",
        "The job waits until it is cancelled.", fix: "Name a current image, such as ubuntu-24.04.")
    private static let unknownJob = DeploymentRule(
        "ci.unknown-job", .reliability, .high, "Waits for a job that does not exist",
        "GitHub refuses the whole workflow.",
        fix: "Correct the name in needs.")
    private static let overlap = DeploymentRule(
        "ci.concurrent-deployments", .reliability, .low, "Two deployments at a time",
        "Two pushes in short order deploy side by side, and the older one may come last.",
        fix: "Add a concurrency group to the job or the workflow.", certainty: .likely)

    /// The publishers behind the platform itself.
    private static let official: Set<String> = ["actions", "github"]
    private static let branches: Set<String> = ["main", "master", "develop", "dev", "trunk", "latest", "head"]
    /// The least major version that still works.
    private static let leastVersions = [
        "actions/upload-artifact": 4, "actions/download-artifact": 4, "actions/cache": 3,
    ]
    private static let retiredRunners: Set<String> = [
        "ubuntu-16.04", "ubuntu-18.04", "ubuntu-20.04", "macos-10.15", "macos-11", "macos-12", "windows-2016",
        "windows-2019",
    ]

    mutating func checkAction(_ text: String, line: Int) {
        guard !text.hasPrefix("./"), !text.contains("${{") else { return }
        if text.hasPrefix("docker://") {
            if ImageReference(String(text.dropFirst(9))).isMoving { add(Self.unpinned, line: line) }
            return
        }
        let (name, version) = text.halves(at: "@") ?? (text, "")
        let isHash = version.utf8.count >= 40 && version.utf8.allSatisfy { Ascii.isDigit($0) || ($0 | 32) &- 97 < 6 }
        guard !isHash else { return }
        let isBranch = branchOrNothing(version)
        if !Self.official.contains(String(name.prefix { $0 != "/" })) || isBranch {
            // Whole workflows are mostly shared within an organisation.
            let isShared = name.contains("/.github/workflows/")
            add(Self.unpinned.with(isShared ? .low : isBranch ? .high : .medium), line: line)
        }
        let major = Int(version.drop { $0 == "v" }.prefix { $0 != "." })
        if let least = Self.leastVersions[name], let major, major < least { add(Self.retiredAction, line: line) }
    }

    private func branchOrNothing(_ version: String) -> Bool {
        version.isEmpty || Self.branches.contains(version.lowercased())
    }

    mutating func checkJobs() {
        let names = Set(workflow.jobs.map(\.name))
        for job in workflow.jobs where !workflow.isAction {
            for runner in [job.node["runs-on"]].compactMap(\.self).flatMap({ $0.elements.isEmpty ? [$0] : $0.elements })
            {
                if Self.retiredRunners.contains(runner.text ?? "") { add(Self.retiredRunner, line: runner.line) }
            }
            if let needs = job.node["needs"] {
                for need in needs.elements.isEmpty ? [needs] : needs.elements where !names.contains(need.text ?? "") {
                    add(Self.unknownJob, line: need.line)
                }
            }
            let environment = (job.node["environment"]?.text ?? job.node[path: "environment", "name"]?.text ?? "")
                .lowercased()
            let deploys = ["prod", "staging", "live"].contains { environment.hasPrefix($0) }
            if deploys, job.node["concurrency"] == nil, workflow.node["concurrency"] == nil {
                add(Self.overlap, line: job.node.line(of: "environment"))
            }
        }
    }
}
