public import AgentRuntime
public import AnalysisKit
public import Egress
import JSON
public import Storage
public import Telemetry
import Threads

public struct FetchLimits: Sendable, Equatable {
    /// A downloaded file, or the packs of a repository.
    public var downloadBytes: Int = 1 << 30
    /// The files of an archive or a commit.
    public var unpackedBytes: Int = 4 << 30
    public var entries: Int = 1_000_000
    public var time: Duration = .seconds(600)

    public init() {}
}

/// What fetching needs of the task that it is for.
public protocol InputOwner: Sendable {
    var tenant: String { get }
    var user: String { get }
    /// Nil if the task has no secret for this server.
    func credential(for endpoint: Endpoint) async throws(AgentError) -> Credential?
    func pinnedCommit(of target: String) -> String?
    /// - Returns: the commit that holds for the task: this one, unless another was pinned first.
    func pin(_ commit: String, of target: String) async throws(AgentError) -> String
}

/// Puts a step's uploads, repositories and downloads on this node's disk for as long as the step runs.
public final class InputFetcher: ScratchSpace {
    /// For work that takes milliseconds. Deleting must also happen for a cancelled step.
    private static let disk = BlockingThreads(name: "amas-scratch", threads: 4, waiting: .max)
    private static let concurrentCheckouts: Int = 4

    private let scratch: ScratchDirectory
    private let files: FileStore
    private let client: EgressClient
    private let tools: any ToolHost
    private let limits: FetchLimits
    private let gitThreads = ToolThreads(threads: concurrentCheckouts, queueLimit: 4_096)
    private let fetches: CounterFamily

    public init(
        scratch: ScratchDirectory, files: FileStore, client: EgressClient, tools: any ToolHost, limits: FetchLimits,
        registry: MetricsRegistry
    ) {
        (self.scratch, self.files, self.client, self.tools, self.limits) = (scratch, files, client, tools, limits)
        fetches = registry.counters(
            "amas_input_fetches_total", help: "Uploads, git repositories and file URLs fetched for a step.",
            labels: [.known("kind", ["upload", "git", "file"]), .known("outcome", ["ok", "failed"])])
    }

    /// Runs `body` with the input rewritten to local paths, and with the directories to add to its workspace.
    public func withLocalCopy<Value>(
        of input: AgentInput, for kinds: Set<TargetKind>, owner: any InputOwner, deadline: ContinuousClock.Instant?,
        body: (AgentInput, FetchedRoots) async throws(AgentError) -> Value
    ) async throws(AgentError) -> Value {
        let target = try input.target.flatMap { target throws(AgentError) in
            try RemoteInput.named(by: target, for: kinds)
        }
        let uploads = input.uploadParameters.sorted { $0.key < $1.key }
        let base = input.baseTarget.flatMap { try? RemoteInput.named(by: $0, for: kinds) }
        guard target != nil || base != nil || !uploads.isEmpty else { return try await body(input, FetchedRoots()) }
        let directory = try await createDirectory()
        let result: Result<Value, AgentError>
        do throws(AgentError) {
            var (input, roots) = (input, FetchedRoots())
            if let target {
                let copy = try await fetch(target, into: "\(directory)/target", owner, deadline)
                (input.target, input.origin, input.notes) = (copy.path, copy.origin, input.notes + copy.notes)
                input.uncheckedParts += copy.unchecked
                roots.target = copy.root
            }
            for (number, (parameter, id)) in uploads.enumerated() {
                let copy = try await fetch(.upload(id: id), into: "\(directory)/\(number)", owner, deadline)
                input.parameters[parameter] = .string(copy.path == "." ? copy.root : "\(copy.root)/\(copy.path)")
                roots.parameters.append(copy.root)
            }
            if let base {
                do throws(AgentError) {
                    let copy = try await fetch(base, into: "\(directory)/base", owner, deadline)
                    input.baseTarget = "\(copy.root)/\(copy.path)"
                    roots.parameters.append(copy.root)
                } catch {
                    // The baseline's findings are known without its files, and the report says that these are missing.
                    if error.endsWork { throw error }
                    input.baseTarget = nil
                }
            }
            result = .success(try await body(input, roots))
        } catch {
            result = .failure(error)
        }
        await removeDirectory(directory)
        return try result.get()
    }

    public func createDirectory() async throws(AgentError) -> String {
        try await Self.onDisk { [scratch] () throws(AgentError) in try scratch.newDirectory() }
    }

    public func removeDirectory(_ path: String) async {
        try? await Self.onDisk { ScratchDirectory.remove(path) }
    }

    private struct LocalCopy {
        var root: String
        /// Relative to the root.
        var path: String = "."
        /// How the report names it.
        var origin: String
        var notes: [String] = []
        var unchecked: [String] = []
    }

    private func fetch(
        _ remote: RemoteInput, into directory: String, _ owner: any InputOwner, _ deadline: ContinuousClock.Instant?
    ) async throws(AgentError) -> LocalCopy {
        try await Self.onDisk { () throws(AgentError) in try ScratchDirectory.ensurePrivate(directory) }
        var (kind, outcome) = ("", "failed")
        defer { fetches.with(kind, outcome).increment() }
        var copy: LocalCopy
        switch remote {
        case .upload(let id):
            kind = "upload"
            copy = try await upload(id, into: directory, owner, deadline)
        case .git(let url, let ref):
            kind = "git"
            copy = try await checkOut(url, ref: ref ?? "HEAD", into: directory, owner, deadline)
        case .file(let url):
            kind = "file"
            let credential = try await owner.credential(for: url.endpoint)
            var download = try await FileDownload(url, credential: credential, client: client, limits: limits)
            copy = try await save(download.name, in: directory, deadline) { () throws(AgentError) in
                try await download.next()
            }
        }
        let root = copy.root
        copy.unchecked += try await Self.onDisk { LFSPointers.remove(below: root) }
        outcome = "ok"
        return copy
    }

