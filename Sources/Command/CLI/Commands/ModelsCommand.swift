import ArgumentParser
import Egress
import JSON

struct ModelsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "models", abstract: "Show or retrain the predictors. For AI models, see amas providers.",
        subcommands: [Show.self, Retrain.self], defaultSubcommand: Show.self)

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print each model's error beside a baseline, and the agents' ratings.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            ModelsCommand.print(try await options.client().request(.get, "/api/v1/models").body, options.output)
        }
    }

    struct Retrain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Rebuild the models from the stored history.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let reply = try await options.client().request(
                .post, "/api/v1/models/retrain", body: [:], patience: .seconds(60))
            if options.output == .table {
                Terminal.output("retrained on \(TaskPrinting.plain(reply.body["trained_on"])) examples")
            }
            ModelsCommand.print(reply.body, options.output)
        }
    }

    private static func print(_ models: JSONValue, _ format: OutputFormat) {
        guard format == .table else { return TaskPrinting.printJSON(models) }
        let plain = TaskPrinting.plain
        func table(_ list: String, _ columns: KeyValuePairs<String, String>) {
            let rows = (models[list]?.arrayValue ?? []).map { row in columns.map { plain(row[$0.value]) } }
            if !rows.isEmpty { Terminal.output("\n" + Terminal.table([columns.map(\.key)] + rows)) }
        }
        Terminal.output("version \(plain(models["model_version"])), \(plain(models["health"]))")
        table(
            "models",
            [
                "MODEL": "name", "METRIC": "metric", "ERROR": "error", "BASELINE ERROR": "baseline_error",
                "BASELINE": "baseline", "SAMPLES": "samples",
            ])
        table(
            "ratings",
            [
                "TYPE": "task_type", "AGENT": "agent_id", "SUCCESS": "success", "QUALITY": "quality",
                "STEPS": "samples", "FEEDBACK": "feedback_samples",
            ])
    }
}
