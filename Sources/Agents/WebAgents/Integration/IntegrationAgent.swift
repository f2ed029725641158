public import AgentRuntime
public import AnalysisKit
import Integrations

extension AgentDeclaration {
    /// `integration_agent`: checks what connects systems (API documents, signatures, receivers) and translates between
    /// the objects of six platforms.
    public static func integration(limits: Limits = Limits()) -> AgentDeclaration {
        let platforms = ParameterType.oneOf(IntegrationPlatform.allCases.map(\.rawValue))
        return AgentDeclaration(
            id: "integration_agent",
            name: "Integration",
            description:
                "Checks the API document of an endpoint, the signature of a recorded webhook, and how a receiver "
                + "treats genuine, forged and repeated events. Translates issues, messages, pages, leads and workflow "
                + "runs between GitHub, Slack, n8n, Notion, Jira and Salesforce.",
            taskTypes: ["integration"],
            tools: [
                EndpointDocumentTool(base: APILintTool()), EndpointDocumentTool(base: ProbeTool()), SignatureTool(),
                ReceiverTool(), MappingTool(), ActionTool(),
            ],
            prompt: """
                You help people who connect systems. You are given what deterministic tools found about an API, a \
                signed request, the receiver of webhooks, or an object that was translated from one platform to \
                another. Say first whether it works, then what lets forged or repeated events in, then what gets lost. \
                Name the place where it is mended: sender, proxy, framework or receiver. Rest every statement on the \
                evidence; do not invent headers, fields or answers, and never repeat a secret.
                """,
            target: [.workspacePath, .webAddress],
            parameters: [
                ParameterDeclaration(
                    "document", .text(maximumBytes: limits.codeBytes),
                    "an OpenAPI document, instead of a target where one is found"),
                ParameterDeclaration(
                    "server", .text(maximumBytes: limits.targetBytes),
                    "the base URL of the API, if the document came from elsewhere", isLocation: true),
                ParameterDeclaration(
                    "platform", platforms,
                    "the signing platform. With it, a URL target receives test events, and a path target is "
                        + "a recorded request (headers, an empty line, the body)"),
                ParameterDeclaration(
                    "body", .text(maximumBytes: limits.codeBytes),
                    "the raw body of a recorded request, instead of a path"),
                ParameterDeclaration(
                    "headers", .text(maximumBytes: limits.codeBytes),
                    "the headers of that request: lines of 'Name: value', or JSON"),
                ParameterDeclaration(
                    "received_at", .text(maximumBytes: limits.filenameBytes),
                    "when that request arrived, in ISO 8601 or seconds since 1970; default: now"),
                ParameterDeclaration(
                    "secret_file", .text(maximumBytes: limits.targetBytes),
                    "a file with the signing secret, which any task can read; for Salesforce, the organisation id",
                    isLocation: true),
                ParameterDeclaration(
                    "secret", .text(maximumBytes: limits.web.webhookSecretBytes),
                    "the secret itself. It is stored with the task, and never shown"),
                ParameterDeclaration(
                    "object", .text(maximumBytes: limits.codeBytes),
                    "the object to translate: the JSON that the platform returns or sends; or give a path as the target"
                ),
                ParameterDeclaration("from", platforms, "the platform of that object"),
                ParameterDeclaration("to", platforms, "the platform to create a request for"),
                ParameterDeclaration(
                    "destination", .text(maximumBytes: limits.filenameBytes),
                    "the destination: owner/repository, channel, page, project key, or path of the webhook"),
                ParameterDeclaration(
                    "integration", .text(maximumBytes: limits.filenameBytes),
                    "the name or ID of a configured integration, to perform one of its actions"),
                ParameterDeclaration("action", .text(maximumBytes: limits.filenameBytes), "that action"),
                ParameterDeclaration(
                    "arguments", .text(maximumBytes: limits.codeBytes),
                    "the action's parameters; they may use {{steps.ID.summary}} and {{steps.ID.findings}}"),
            ],
            needsOneOf: ["target", "document", "body", "object", "integration"])
    }
}
