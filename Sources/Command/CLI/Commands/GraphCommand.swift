import ArgumentParser
import Egress
import Graph
import JSON

struct GraphCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "graph", abstract: "Query the graph of tasks, agents and providers.",
        subcommands: [Query.self, Rebuild.self], defaultSubcommand: Query.self)

    struct Query: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Run a query. Without one, list the queries and print the status of Neo4j.",
            discussion: "Example: amas graph dependencies TASK_ID --direction upstream")

        @Argument(help: "One of \(GraphQuery.allCases.map(\.rawValue).joined(separator: ", ")).") var query: String?
        @Argument(help: "The query's required values: task IDs, a task type or a provider.") var values: [String] = []
        @Option(help: GraphParameter.taskType.help) var taskType: String?
        @Option(help: GraphParameter.direction.help) var direction: String?
        @Option(help: GraphParameter.via.help) var via: String?
        @Option(help: GraphParameter.depth.help) var depth: String?
        @Option(help: GraphParameter.limit.help) var limit: String?
        @Option(help: GraphParameter.from.help) var from: String?
        @Option(help: GraphParameter.to.help) var to: String?
        @Option(help: GraphParameter.maxTasks.help) var maxTasks: String?
        @Flag(help: "The same as --output json.") var json: Bool = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let path = try path()
            let body = try await options.client().request(.get, path).body
            if json || options.output == .json { return TaskPrinting.printJSON(body) }
            if query == nil { printQueries(body) } else { printResult(body) }
        }

        private func path() throws -> String {
            guard let query else { return "/api/v1/analytics/graph" }
            guard let known = GraphQuery(rawValue: query) else {
                throw ValidationError("no such query: \(query); amas graph lists the queries")
            }
            let optional: [(GraphParameter, String?)] = [
                (.taskType, taskType), (.direction, direction), (.via, via), (.depth, depth), (.limit, limit),
                (.from, from), (.to, to), (.maxTasks, maxTasks),
            ]
            let given = optional.compactMap { parameter, value in value.map { (parameter, $0) } }
            let missing = known.requiredParameters.filter { required in !given.contains { $0.0 == required } }
            guard values.count == missing.count else { throw ValidationError("expected: amas graph \(known.usage)") }
            let items = (zip(missing, values) + given).map { "\($0.rawValue)=\($1.percentEncoded)" }
            return "/api/v1/analytics/graph/\(query)?\(items.joined(separator: "&"))"
        }

        private func printQueries(_ body: JSONValue) {
            let plain = TaskPrinting.plain
            let rows = (body["queries"]?.arrayValue ?? []).map { query in
                let name = plain(query["name"])
                return [GraphQuery(rawValue: name)?.usage ?? name, plain(query["summary"])]
            }
            let status = ["state", "detail"].compactMap { body["neo4j"]?[$0]?.stringValue }.joined(separator: ": ")
            Terminal.output(Terminal.table([["QUERY", "RESULT"]] + rows) + "\n\nNeo4j: \(status)")
        }

        private func printResult(_ body: JSONValue) {
            let plain = TaskPrinting.plain
            let columns = (body["columns"]?.arrayValue ?? []).map { plain($0["name"]) }
            let rows = (body["rows"]?.arrayValue ?? []).map { row in columns.map { plain(row[$0]) } }
            let header = columns.map { $0.uppercased().replacing("_", with: " ") }
            Terminal.output(rows.isEmpty ? "no results" : Terminal.table([header] + rows))
            let summary = (body["summary"]?.objectValue ?? [:]).filter { $0.value != .null }
                .map { "\($0.key.replacing("_", with: " ")): \(plain($0.value))" }.sorted()
            Terminal.output("\n" + (summary + ["source: \(plain(body["source"]))"]).joined(separator: ", "))
            guard body["truncated"] == true, let query = query.flatMap(GraphQuery.init(rawValue:)) else { return }
            let limits = [GraphParameter.depth, .limit, .maxTasks].filter(query.parameters.contains)
                .map { "--" + $0.rawValue.replacing("_", with: "-") }
            Terminal.error("the result is truncated; raise \(limits.joined(separator: " or "))")
        }
    }

    struct Rebuild: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Rebuild the graph in Neo4j from PostgreSQL.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let reply = try await options.client().request(.post, "/api/v1/cluster/graph/rebuild", body: [:])
            guard options.output == .table else { return TaskPrinting.printJSON(reply.body) }
            Terminal.output("rebuild requested; amas graph prints the status")
        }
    }
}

extension GraphQuery {
    fileprivate var usage: String {
        ([rawValue] + requiredParameters.map { $0.rawValue.uppercased() }).joined(separator: " ")
    }
}

extension GraphParameter {
    fileprivate var help: ArgumentHelp {
        switch kind {
        case .text: ArgumentHelp(description)
        case .time: ArgumentHelp(description, valueName: "time")
        case .integer(_, let number): ArgumentHelp("\(description) (default: \(number))", valueName: "n")
        case .word(let words):
            ArgumentHelp("\(description) (values: \(words.joined(separator: ", ")); default: \(words[0]))")
        }
    }
}
