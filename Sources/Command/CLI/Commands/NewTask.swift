import ArgumentParser
import JSON
import TextEncoding

/// A new task as options describe it.
struct NewTask: ParsableArguments {
    @Option(name: .long, help: "Task type, such as code_analysis.")
    var type: String?
    @Option(name: .long, help: "Task title (default: the type and the target).")
    var title: String?
    @Option(name: .long, help: "Task description, for people and models.")
    var description: String?
    @Option(name: .long, help: "A path in the cluster's workspace, upload:ID, a git+https:// URL or another URL.")
    var target: String?
    @OptionGroup var inputs: InputOptions
    @Option(name: .shortAndLong, help: ArgumentHelp(ParameterArguments.help))
    var parameter: [String] = []
    @Option(name: .customLong("parameters"), help: "Parameters as one JSON object; --parameter adds to them.")
    var parameterObject: String?
    @Option(name: .long, help: "Tasks with the same key run one at a time, or up to --concurrency-limit.")
    var concurrencyKey: String?
    @OptionGroup var team: TeamOption
    @Option(name: .long, help: "A tag by which the task can be found, such as customer:42. Can be repeated.")
    var tag: [String] = []
    @Option(name: .long, help: "How many tasks with the concurrency key run at once.")
    var concurrencyLimit: Int64?
    @Option(name: .long, help: "Agent to run. Can be repeated (default: selected automatically).")
    var agent: [String] = []
    @Option(name: .long, help: "How the agent is selected: learned or table (default: table for built-in task types).")
    var selection: String?
    @Flag(name: .long, help: "Run the agents sequentially; each receives the results of the earlier ones.")
    var sequential = false
    @Option(
        name: [.customLong("depends-on"), .customLong("after")],
        help: "ID of a task that must complete first. Can be repeated.")
    var dependencies: [String] = []
    @Option(name: .long, help: "Priority, from 1 (most urgent) to 10.")
    var priority: Int?
    @Option(name: .long, help: .duration("The task fails if it has not finished within this time."))
    var deadline: TimeSpan?
    @Option(name: .long, help: "At the deadline: fail (default), or cancel so that agents can compensate.")
    var onDeadline: String?
    @Option(name: .long, help: "Maximum number of attempts.")
    var maxAttempts: Int?
    @Option(name: .customLong("budget-usd"), help: "Budget for model calls, in US dollars.", transform: Double.dollars)
    var budget: Double?
    @Option(name: .long, help: "When the budget is spent: fail (default), or approval to ask for more.")
    var onBudget: String?
    @Flag(name: .long, help: "Create the task without starting it; amas task execute starts it.")
    var hold = false
    @Option(name: .long, help: "Start the task at this RFC 3339 time.")
    var runAt: String?
    @Option(name: .long, help: "URL that receives a signed webhook when the task ends.")
    var callbackUrl: String?
    @Option(name: .long, help: "Named secret that signs that webhook (default: the cluster's Ed25519 key).")
    var callbackSecret: String?

    /// What was given, as members of the body of `POST /api/v1/tasks`; a title always goes with a type.
    /// - Parameter currentType: the type of the task that these options change.
    func members(
        on client: ClusterClient, currentType: String? = nil, customer: String? = nil
    ) async throws -> [String: JSONValue] {
        let values = try await ParameterArguments(parameter).values(
            type: type ?? currentType, agents: agent, on: client)
        var members = try members(with: values)
        members["customer"] = customer.map(JSONValue.string)
        return try await members.merging(inputs.members(on: client, for: CustomerLabel(task: members))) { $1 }
    }

    /// The names of those members.
    func memberNames() throws -> [String] {
        try (members(with: ParameterArguments(parameter).values()).keys + inputs.memberNames).sorted()
    }

    private func members(with values: [String: JSONValue]) throws -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        let heading = title ?? type.map { "\($0) \(target ?? "")".trimmed }
        members["task_type"] = type.map(JSONValue.string)
        members["title"] = heading.map(JSONValue.string)
        members["description"] = description.map(JSONValue.string)
        members["target"] = target.map(JSONValue.string)
        guard let object = JSONValue.read(Array((parameterObject ?? "{}").utf8))?.objectValue else {
            throw ValidationError("--parameters must be a JSON object")
        }
        let parameters = object.merging(values) { $1 }
        if !parameters.isEmpty { members["parameters"] = JSONValue(members: parameters) }
        team.add(to: &members)
        if !tag.isEmpty { members["tags"] = .array(tag.map(JSONValue.string)) }
        members["concurrency_key"] = concurrencyKey.map(JSONValue.string)
        members["concurrency_limit"] = concurrencyLimit.map(JSONValue.integer)
        if !agent.isEmpty { members["agents"] = .array(agent.map(JSONValue.string)) }
        members["selection"] = selection.map(JSONValue.string)
        if sequential { members["strategy"] = "sequential" }
        if !dependencies.isEmpty { members["depends_on"] = .array(dependencies.map(JSONValue.string)) }
        members["priority"] = priority.map { JSONValue.integer(Int64($0)) }
        members["deadline_seconds"] = deadline.map { .number($0.seconds) }
        members["on_deadline"] = onDeadline.map(JSONValue.string)
        members["max_attempts"] = maxAttempts.map { JSONValue.integer(Int64($0)) }
        members["budget_usd"] = budget.map(JSONValue.number)
        members["on_budget"] = onBudget.map(JSONValue.string)
        members["run_at"] = runAt.map(JSONValue.string)
        members["callback_url"] = callbackUrl.map(JSONValue.string)
        members["callback_secret"] = callbackSecret.map(JSONValue.string)
        if hold { members["auto_execute"] = false }
        return members
    }
}
