/// The platforms with which AMAS exchanges events and objects.
public enum IntegrationPlatform: String, CaseIterable, Codable, Sendable {
    case github, slack, n8n, notion, jira, salesforce

    /// As people write it.
    public var title: String {
        switch self {
        case .github: "GitHub"
        case .slack: "Slack"
        case .n8n: "n8n"
        case .notion: "Notion"
        case .jira: "Jira"
        case .salesforce: "Salesforce"
        }
    }

    public var connector: any Connector {
        switch self {
        case .github: GitHubConnector()
        case .slack: SlackConnector()
        case .n8n: N8nConnector()
        case .notion: NotionConnector()
        case .jira: JiraConnector()
        case .salesforce: SalesforceConnector()
        }
    }
}
