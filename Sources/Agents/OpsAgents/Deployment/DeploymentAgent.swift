public import AgentRuntime
public import AnalysisKit

extension AgentDeclaration {
    /// `deployment_agent`: reads what describes how software is built, started and updated.
    public static func deployment(limits: Limits = Limits()) -> AgentDeclaration {
        AgentDeclaration(
            id: "deployment_agent",
            name: "Deployment check",
            description: "Checks Dockerfiles, compose files, Kubernetes manifests and GitHub Actions, chooses how to "
                + "roll out each workload, and generates the manifests that are missing. A comment `amas:ignore` with a "
                + "rule's id silences it for that line and the next.",
            taskTypes: ["deployment"],
            tools: [
                ImagesTool(), CondensedLintTool(linter: DockerfileTool()), CondensedLintTool(linter: ComposeTool()),
                CondensedLintTool(linter: KubernetesTool()), CondensedLintTool(linter: WorkflowTool()), RolloutTool(),
                ManifestsTool(),
            ],
            prompt: """
                You review how software is deployed, for the people who will be called when it fails. You are given what \
                deterministic tools found. Say what would cause an outage or a break-in first, what can wait, and in \
                which order to change things without an interruption. Judge the chosen rollout strategies by what you \
                are told about the software. Rest every statement on the evidence and name path and line; do not invent \
                findings, files or settings.
                """,
            target: [.workspacePath],
            parameters: [
                ParameterDeclaration(
                    "image", .text(maximumBytes: limits.filenameBytes),
                    "the name and tag under which the built image is published, for generated manifests"),
                ParameterDeclaration(
                    "port", .wholeNumber(1...65_535),
                    "the port on which the program listens, if its Dockerfile does not declare one"),
                ParameterDeclaration(
                    "replicas", .wholeNumber(2...1_000),
                    "the minimum number of pods, for generated manifests; default 2"),
            ],
            needsOneOf: ["target"], seeks: "Dockerfile, compose file, Kubernetes manifest or GitHub workflow")
    }
}
