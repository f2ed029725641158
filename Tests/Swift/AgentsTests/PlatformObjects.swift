import Integrations

@testable import WebAgents

/// Objects in the form in which their platforms answer or send them.
enum PlatformObjects {
    static let all: [IntegrationPlatform: String] = [
        .github: githubIssue, .slack: slackMessage, .notion: notionPage, .jira: jiraIssue, .salesforce: lead,
        .n8n: failedRun,
    ]

    static let githubIssue = #"""
        {
          "action": "opened",
          "issue": {
            "number": 17, "html_url": "https://github.com/acme/shop/issues/17",
            "title": "Checkout fails for carts without a voucher",
            "user": {"login": "ada", "id": 1}, "labels": [{"id": 2, "name": "bug"}, {"id": 3, "name": "good first issue"}],
            "state": "open",
            "assignees": [{"login": "grace"}],
            "milestone": {"title": "Spring",
              "due_on": "2026-03-31T08:00:00Z"},
            "created_at": "2026-01-05T10:00:00Z",
            "updated_at": null,
            "body": "<!-- Thanks! -->\n## Steps\n\n1. Fill a *cart*\n2. Pay\n\nThe log says `nil voucher`, see [the trace](https://example.com/t/1).\n\n- [x] reproduced\n- [ ] ~~guessed~~ **mended**\n\n```swift\nlet a = b < c\n```\n"
          }
        }
        """#

    static let slackMessage = #"""
        {"type": "event_callback", "event": {"type": "message", "channel": "C1", "user": "U024BE7LH", "ts": "1767225600.000100",
         "text": "*Checkout fails* for carts &lt; 10 €, says <@U1|ada>\nsee <https://example.com/t/1|the trace>\n• `nil voucher`"}}
        """#

    static let notionPage = #"""
        {"object": "page", "id": "1", "url": "https://www.notion.so/Checkout-1", "created_time": "2026-01-05T10:00:00.000Z",
         "properties": {
           "Name": {"id": "title", "type": "title", "title": [{"type": "text", "plain_text": "Checkout fails", "annotations": {}}]},
           "Tags": {"type": "multi_select", "multi_select": [{"name": "bug"}]},
           "Status": {"type": "status", "status": {"name": "In progress"}},
           "Due": {"type": "date", "date": {"start": "2026-03-31", "end": null}},
           "Effort": {"type": "number", "number": 3}, "Owner": {"type": "people", "people": [{"name": "Ada Lovelace"}]}},
         "children": [{"type": "paragraph", "paragraph": {"rich_text": [
            {"type": "text", "plain_text": "Only without ", "annotations": {"bold": false}},
            {"type": "text", "plain_text": "voucher", "annotations": {"bold": true}}]}}]}
        """#

    static let jiraIssue = #"""
        {"id": "10002", "key": "SHOP-17", "self": "https://acme.atlassian.net/rest/api/3/issue/10002", "fields": {
          "summary": "Checkout fails", "labels": ["voucher"], "duedate": "2026-03-31", "issuetype": {"name": "Bug"},
          "priority": {"name": "High"}, "status": {"name": "To Do"}, "assignee": null,
          "reporter": {"displayName": "Ada Lovelace", "emailAddress": "ada@example.com"},
          "customfield_10010": {"value": "EU"}, "customfield_10011": null,
          "description": {"type": "doc", "version": 1, "content": [
            {"type": "paragraph", "content": [{"type": "text", "text": "Only without "},
              {"type": "text", "text": "voucher", "marks": [{"type": "strong"}]}]},
            {"type": "bulletList", "content": [{"type": "listItem", "content": [
              {"type": "paragraph", "content": [{"type": "text", "text": "in Firefox"}]}]}]}]}}}
        """#

    static let lead = #"""
        {"attributes": {"type": "Lead"}, "Id": "00Q5e000001AbCdEAK", "FirstName": "Ada", "LastName": "Lovelace",
         "Company": "Analytical Engines", "Email": "ada@example.com", "Phone": "+44 20 7946 0000", "Rating": "Hot",
         "Status": "Open - Not Contacted", "Description": "Asked for a demo of the voucher module.", "Region__c": "EU"}
        """#

    static let failedRun = #"""
        [{"execution": {"id": "231", "url": "https://n8n.example.com/execution/231", "mode": "trigger",
          "error": {"message": "No voucher in item 0", "stack": "…"}, "lastNodeExecuted": "Pay"},
          "workflow": {"id": "1", "name": "Checkout"}}]
        """#
}
