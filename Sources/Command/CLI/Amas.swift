import AdminAPI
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
            authenticate with AMAS_TOKEN, --token-file or a saved login (amas login). Without any of these, they use a \
            running amas dev.

            Singular and plural names both work, and so do get and show, and delete and remove. A duration is a \
            number of seconds, or has units, as in 90s, 5m, 1h30m or 7d. --json is short for -o json.

            A task or a backtest can be named by the start of its ID, or as last, which is your newest one.

            Exit codes: 0 ok, 1 failed, 2 usage, 3 degraded, 4 no quorum, 5 timeout, 6 access.
            """,
        version: VersionCommand.text,
        subcommands: [namedCommand ?? WorkerCommand.self], groupedSubcommands: namedCommand == nil ? groups : [])

    private static var groups: [CommandGroup] {
        [
            CommandGroup(
                name: "Getting started",
                subcommands: [
                    DevCommand.self, NewCommand.self, RunCommand.self, StatusCommand.self, DashboardCommand.self,
                ]),
            CommandGroup(
                name: "Task and agent",
                subcommands: [
                    TaskCommand.self, ChatCommand.self, ConversationsCommand.self, CustomersCommand.self,
                    AgentsCommand.self, WorkersCommand.self, QueuesCommand.self, BacktestCommand.self, ScoresCommand.self,
                    DeadLettersCommand.self, FilesCommand.self, UploadsCommand.self, QuotasCommand.self,
                    SecretsCommand.self, KeyringCommand.self, MCPCommand.self,
                ]),
            CommandGroup(
                name: "Provider", subcommands: [ProvidersCommand.self, BreakersCommand.self, UsageCommand.self]),
            CommandGroup(
                name: "Automation",
                subcommands: [
                    SchedulesCommand.self, RulesCommand.self, RecipesCommand.self, IntegrationsCommand.self,
                    DeliveriesCommand.self, AutomationCommand.self,
                ]),
            CommandGroup(
                name: "Analysis",
                subcommands: [PredictCommand.self, ModelsCommand.self, GraphCommand.self, PIICommand.self]),
            CommandGroup(
                name: "Access",
                subcommands: [
                    LoginCommand.self, LogoutCommand.self, UsersCommand.self, TeamsCommand.self, KeysCommand.self,
                    AuditCommand.self,
                ]),
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    InitCommand.self, ServeCommand.self, ClusterCommand.self, ConfigCommand.self, CertsCommand.self,
                    BackupCommand.self, RecoverQuorumCommand.self, RescueCommand.self,
                ]),
            CommandGroup(
                name: "Diagnostic",
                subcommands: [
                    DoctorCommand.self, TopCommand.self, EventsCommand.self, TraceCommand.self, SupportCommand.self,
                    VersionCommand.self,
                ]),
        ]
    }

    private static var commands: [any ParsableCommand.Type] { groups.flatMap(\.subcommands) }

    /// A node starts its tool processes as `amas worker`. On a terminal or with other arguments, it means `amas workers`.
    private static var isToolProcess: Bool {
        let arguments = CommandLine.arguments.dropFirst()
        guard arguments.first == "worker" else { return false }
        guard let option = arguments.dropFirst().first else { return isatty(STDIN_FILENO) == 0 }
        return option.hasPrefix("--cpu-seconds") || option.hasPrefix("--memory-bytes")
    }

    /// The parser reflects on every command that it is given, which would double the start time of a tool process.
    private static var namedCommand: (any ParsableCommand.Type)? {
        guard !isToolProcess else { return WorkerCommand.self }
        guard !CommandLine.arguments.contains(where: { $0.hasPrefix("--generate-completion-script") }) else {
            return nil
        }
        return commands.first { $0.configuration.commandName == CommandLine.arguments.dropFirst().first }
    }

    static func main() async {
        // A reader that went away is an error of that write, not the end of the process.
        signal(SIGPIPE, SIG_IGN)
        findCertificateAuthorities()
        do {
            var arguments = Array(CommandLine.arguments.dropFirst())
            if !isToolProcess { arguments = try CommandSpelling.normalized(arguments, commands: commands) }
            var command = try parseAsRoot(arguments)
            if var naming = command as? any IDArguments {
                try await naming.resolveIDs()
                command = naming
            }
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

    /// The tarball and the wheel have Debian's libraries, which know only Debian's place for the certificates.
    private static func findCertificateAuthorities() {
        let files = [
            "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        ]
        guard access("/usr/lib/ssl/certs", F_OK) != 0, let file = files.first(where: { access($0, R_OK) == 0 }) else {
            return
        }
        setenv("SSL_CERT_FILE", file, 0)
    }

    /// Not `exit`: threads that still run, such as the one that applies the log, use what its handlers take down (OpenSSL).
    private static func end(_ code: Int32) -> Never {
        Terminal.endWaitingNote()
        guard let problem = Terminal.outputProblem else { _exit(code) }
        Terminal.error("error: cannot write the output: \(problem)")
        _exit(code == 0 ? FailureCode.failed.rawValue : code)
    }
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
/// The executable passes the arguments in, so that a new commit, dashboard or example does not rebuild this module.
public func runCommandLine(
    commit: String, dashboard: [(path: String, base64: StaticString)],
    projectFiles: [(path: String, base64: StaticString)]
) async {
    await BundledDashboard.$files.withValue(dashboard.map(EmbeddedFile.init)) {
        await ProjectFiles.$embedded.withValue(projectFiles) {
            await VersionCommand.$commit.withValue(commit) { await Amas.main() }
        }
    }
}
