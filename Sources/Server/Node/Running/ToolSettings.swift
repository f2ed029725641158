import APICore
public import AgentRuntime
import AnalysisKit
import BuiltinAgents
import Egress
import FoundationEssentials
import Glibc
import Inputs
public import JSON
import Logging
import SecurityAgents

extension NodeConfiguration {
    public var secretFiles: [String] {
        var files = [apiKeyFile, keyringFile]
        files += [peerTLS?.privateKey, http.tls?.privateKey, adminPasswordFile].compactMap(\.self)
        files += accessServers.secretFiles + providerKeyFiles
        files += [privacySaltFile, collector.headersFile].filter { !$0.isEmpty }
        return files + featureSettings.flatMap { $0.secretFiles }
    }

    /// What no agent reads: the node's secrets, and the folders where they lie, since others lie beside them.
    public var closedPaths: [String] {
        let folders = secretFiles.compactMap { file in file.lastIndex(of: "/").map { String(file[..<$0]) } }
        return secretFiles + folders.filter { !$0.isEmpty } + [dataFolder, file, scratch.parent].compactMap(\.self)
    }

    public var keyringFile: String { inputs.keyringFile(beside: apiKeyFile) }

    var scratch: ScratchDirectory {
        ScratchDirectory(in: scratchBase, node: URL(filePath: dataFolder).absoluteURL.path)
    }

    var scratchBase: String {
        inputs.scratchDirectory.isEmpty ? FileManager.default.temporaryDirectory.path : inputs.scratchDirectory
    }
}

/// What the processes that run agents' tools are told of the configuration: nothing that is secret.
public struct ToolSettings: Codable {
    var workspaceRoots: [String]
    var closedPaths: [String]
    var allowPrivateRanges: [String]
    var allowedHosts: [String]
    var allowsHTTP: Bool
    var domainSources: DomainSources
    var reading: ReadingLimits
    var workerArguments: [String]

    init(_ configuration: NodeConfiguration) {
        workspaceRoots = configuration.workspaceRoots
        closedPaths = configuration.closedPaths
        allowPrivateRanges = configuration.allowPrivateRanges
        allowedHosts = configuration.allowedHosts
        allowsHTTP = configuration.allowsHTTP
        domainSources = configuration.domainSources
        reading = configuration.inputs.reading
        let workers = configuration.inputs.workers
        workerArguments = [
            "worker", "--cpu-seconds=\(workers.processorSeconds)", "--memory-bytes=\(workers.memoryBytes)",
        ]
    }

    public init(_ json: JSONValue) throws {
        self = try AgentJSON.decode(ToolSettings.self, from: try AgentJSON.encode(json))
    }

    var json: JSONValue {
        (try? AgentJSON.encode(self)).flatMap { try? AgentJSON.decode(JSONValue.self, from: $0) } ?? [:]
    }

    /// What targets that users name may be.
    var policy: EgressPolicy {
        var policy = EgressPolicy()
        if allowsHTTP { policy.userSchemes.insert(.http) }
        policy.allowPrivate = allowPrivateRanges.compactMap { IPRange($0) }
        if !allowedHosts.isEmpty { policy.userHosts = allowedHosts.compactMap(HostPattern.init) }
        return policy
    }

    /// This program as it runs, also after its file was replaced, and of the environment only what finding libraries and trusted
    /// certificates takes.
    var program: WorkerProgram {
        let names = ["PATH", "LD_LIBRARY_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "TMPDIR"]
        let environment = names.compactMap { name in getenv(name).map { "\(name)=\(String(cString: $0))" } }
        return WorkerProgram(
            path: "/proc/self/exe", arguments: workerArguments,
            environment: environment + ["SWIFT_BACKTRACE=enable=no"], settings: json)
    }

    public func worker() throws -> ToolWorker {
        let client = EgressClient(
            policy: policy, logger: Logger(label: "amas.worker"), lookup: domainSources.hostLookup)
        return ToolWorker(
            catalog: .builtIn(sources: domainSources),
            tools: LocalTools(
                workspace: try Workspace(roots: workspaceRoots, closed: closedPaths), threads: ToolThreads(),
                client: client, limits: reading.limits))
    }
}
