import API
import ArgumentParser
import ClusterState
import Glibc
import Node

/// The command line: one executable is a node, its tools, and the client of a cluster.
struct Amas: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "amas",
        abstract: "A highly available cluster that runs AI agents.",
        discussion: """
            Client commands find the cluster through --url or AMAS_URL (a comma-separated list, tried in order). They \
            authenticate with AMAS_TOKEN, --token-file or a saved login (amas login).

            Exit codes: 0 ok, 1 failed, 2 usage, 3 degraded, 4 no quorum, 5 timeout, 6 access.
            """,
        version: VersionCommand.text,
        subcommands: needed(of: [
            RunCommand.self, DevCommand.self, DashboardCommand.self, InitCommand.self, ServeCommand.self,
            TaskCommand.self,
            UploadsCommand.self, SecretsCommand.self, IntegrationsCommand.self, DeliveriesCommand.self,
            RulesCommand.self, RecipesCommand.self, SchedulesCommand.self, AutomationCommand.self,
            DeadLettersCommand.self, AgentsCommand.self, QueuesCommand.self, WorkersCommand.self, MCPCommand.self,
            PredictCommand.self, ModelsCommand.self, GraphCommand.self,
            ClusterCommand.self, ProvidersCommand.self,
            BreakersCommand.self, LoginCommand.self, LogoutCommand.self, UsersCommand.self, TeamsCommand.self,
            UsageCommand.self, KeysCommand.self,
            TopCommand.self, EventsCommand.self, TraceCommand.self, SupportCommand.self, DoctorCommand.self,
            CertsCommand.self, BackupCommand.self,
            ConfigCommand.self, PIICommand.self, RecoverQuorumCommand.self, RescueCommand.self,
            VersionCommand.self, AuditCommand.self, WorkerCommand.self,
        ]))

    /// The parser reflects on every command that it is given, which would double the start time of a tool process.
    private static func needed(of commands: [any ParsableCommand.Type]) -> [any ParsableCommand.Type] {
        guard !CommandLine.arguments.contains(where: { $0.hasPrefix("--generate-completion-script") }),
            let name = CommandLine.arguments.dropFirst().first,
            let named = commands.first(where: { $0.configuration.commandName == name })
        else { return commands }
        return [named]
    }

    static func main() async {
        // A reader that went away is an error of that write, not the end of the process.
        signal(SIGPIPE, SIG_IGN)
        do {
            var command = try parseAsRoot()
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
            end(0)
        } catch let failure as CommandFailure {
            // Something may be wrong there, but not with the command.
            Terminal.error(failure.code == .degraded ? failure.message : "error: \(failure.message)")
            end(failure.code.rawValue)
        } catch {
            let code = exitCode(for: error)
            let text = fullMessage(for: error)
            if code.isSuccess {
                Terminal.output(text)
                end(0)
            }
            if !text.isEmpty { Terminal.error(text) }
            end(code == .validationFailure ? FailureCode.usage.rawValue : code.rawValue)
        }
    }

    /// Not `exit`: threads that still run, such as the one that applies the log, use what its handlers take down (OpenSSL).
    private static func end(_ code: Int32) -> Never { _exit(code) }
}

struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version and the commit.")

    @TaskLocal static var commit: String = "unknown"
    static var text: String { "\(Version.text)\ncommit \(commit)" }

    func run() {
        Terminal.output(Self.text)
    }
}

/// Runs the command that the process's arguments name, then exits.
/// The executable passes the arguments in, so that a new commit or dashboard does not rebuild this module.
public func runCommandLine(commit: String, dashboard: [(path: String, base64: StaticString)]) async {
    await BundledDashboard.$files.withValue(dashboard.map(EmbeddedFile.init)) {
        await VersionCommand.$commit.withValue(commit) { await Amas.main() }
    }
}
