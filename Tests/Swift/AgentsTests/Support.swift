import Egress
import Glibc
import JSON
import Logging
import PlantedFaults

@testable import AgentRuntime
@testable import AnalysisKit

/// A folder of its own for one test, removed with everything in it when the test lets go of it.
final class TemporaryFolder {
    let path: String

    init() throws {
        let base = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        var template = Array("\(base)/amas-agents-XXXXXX".utf8CString)
        guard let made = mkdtemp(&template), let real = realpath(made, nil) else { throw TestFailure("mkdtemp failed") }
        defer { free(real) }
        path = String(cString: real)
    }

    deinit { TemporaryFolder.remove(path) }

    /// Writes a file, making the folders on the way.
    func write(_ name: String, _ text: String) throws {
        try write(name, bytes: Array(text.utf8))
    }

    func write(_ name: String, bytes: [UInt8]) throws {
        try makeFolders(name.split(separator: "/").dropLast().map(String.init))
        let file = open("\(path)/\(name)", O_WRONLY | O_CREAT | O_TRUNC, 0o644)
        guard file >= 0 else { throw TestFailure("cannot write \(name)") }
        defer { close(file) }
        guard bytes.isEmpty || Glibc.write(file, bytes, bytes.count) == bytes.count else {
            throw TestFailure("short write of \(name)")
        }
    }

    /// Writes the files of a project, and tells which faults are in them.
    @discardableResult
    func write(_ project: PlantedProject) throws -> Set<Planted> {
        for (path, text) in project.files { try write(path, text) }
        return project.planted
    }

    func makeFolders(_ parts: [String]) throws {
        var folder = path
        for part in parts {
            folder += "/\(part)"
            guard mkdir(folder, 0o755) == 0 || errno == EEXIST else { throw TestFailure("cannot make \(folder)") }
        }
    }

    func link(_ name: String, to target: String) throws {
        guard symlink(target, "\(path)/\(name)") == 0 else { throw TestFailure("cannot link \(name)") }
    }

    private static func remove(_ path: String) {
        guard let folder = opendir(path) else { return }
        defer {
            closedir(folder)
            rmdir(path)
        }
        while let entry = readdir(folder) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name == "." || name == ".." { continue }
            if entry.pointee.d_type == UInt8(DT_DIR) { remove("\(path)/\(name)") } else { unlink("\(path)/\(name)") }
        }
    }
}

struct TestFailure: Error, CustomStringConvertible {
    var description: String
    init(_ description: String) { self.description = description }
}

/// One pool for all tests, as one node has one.
let testThreads = ToolThreads(threads: 2, queueLimit: 256)

/// The same for the way out. Servers on loopback may be asked.
let testClient: EgressClient = {
    var policy = EgressPolicy()
    policy.userSchemes = [.http, .https]
    policy.allowPrivate = ["127.0.0.0/8", "::1/128"].compactMap { IPRange($0) }
    return EgressClient(policy: policy, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
}()

/// Runs one tool over a folder.
func run(_ tool: any Tool, in folder: TemporaryFolder, target: String = ".", limits: Limits = Limits()) async throws
    -> Evidence
{
    try await run(tool, ["target": .string(target)], in: folder, limits: limits)
}

func run(
    _ tool: any Tool, _ arguments: JSONValue, in folder: TemporaryFolder, limits: Limits = Limits()
) async throws -> Evidence {
    let context = ToolContext(
        workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient, limits: limits)
    return try await tool.run(arguments, in: context)
}

extension Evidence {
    var planted: Set<Planted> { Set(findings.map(Planted.init)) }

    func metric(_ name: String) -> Double? { metrics.first { $0.name == name }?.value }
}

func file(_ path: String, _ text: String) -> SourceFile { SourceFile(path: path, bytes: Array(text.utf8)) }