    private func upload(
        _ id: String, into directory: String, _ owner: any InputOwner, _ deadline: ContinuousClock.Instant?
    ) async throws(AgentError) -> LocalCopy {
        let name = "upload:\(id)"
        let file: StoredFile?
        do throws(FileStoreError) {
            file = try await files.file(id, .upload, tenant: owner.tenant)
        } catch {
            throw AgentError(error, reading: name)
        }
        guard let file, file.owner == owner.user, file.name.isFileName else {
            throw .unreadable(path: name, reason: "the upload has expired, was deleted or was lost; upload it again")
        }
        var reader = files.reader(of: file)
        return try await save(file.name, in: directory, deadline) { () throws(AgentError) in
            do throws(FileStoreError) {
                return try await reader.next()
            } catch {
                throw AgentError(error, reading: name)
            }
        }
    }

    /// Writes a file, and unpacks it if it is an archive.
    private func save(
        _ name: String, in directory: String, _ deadline: ContinuousClock.Instant?,
        next: () async throws(AgentError) -> [UInt8]?
    ) async throws(AgentError) -> LocalCopy {
        let isArchive = UnpackTool.suffixes.contains(where: name.lowercased().hasSuffix)
        let path = isArchive ? "\(directory).archive" : "\(directory)/\(name)"
        var piece: [UInt8]? = []
        while let bytes = piece {
            if Task.isCancelled { throw .cancelled }
            try await Self.onDisk { () throws(AgentError) in try ScratchDirectory.append(bytes, to: path) }
            piece = try await next()
        }
        if try await Self.onDisk({ LFSPointers.isPointer(path) }) {
            throw .unreadable(path: name, reason: "it is a Git LFS pointer; upload or link the file itself")
        }
        guard isArchive else { return LocalCopy(root: directory, path: "./\(name)", origin: name) }
        let arguments = UnpackTool.arguments(archive: path, directory: directory, maximumBytes: limits.unpackedBytes)
        let outcome = try await tools.run([UnpackTool()], arguments, in: ToolSession(deadline: deadline))[0]
        guard let evidence = outcome.evidence else {
            if outcome.run.isTemporary == true { throw .scratchUnusable(reason: "the disk is full or failing") }
            throw .unreadable(path: name, reason: outcome.run.error ?? "it cannot be unpacked")
        }
        let root = try await Self.onDisk {
            ScratchDirectory.remove(path)
            return ScratchDirectory.unwrapped(directory)
        }
        return LocalCopy(root: root, origin: name, notes: evidence.notes, unchecked: evidence.uncheckedParts)
    }

    private func checkOut(
        _ url: EgressURL, ref: String, into directory: String, _ owner: any InputOwner,
        _ deadline: ContinuousClock.Instant?
    ) async throws(AgentError) -> LocalCopy {
        let git = GitCheckout(
            url: url, destination: try await destination(of: url),
            credential: try await owner.credential(for: url.endpoint), directory: directory, limits: limits,
            deadline: .now + limits.time)
        func fetch(_ ref: String) async throws(AgentError) -> String {
            try await gitThreads.run(deadline: deadline) { interrupt throws(AgentError) in try git.fetch(ref, interrupt)
            }
        }
        let target = "\(url.text)#\(ref)"
        let fetched = try await fetch(owner.pinnedCommit(of: target) ?? ref)
        let commit = try await owner.pin(fetched, of: target)
        // A parallel step has resolved the ref at another moment.
        if commit != fetched { _ = try await fetch(commit) }
        let (notes, unchecked) = try await gitThreads.run(deadline: deadline) { interrupt throws(AgentError) in
            try git.checkOut(commit, interrupt)
        }
        return LocalCopy(root: directory, origin: "\(url)#\(commit)", notes: notes, unchecked: unchecked)
    }

    private func destination(of url: EgressURL) async throws(AgentError) -> CheckedDestination {
        let endpoint = url.endpoint
        do throws(PolicyDenial) {
            try client.policy.check(endpoint, for: .userTarget)
        } catch {
            throw AgentError(.policyDenied(error), at: url)
        }
        do throws(EgressError) {
            let host = endpoint.host.description.filter { $0 != "[" && $0 != "]" }
            return try await client.resolve(userTarget: host, port: endpoint.port, within: .seconds(10))
        } catch {
            throw AgentError(error, at: url)
        }
    }

    private static func onDisk<Value: Sendable>(
        _ body: @escaping @Sendable () throws(AgentError) -> Value
    ) async throws(AgentError) -> Value {
        let result: Result<Value, AgentError>? = await disk.run { Result(catching: body) }
        guard let result else { throw .overloaded }
        return try result.get()
    }
}

extension AgentError {
    public init(_ error: FileStoreError, reading name: String) {
        guard case .unavailable(let cause) = error else {
            self = .unreadable(path: name, reason: "its stored bytes are missing or do not match their SHA-256 digest")
            return
        }
        self = .storeUnavailable(reason: "\(cause)")
    }
}
