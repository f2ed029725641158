extension GitHubConnector {
    /// The common events of API version 2026-03-10, with their actions.
    private static let eventActions: [String: [String]] = [
        "check_run": ["completed", "created", "requested_action", "rerequested"],
        "check_suite": ["completed", "requested", "rerequested"],
        "issue_comment": ["created", "deleted", "edited", "pinned", "unpinned"],
        "issues": [
            "assigned", "closed", "deleted", "demilestoned", "edited", "field_added", "field_removed", "labeled",
            "locked", "milestoned", "opened", "pinned", "reopened", "transferred", "typed", "unassigned", "unlabeled",
            "unlocked", "unpinned", "untyped",
        ],
        "pull_request": [
            "assigned", "auto_merge_disabled", "auto_merge_enabled", "closed", "converted_to_draft", "demilestoned",
            "dequeued", "edited", "enqueued", "labeled", "locked", "milestoned", "opened", "ready_for_review",
            "reopened", "review_request_removed", "review_requested", "stacked", "synchronize", "unassigned",
            "unlabeled", "unlocked",
        ],
        "pull_request_review": ["dismissed", "edited", "submitted"],
        "pull_request_review_comment": ["created", "deleted", "edited"],
        "push": [],
        "release": ["created", "deleted", "edited", "prereleased", "published", "released", "unpublished"],
        "workflow_job": ["completed", "in_progress", "queued", "waiting"],
        "workflow_run": ["completed", "in_progress", "requested"],
    ]
    /// The other events, whose actions are not checked.
    private static let otherEvents: Set<String> = [
        "branch_protection_configuration", "branch_protection_rule", "code_scanning_alert", "commit_comment", "create",
        "custom_property", "custom_property_values", "delete", "dependabot_alert", "deploy_key", "deployment",
        "deployment_protection_rule", "deployment_review", "deployment_status", "discussion", "discussion_comment",
        "fork", "github_app_authorization", "gollum", "installation", "installation_repositories",
        "installation_target", "issue_dependencies", "issue_relates_to", "label", "marketplace_purchase", "member",
        "membership", "merge_group", "meta", "milestone", "org_block", "organization", "package", "page_build",
        "personal_access_token_request", "project", "project_card", "project_column", "projects_v2", "projects_v2_item",
        "projects_v2_status_update", "public", "pull_request_review_thread", "registry_package", "repository",
        "repository_advisory", "repository_dispatch", "repository_import", "repository_ruleset",
        "repository_vulnerability_alert", "secret_scanning_alert", "secret_scanning_alert_location",
        "secret_scanning_scan", "security_advisory", "security_and_analysis", "sponsorship", "star", "status",
        "sub_issues", "team", "team_add", "watch", "workflow_dispatch",
    ]
    private static let giteaEvents: Set<String> = ["pull_request_comment", "wiki"]
    private static let giteaActions = ["label_cleared", "label_updated", "queued", "updated"]

    func objection(toEvent type: String, _ config: Config) -> String? {
        let name = String(type.prefix { $0 != "." })
        if Self.otherEvents.contains(name) || config.isGitea && Self.giteaEvents.contains(name) { return nil }
        let unknown = "unknown event \(type.line(limitedTo: 80))"
        guard let actions = Self.eventActions[name] else {
            return "\(unknown); common events: \(Self.eventActions.keys.sorted().joined(separator: ", "))"
        }
        let action = String(type.dropFirst(name.count + 1))
        if type == name || actions.contains(action) || config.isGitea && Self.giteaActions.contains(action) {
            return nil
        }
        return "\(unknown); subtypes of \(name): \(actions.isEmpty ? "none" : actions.joined(separator: ", "))"
    }
}
