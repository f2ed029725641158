import AnalysisKit
import ArgumentParser
import Egress
import JSON
import Node

struct RecipesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recipes", abstract: "Create ready-made rules.",
        discussion:
            "A recipe creates ordinary rules. Running it again replaces them; amas rules shows and changes them.",
        subcommands: [
            ReviewPullRequests.self, FileJiraBugs.self, NotifySlack.self, PublishToNotion.self, StartWorkflow.self,
            ResearchLeads.self, ProposePatches.self, ChatInSlack.self, ChatInJira.self,
        ])

    /// Which tasks a recipe reacts to.
    struct Scope: ParsableArguments {
        @Option(help: "Only tasks of this type. Repeatable (default: all).") var type: [String] = []

        func filter(_ others: [String: JSONValue] = [:]) -> JSONValue {
            JSONValue(
                members: type.isEmpty
                    ? others : others.merging(["task.type": .array(type.map(JSONValue.string))]) { $1 })
        }
    }

    static func action(_ integration: String, _ name: String, _ parameters: [String: JSONValue?]) -> JSONValue {
        [
            "integration": .string(integration), "action": .string(name),
            "parameters": JSONValue(members: parameters.compactMapValues(\.self)),
        ]
    }

    /// Creates or replaces the rules. One that reacts to a task comes before the one that submits it.
    static func apply(
        _ rules: [JSONValue], to integration: String, on platform: String, _ options: ClientOptions
    ) async throws {
        let (client, resource) = (try options.client(), RulesCommand.resource)
        guard try await IntegrationsCommand.platform(of: integration, client) == platform else {
            throw ValidationError("\(integration) is not a \(platform) integration")
        }
        let known = (try await client.list(resource.path(), "rules")["rules"]?.arrayValue ?? []).map { $0["name"] }
        var saved: [JSONValue] = []
        for rule in rules {
            let path = resource.path(TaskPrinting.plain(rule["name"]))
            let exists = known.contains(rule["name"])
            saved.append(
                exists
                    ? try await client.request(.patch, path, body: rule).body
                    : try await client.postOnce(resource.path(), rule))
        }
        resource.print(page: ["rules": .array(saved)], options)
    }

    struct ReviewPullRequests: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Scan each pull request at its commit, and report the new findings as a check run or review.")
        @Argument(help: "A GitHub integration.") var integration: String
        @Option(help: "The type of the scan.") var type: String = "security_scan"
        @Option(help: "The named secret with which private repositories are fetched.") var secret: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let scan = "\(integration)-scan-pull-request"
            var task: [String: JSONValue] = [
                "title": "{{event.repository}} #{{event.number}}: {{event.title}}", "task_type": .string(type),
                "target": "{{event.git_target}}",
            ]
            task["secret"] = secret.map(JSONValue.string)
            let report = action(
                integration, "security_scan_completed",
                [
                    "repository": "{{origin.repository}}", "commit": "{{origin.commit}}",
                    "pull_request": "{{origin.number}}",
                    "title": "New findings: {{task.finding_count}}", "summary": "{{task.summary}}\n\n{{task.url}}",
                    "findings": "{{task.findings}}",
                ])
            let failure = action(
                integration, "security_scan_completed",
                [
                    "repository": "{{origin.repository}}", "commit": "{{origin.commit}}",
                    "pull_request": "{{origin.number}}", "failed": true, "title": "Scan {{task.status}}",
                    "summary": "The scan of {{origin.commit}} did not finish. {{task.error}}\n\n{{task.url}}",
                ])
            let filter: JSONValue = ["task.rule": .string(scan)]
            let rules: [JSONValue] = [
                [
                    "name": "\(integration)-report-scan", "source": "tasks", "events": ["task.completed"],
                    "filter": filter, "action": report,
                ],
                [
                    "name": "\(integration)-report-failed-scan", "source": "tasks",
                    "events": ["task.failed", "task.cancelled"], "filter": filter, "action": failure,
                ],
                [
                    "name": .string(scan), "source": .string(integration),
                    "events": ["pull_request.opened", "pull_request.synchronize", "pull_request.reopened"],
                    "task": JSONValue(members: task), "baseline_target": "{{event.merge_base_git_target}}",
                ],
            ]
            try await apply(rules, to: integration, on: "github", options)
        }
    }

    struct ProposePatches: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let an agent write a patch after each push, and open a pull request once its diff is approved.")
        @Argument(help: "A GitHub integration.") var integration: String
        @Option(help: "The repository, as owner/name.") var repository: String
        @Option(help: "The branch to watch and to change.") var branch: String = "main"
        @Option(help: "The task type of a built-in agent that writes patches.") var type: String = "documentation"
        @Option(help: "The named secret with which private repositories are fetched.") var secret: String?
        @OptionGroup var options: ClientOptions

        func run() async throws {
            guard let agent = LocalNode.writingAgent(for: type) else {
                throw ValidationError("no built-in agent writes patches for the type \(type)")
            }
            let arguments: JSONValue = [
                "repository": .string(repository), "base": .string(branch), "title": "Changes from {{task.title}}",
                "patch": "{{steps.write.patch}}", "body": "{{steps.write.summary}}\n\n{{task.url}}",
            ]
            let steps: JSONValue = [
                ["id": "write", "agent": .string(agent), "parameters": ["fix": true]],
                [
                    "id": "propose", "agent": "integration_agent", "needs": ["write"],
                    "parameters": [
                        "integration": .string(integration), "action": "propose_patch", "arguments": arguments,
                    ],
                ],
            ]
            var task: [String: JSONValue] = [
                "title": "\(type) of \(repository)", "task_type": .string(type), "target": "{{event.git_target}}",
                "plan": ["steps": steps],
            ]
            task["secret"] = secret.map(JSONValue.string)
            // Each repository, branch and type has a rule of its own.
            let key = String(ByteHash.of("\(repository) \(branch) \(type)") >> 32, radix: 16)
            let rule: JSONValue = [
                "name": "\(integration)-propose-\(key)", "source": .string(integration), "events": ["push"],
                "filter": ["event.repository": .string(repository), "event.branch": .string(branch)],
                "task": JSONValue(members: task),
            ]
            try await apply([rule], to: integration, on: "github", options)
        }
    }

    struct FileJiraBugs: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "File one Jira bug for each high or critical finding, and never a second one.")
        @Argument(help: "A Jira integration.") var integration: String
        @Option(help: "The project's key (default: the integration's).") var project: String?
        @OptionGroup var scope: Scope
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let bug = action(
                integration, "create_bug_from_scan",
                [
                    "finding": "{{finding}}", "target": "{{task.target}}", "task_id": "{{task.id}}",
                    "project": project.map(JSONValue.string),
                ])
            let rule: JSONValue = [
                "name": "\(integration)-file-bugs", "source": "tasks", "events": ["task.finding"],
                "filter": scope.filter(["finding.severity": ["critical", "high"]]), "action": bug,
            ]
            try await apply([rule], to: integration, on: "jira", options)
        }
    }

    struct NotifySlack: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Post to Slack when a task fails or waits for approval.")
        @Argument(help: "A Slack integration.") var integration: String
        @Option(help: "The channel's ID (default: the integration's).") var channel: String?
        @OptionGroup var scope: Scope
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let notices: [(name: String, event: JSONValue, action: String, title: JSONValue, text: JSONValue)] = [
                ("failed-tasks", "task.failed", "task_failed", "{{task.title}}", "{{task.error}}"),
                (
                    "approvals", "task.approval_required", "alert_triggered", "Approval needed: {{task.title}}",
                    "The step {{task.step}} waits for approval."
                ),
            ]
            let rules = notices.map { notice -> JSONValue in
                let parameters: [String: JSONValue?] = [
                    "title": notice.title, "summary": notice.text, "task_id": "{{task.id}}", "url": "{{task.url}}",
                    "channel": channel.map(JSONValue.string),
                ]
                return [
                    "name": "\(integration)-\(notice.name)", "source": "tasks", "events": [notice.event],
                    "filter": scope.filter(), "action": action(integration, notice.action, parameters),
                ]
            }
            try await apply(rules, to: integration, on: "slack", options)
        }
    }

    struct PublishToNotion: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a Notion page from the report of each completed task.")
        @Argument(help: "A Notion integration.") var integration: String
        @Option(help: "The parent page's ID (default: the integration's).") var parent: String?
        @OptionGroup var scope: Scope
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let page = action(
                integration, "create_page",
                [
                    "title": "{{task.title}}", "content": "{{task.report}}\n\n{{task.url}}",
                    "parent": parent.map(JSONValue.string),
                ])
            let rule: JSONValue = [
                "name": "\(integration)-publish-reports", "source": "tasks", "events": ["task.completed"],
                "filter": scope.filter(), "action": page,
            ]
            try await apply([rule], to: integration, on: "notion", options)
        }
    }

    struct StartWorkflow: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start an n8n workflow with the result of each completed task.")
        @Argument(help: "An n8n integration.") var integration: String
        @Option(help: "The path of the workflow's Webhook node.") var path: String
        @OptionGroup var scope: Scope
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let start = action(
                integration, "trigger_webhook",
                ["path": .string(path), "payload": ["event": "{{event_type}}", "task": "{{task}}"]])
            let rule: JSONValue = [
                "name": "\(integration)-start-workflow", "source": "tasks", "events": ["task.completed"],
                "filter": scope.filter(), "action": start,
            ]
            try await apply([rule], to: integration, on: "n8n", options)
        }
    }

    struct ResearchLeads: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Research each lead's website, and log the report as an activity in Salesforce.",
            discussion: "The lead's outbound message must include the fields Company and Website.")
        @Argument(help: "A Salesforce integration.") var integration: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let research = "\(integration)-research-lead"
            let activity = action(
                integration, "log_activity",
                ["subject": "{{task.title}}", "who_id": "{{origin.id}}", "description": "{{task.report}}"])
            let rules: [JSONValue] = [
                [
                    "name": "\(integration)-log-research", "source": "tasks", "events": ["task.completed"],
                    "filter": ["task.rule": .string(research)], "action": activity,
                ],
                [
                    "name": .string(research), "source": .string(integration), "events": ["record.lead"],
                    "filter": ["event.website": ["exists": true]], "dedupe_key": "{{event.id}}",
                    "task": [
                        "title": "Research: {{event.fields.Company}}", "task_type": "research",
                        "target": "{{event.website}}",
                        "description": "What does {{event.fields.Company}} do, and for whom?",
                    ],
                ],
            ]
            try await apply(rules, to: integration, on: "salesforce", options)
        }
    }
}
