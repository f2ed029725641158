import AnalysisKit
import Integrations

extension PlatformObject {
    static func layout(of node: DocumentNode, _ platform: IntegrationPlatform) -> Layout {
        switch platform {
        case .github: node["head_sha"] != nil && node["workflow_id"] != nil ? githubRun : githubIssue
        case .slack: slackMessage
        case .notion: notionPage
        case .jira: jiraIssue
        case .salesforce: salesforceLead
        case .n8n: node["execution"] != nil || node["trigger"] != nil ? failedRun : run
        }
    }

    /// The fields of an event that lie beside its object.
    static func eventFields(of platform: IntegrationPlatform) -> [(path: String, meaning: FieldMeaning)] {
        switch platform {
        case .github:
            [
                ("comment.body", .comment), ("comment.user.login", .commentAuthor), ("review.body", .comment),
                ("review.user.login", .commentAuthor),
            ]
        case .jira: [("comment.body", .comment), ("comment.author.displayName", .commentAuthor)]
        case .slack, .notion, .salesforce, .n8n: []
        }
    }

    private static let githubIssue = Layout(
        kind: "issue",
        fields: [
            ("title", .title), ("body", .text), ("html_url", .link), ("labels.*.name", .labels), ("state", .state),
            ("type.name", .kind), ("assignees.*.login", .assignees), ("user.login", .author),
            ("milestone.due_on", .dueDate), ("milestone.title", .other), ("head.ref", .other), ("base.ref", .other),
            ("number", .identifier), ("created_at", .created), ("updated_at", .updated),
        ])
    private static let githubRun = Layout(
        kind: "workflow run",
        fields: [
            ("name", .title), ("display_title", .text), ("html_url", .link), ("conclusion", .state),
            ("actor.login", .author), ("head_branch", .other), ("head_sha", .other), ("event", .other),
            ("run_number", .identifier), ("created_at", .created), ("updated_at", .updated),
        ])
    private static let slackMessage = Layout(
        kind: "message",
        fields: [
            ("text", .text), ("permalink", .link), ("user", .author), ("files.*.name", .other),
            ("attachments.*.text", .other), ("reactions.*.name", .other), ("thread_ts", .other), ("ts", .created),
        ])
    /// Its other fields are properties, with names of their own.
    private static let notionPage = Layout(
        kind: "page",
        fields: [("url", .link), ("created_time", .created), ("last_edited_time", .updated)])
    private static let jiraIssue = Layout(
        kind: "issue",
        fields: [
            ("fields.summary", .title), ("fields.description", .text), ("fields.labels.*", .labels),
            ("fields.status.name", .state), ("fields.priority.name", .priority), ("fields.issuetype.name", .kind),
            ("fields.assignee.displayName", .assignees), ("fields.reporter.displayName", .author),
            ("fields.reporter.emailAddress", .email), ("fields.duedate", .dueDate),
            ("fields.components.*.name", .other), ("fields.fixVersions.*.name", .other), ("key", .identifier),
            ("fields.created", .created), ("fields.updated", .updated),
        ])
    private static let salesforceLead = Layout(
        kind: "lead",
        fields: [
            ("FirstName", .firstName), ("LastName", .lastName), ("Company", .company), ("Title", .jobTitle),
            ("Email", .email), ("Phone", .phone), ("MobilePhone", .other), ("Website", .website),
            ("Description", .text), ("Status", .state), ("Rating", .priority), ("LeadSource", .source),
            ("Industry", .other), ("Street", .other), ("City", .other), ("Country", .other), ("Owner.Name", .assignees),
            ("Id", .identifier), ("CreatedDate", .created), ("LastModifiedDate", .updated),
        ])
    /// What the API of n8n answers.
    private static let run = Layout(
        kind: "workflow run",
        fields: [
            ("workflowData.name", .title), ("data.resultData.error.message", .text), ("status", .state),
            ("data.resultData.lastNodeExecuted", .other), ("mode", .other), ("workflowId", .other),
            ("id", .identifier), ("startedAt", .created), ("stoppedAt", .updated),
        ])
    /// What its Error Trigger hands over.
    private static let failedRun = Layout(
        kind: "workflow run",
        fields: [
            ("workflow.name", .title), ("execution.error.message", .text), ("trigger.error.message", .text),
            ("execution.url", .link), ("execution.lastNodeExecuted", .other), ("execution.mode", .other),
            ("execution.id", .identifier),
        ])
}
