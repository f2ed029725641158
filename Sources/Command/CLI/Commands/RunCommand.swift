import AgentRuntime
import AnalysisKit
import ArgumentParser
import FoundationEssentials
import JSON
import Node
import TextEncoding

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run one task and print its report.",
        discussion: """
            Uses the cluster named by --url, AMAS_URL or a login. A path that exists on this machine is uploaded to it, \
            without the files that .gitignore excludes; any other path is read in the cluster's workspace. Without a \
            cluster, the task runs on amas dev if that can read the target, or on a temporary embedded node.

            Exits with 1 if the task fails, or if --fail-on matches a finding.

            Example: amas run security_scan . --fail-on high
            """)

    private static let titleBytes = 200
    private static let defaultSeconds = 600

    @Argument(help: "The task type, such as code_analysis, security_scan, deployment or data_analysis.")
    var type: String
    @Argument(
        help:
            "A file, a directory, upload:ID, a git+https:// URL or another URL. Omit it if a parameter holds the input."
    )
    var target: String?
    @Option(name: .shortAndLong, help: ArgumentHelp(ParameterArguments.help))
    var parameter: [String] = []
    @Option(help: ArgumentHelp("Exit with 1 on a finding of this severity or higher.", valueName: "severity"))
    var failOn: SeverityThreshold?
    @OptionGroup var attachments: AttachmentOptions
    @Option(help: ArgumentHelp("Write the files that the task generates to this directory.", valueName: "dir"))
    var artifacts: String?
    @Flag(help: "Apply the model's patch to the target on this machine: all of it, or nothing.")
    var apply: Bool = false
    @Option(
        help: ArgumentHelp(
            "Have the model write a patch, and run this shell command in a sandbox with and without it.",
            valueName: "command"))
    var test: String?
    @Option(help: ArgumentHelp("A further path that the tests may read. Repeatable.", valueName: "path"))
    var testMount: [String] = []
    @Flag(
        help:
            "Use an embedded node even if a cluster is configured. Implied by the options that configure that node."
    )
    var local: Bool = false
    @Flag(help: "Upload nothing: the target is a path in the cluster's workspace.")
    var remote: Bool = false
    @OptionGroup var inputs: InputOptions
    @OptionGroup var customer: CustomerOption
    @OptionGroup var embedded: LocalNodeOptions
    @Option(help: "The cluster's URL; separate several with commas (default: $AMAS_URL).")
    var url: String?
    @Option(help: "A file with the API key (default: $AMAS_TOKEN, then the login).")
    var tokenFile: String?
    @Option(
        name: .customLong("timeout"),
        help: .duration("How long to wait for the result (default: 10m, or 1h on an embedded node with a model)."))
    var timeLimit: TimeSpan?
    @Option(name: [.customShort("o"), .long], help: "The output format.")
    var output: ReportFormat = .table

    /// An embedded node takes its unfinished patch with it, and the step's own limits end a model's work earlier.
    private var timeout: Int {
        timeLimit?.wholeSeconds ?? (embedded.hasProviders ? ClientOptions.timeouts.upperBound : Self.defaultSeconds)
    }
    private var isEmbedded: Bool { local || embedded.isUsed || test != nil }

    func validate() throws {
        guard ClientOptions.timeouts.contains(timeout) else {
            throw ValidationError("--timeout must be from 1 to \(ClientOptions.timeouts.upperBound) seconds")
        }
        guard url == nil || !isEmbedded else {
            throw ValidationError("--url cannot be combined with --local or the options of an embedded node")
        }
        guard !isEmbedded || (!remote && !inputs.needCluster) else {
            throw ValidationError(
                "--remote, --secret and the --baseline of a task need a cluster, not an embedded node")
        }
        guard !isEmbedded || attachments.isEmpty else {
            throw ValidationError("--attach is for your own agents, which need a cluster, not an embedded node")
        }
        let isLocal =
            !remote && target.map { FileManager.default.fileExists(atPath: $0) && !SourceReader.isArchive($0) } == true
        guard !apply || isLocal else {
            throw ValidationError("--apply needs a file or directory on this machine, not an archive")
        }
        _ = try ParameterArguments(parameter)
        try validateTest()
    }

    private func validateTest() throws {
        guard let test else {
            if !testMount.isEmpty { throw ValidationError("--test-mount needs --test") }
            return
        }
        guard !test.trimmed.isEmpty else { throw ValidationError("--test needs a command, such as pytest") }
        guard let target, FileManager.default.fileExists(atPath: target + "/.") else {
            throw ValidationError("--test needs the project's directory on this machine as the target")
        }
        guard !embedded.set.contains(where: { $0.hasPrefix(LocalTestCommand.setting + "=") }) else {
            throw ValidationError("--test cannot be combined with --set \(LocalTestCommand.setting)")
        }
        guard !LocalNode.isBuiltIn(type) || LocalNode.writingAgent(for: type) != nil else {
            throw ValidationError("--test checks a patch, and \(type) writes none; try code_review or test_generation")
        }
        guard embedded.hasProviders else {
            throw ValidationError("--test checks a model's patch; add --providers-from-env or --provider")
        }
    }

    func run() async throws {
        let task = try await finishedTask()
        switch output {
        case .table: TaskPrinting.printReport(task, .table)
        case .json: TaskPrinting.printReport(task, .json)
        case .sarif: Terminal.error(TaskPrinting.plain(task["summary"]))
        }
        try saveArtifacts(of: task)
        try await saveFiles(of: task)
        try TaskPrinting.checkSuccess(task)
        if apply, let target { try PatchTarget(target).applyPatch(of: task) }
        try failOn?.check(task)
    }

    private func saveArtifacts(of task: JSONValue) throws(CommandFailure) {
        let generated = TaskArtifacts(task)
        guard !generated.documents.isEmpty else { return }
        guard let artifacts else {
            KeptPatch.keep(of: task)
            guard !generated.documents.allSatisfy(KeptPatch.isPatch) else { return }
            return Terminal.error("note: add --artifacts DIR to save the generated files")
        }
        do throws(CommandFailure) {
            for path in try generated.write(to: artifacts) { Terminal.error("wrote \(path)") }
        } catch {
            KeptPatch.keep(of: task)
            throw error
        }
    }

    /// Only workers create files, so the cluster is still there.
    private func saveFiles(of task: JSONValue) async throws {
        guard !isEmbedded, ResultFiles.mayExist(in: task) else { return }
        let client = try ClientOptions.with(url: url, tokenFile: tokenFile, timeout: timeout).client()
        let data = try await client.resultData(of: task)
        var files = ResultFiles(directory: artifacts)
        try await files.collect(from: data, on: client)
    }

    private func finishedTask() async throws -> JSONValue {
        let dev = DevNodeFile.current?.runningNode()
        let options = ClientOptions.with(url: url, tokenFile: tokenFile, timeout: timeout)
        if !isEmbedded, options.namesCluster(otherThan: dev) {
            return try await submitUploading(to: options.client())
        }
        // Secrets, uploads, files and earlier tasks exist only on a node that stays.
        if remote || inputs.needCluster || !attachments.isEmpty || target?.hasPrefix("upload:") == true {
            return try await submitUploading(to: options.client())
        }
        let resolved = try RunTarget(target, taskType: type)
        if !isEmbedded, let dev, resolved.isReadable(in: dev.workspace) {
            let paths = try sarifPaths(workspace: dev.workspace)
            return try await submit(resolved.name(relativeTo: dev.workspace), paths: paths, to: options.client())
        }
        // An embedded node has only the built-in agents.
        if !isEmbedded, dev != nil, !LocalNode.isBuiltIn(type) {
            return try await submitUploading(to: options.client())
        }
        let workspace = resolved.workspaceRoots[0]
        let paths = try sarifPaths(workspace: workspace)
        var node = embedded
        if let test, let target {
            let command = try LocalTestCommand(test, in: LocalPath.resolve(target), mounts: testMount)
            Terminal.error(command.description)
            node.set.append(command.override)
        }
        return try await EmbeddedNode.run(node, workspaceRoots: resolved.workspaceRoots) { url, keyFile in
            let options = ClientOptions.with(url: url, tokenFile: keyFile, timeout: timeout)
            do {
                return try await submit(resolved.name(relativeTo: workspace), paths: paths, to: options.client())
            } catch let failure as CommandFailure where failure.code == .timeout {
                // The task stops with the node, so it cannot be followed.
                throw CommandFailure(code: .timeout, message: "no result within \(timeout) s; raise --timeout")
            } catch let failure as CommandFailure where !isEmbedded && !LocalNode.isBuiltIn(type) {
                let remedy = "your own agents need a cluster: start amas dev, or set AMAS_URL"
                throw CommandFailure(code: failure.code, message: "\(failure.message)\n\(remedy)")
            }
        }
    }

    private func submitUploading(to client: ClusterClient) async throws -> JSONValue {
        guard let target, !remote, !RunTarget.isURL(target), !target.hasPrefix("upload:"),
            !LocalNode.takesHostNames(type)
        else { return try await submit(target, to: client) }
        guard FileManager.default.fileExists(atPath: target) else {
            Terminal.error("note: \(target) is not on this machine, so the cluster reads it in its own workspace")
            return try await submit(target, to: client)
        }
        let upload = try await client.uploadTarget(target, for: customer.label())
        return try await submit(upload, titled: target, paths: sarifPaths(), to: client)
    }

    /// Nil unless a SARIF log will name files on this machine.
    private func sarifPaths(workspace: String? = nil) throws(CommandFailure) -> SARIFPaths? {
        guard output == .sarif, let target, !RunTarget.isURL(target), !SourceReader.isArchive(target),
            !LocalNode.takesHostNames(type)
        else { return nil }
        return try SARIFPaths(target: target, workspace: workspace)
    }

    private func submit(
        _ target: String?, titled name: String? = nil, paths: SARIFPaths? = nil, to client: ClusterClient
    ) async throws -> JSONValue {
        let title = [type, name ?? target].compactMap(\.self).joined(separator: " ").cut(toBytes: Self.titleBytes)
        var members: [String: JSONValue] = ["task_type": .string(type), "title": .string(title)]
        members.merge(try await inputs.members(on: client, for: customer.label())) { $1 }
        members["customer"] = customer.id.map(JSONValue.string)
        members["target"] = target.map(JSONValue.string)
        var parameters = try await ParameterArguments(parameter).values(type: type, agents: [], on: client)
        if test != nil, parameters[AgentDeclaration.fixParameter] == nil {
            parameters[AgentDeclaration.fixParameter] = true
        }
        members["parameters"] = JSONValue(members: parameters)
        members["files"] = try await attachments.upload(to: client, for: customer.label())
        let body = JSONValue(members: members)
        let created = try await client.submit(
            task: body.written(), idempotencyKey: UUID().uuidString, headers: attachments.headers)
        let id = TaskPrinting.plain(created["task_id"])
        let task = try await TaskFollowing(client: client, taskID: id, notesEvents: false).run()
        // Here, because an embedded node is gone afterwards.
        if output == .sarif { try await client.printSARIF(of: id, paths: paths) }
        return task
    }
}
