import ArgumentParser
import JSON

extension RecipesCommand {
    struct ChatInSlack: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Send the app's mentions to one conversation for each thread, and post the replies there.")
        @Argument(help: "A Slack integration.") var integration: String
        @Option(help: "The ID of an agent that runs conversations.") var agent: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let reply = action(
                integration, "custom_message",
                ["channel": "{{origin.channel}}", "thread_ts": "{{origin.thread_ts}}", "text": "{{task.report}}"])
            let conversation: JSONValue = [
                "agent": .string(agent), "key": "\(integration):{{event.channel}}:{{event.thread_ts}}",
                "value": "{{event.text}}",
            ]
            let rules = chatRules(integration, on: "app_mention", conversation: conversation, reply: reply)
            try await apply(rules, to: integration, on: "slack", options)
        }
    }

    struct ChatInJira: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Send comments to one conversation for each issue, and add the replies as comments.")
        @Argument(help: "A Jira integration.") var integration: String
        @Option(help: "The ID of an agent that runs conversations.") var agent: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let reply = action(integration, "add_comment", ["issue": "{{origin.key}}", "body": "{{task.report}}"])
            let conversation: JSONValue = [
                "agent": .string(agent), "key": "\(integration):{{event.key}}", "value": "{{event.comment}}",
            ]
            // Anyone who can see the issue reads the replies, which could repeat an internal note.
            let filter: JSONValue = ["event.comment_restricted": false]
            let rules = chatRules(
                integration, on: "comment_created", filter: filter, conversation: conversation, reply: reply)
            try await apply(rules, to: integration, on: "jira", options)
        }
    }

    private static func chatRules(
        _ integration: String, on event: JSONValue, filter: JSONValue = [:], conversation: JSONValue, reply: JSONValue
    ) -> [JSONValue] {
        let name: JSONValue = "\(integration)-chat"
        let replies: JSONValue = [
            "name": "\(integration)-chat-replies", "source": "tasks", "events": ["task.completed"],
            "filter": ["task.rule": name, "task.report": ["exists": true]], "action": reply,
        ]
        let messages: JSONValue = [
            "name": name, "source": .string(integration), "events": [event], "filter": filter,
            "conversation": conversation,
        ]
        return [replies, messages]
    }
}
