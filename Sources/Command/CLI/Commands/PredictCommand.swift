import AgentRuntime
import ArgumentParser
import Egress
import JSON

struct PredictCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "predict", abstract: "Predict a task's outcome, or the resources that the cluster will need.",
        subcommands: [OfTask.self, Resources.self], defaultSubcommand: OfTask.self)

    struct OfTask: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "task", abstract: "Predict a task's success, duration, cost and quality without submitting it."
        )
        @OptionGroup var task: NewTask
        @OptionGroup var options: ClientOptions

        func validate() throws {
            if task.type == nil { throw ValidationError("specify the task type with --type") }
        }

        func run() async throws {
            let client = try options.client()
            let body = JSONValue(members: try await task.members(on: client))
            let prediction = try await client.request(.post, "/api/v1/predict/task", body: body).body
            guard options.output == .table else { return TaskPrinting.printJSON(prediction) }
            let plain = TaskPrinting.plain
            func range(_ name: String, _ unit: String) -> String {
                "p50 \(plain(prediction[name]?["p50"])) \(unit), p90 \(plain(prediction[name]?["p90"])) \(unit)"
            }
            var rows = [
                ["success", plain(prediction["success_probability"])], ["duration", range("duration_seconds", "s")],
                ["cost", range("cost_usd", "USD")], ["quality", plain(prediction["quality_score"])],
                ["confidence", "\(plain(prediction["confidence"])) from \(plain(prediction["samples"])) samples"],
                ["model version", plain(prediction["model_version"])],
            ]
            rows += (prediction["recommended_agents"]?.arrayValue ?? []).map { agent in
                let reasons = (agent["reasons"]?.arrayValue ?? []).map(plain).joined(separator: ", ")
                return ["agent", "\(plain(agent["agent_id"])) scores \(plain(agent["score"])): \(reasons)"]
            }
            rows += (prediction["risk_factors"]?.arrayValue ?? []).map { ["risk", plain($0)] }
            Terminal.output(Terminal.table(rows))
        }
    }

    struct Resources: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Forecast arrivals, slots, nodes, tokens and cost.")
        @Option(
            name: [.long, .customLong("minutes")],
            help: .duration("How far to forecast, up to a week. A plain number counts minutes."))
        var horizon = TimeSpan(seconds: 15 * 60)
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let minutes = Int((horizon.seconds(withDefaultUnit: TimeSpan.minute) / TimeSpan.minute).rounded(.up))
            let forecast = try await options.client().request(.get, "/api/v1/predict/resources?time_horizon=\(minutes)")
                .body
            guard options.output == .table else { return TaskPrinting.printJSON(forecast) }
            let plain = TaskPrinting.plain
            let rows = ["arrivals", "slots", "nodes", "tokens", "cost_usd"].map { name in
                [name] + ["expected", "low", "high"].map { plain(forecast[name]?[$0]) }
            }
            Terminal.output(Terminal.table([["NEXT \(minutes) MIN", "EXPECTED", "LOW", "HIGH"]] + rows))
            Terminal.output(
                """

                recommended nodes: \(plain(forecast["recommended_nodes"])), with \(plain(forecast["slots_per_node"])) slots each
                history: \(plain(forecast["history_hours"])) hours; pattern: \(plain(forecast["pattern"]))
                """)
        }
    }
}
