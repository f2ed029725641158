public import AgentRuntime
public import AnalysisKit
import CodeAgents
import OpsAgents

extension AgentDeclaration {
    /// `security_expert`: looks at a server from outside, or at the files of a project.
    public static func security(limits: Limits = Limits()) -> AgentDeclaration {
        var agent = AgentDeclaration(
            id: "security_expert",
            name: "Security review",
            description:
                "For a server: TLS, certificates, security headers and exposed internal services. For a "
                + "project: credentials, dangerous constructs, dependencies with known vulnerabilities, and "
                + "deployment configuration.",
            taskTypes: ["security_scan", "security_audit", "vulnerability_assessment"],
            tools: [
                TLSTool(), HeadersTool(), PortsTool(), SecretsTool(), DangerousCallsTool(), AdvisoriesTool(),
                DeploymentReviewTool(linter: DockerfileTool(concerns: [.security])),
                DeploymentReviewTool(linter: ComposeTool(concerns: [.security])),
                DeploymentReviewTool(linter: KubernetesTool(concerns: [.security])),
                DeploymentReviewTool(linter: WorkflowTool(concerns: [.security])),
            ],
            prompt: """
                You are a security engineer who reports to the people that must mend what you find. You are given what \
                deterministic tools found. Say what an attacker could do with it, in the order in which it should be \
                mended; tell what can be used from outside today from what only weakens a defence. Rest every statement on \
                the evidence; do not invent findings, versions or attacks.
                """,
            target: [.workspacePath, .webAddress],
            parameters: [
                ParameterDeclaration("code", .text(maximumBytes: limits.codeBytes), "source text, instead of a target"),
                ParameterDeclaration(
                    "language", .oneOf(Language.inputNames),
                    "the language of the code, if it cannot be detected from the file name"),
                ParameterDeclaration(
                    "filename", .text(maximumBytes: limits.filenameBytes),
                    "the file name that findings show for the code"),
                ParameterDeclaration(
                    "advisories", .text(maximumBytes: limits.targetBytes),
                    "a file in the workspace with known vulnerabilities in the OSV format", isLocation: true),
                ParameterDeclaration(
                    "scan_ports", .flag, "whether to probe the ports of internal services on the target's host"),
                FindingCollector.parameter,
            ],
            needsOneOf: ["target", "code"])
        agent.caveats[DangerousCallsTool().name] = "Not checked: request data in file paths (path traversal)."
        return agent
    }
}
