import AnalysisKit
import Glibc

/// A program on this machine, with the paths that it needs in the sandbox. Blocks.
public struct InstalledProgram {
    /// Outside an environment, only these subdirectories are mounted, because `~/.local` and `~/.cargo` hold secrets.
    private static let prefixParts = ["bin", "lib", "lib64", "libexec", "shims", "versions", "version"]
    private static let mostLinks = 16
    private static let firstLineBytes = 512

    public let path: String
    public private(set) var mounts: [String] = []
    /// The directories that its `PATH` needs, for itself and its interpreter.
    public private(set) var searchPath: [String] = []

    /// The absolute directories of this process's `PATH`.
    public static var ownSearchPath: [String] {
        (getenv("PATH").map { String(cString: $0) } ?? "").split(separator: ":").filter { $0.hasPrefix("/") }
            .map(String.init)
    }

    /// - Parameter name: a name to look for in the directories, or an absolute path.
    public init?(_ name: String, in directories: [String]) {
        guard let found = Self.find(name, in: directories) else { return nil }
        path = found
        add(found, directories)
        searchPath.insert(Self.parent(of: found), at: 0)
    }

    /// Whether the directory is a virtual environment or a conda environment.
    public static func isEnvironment(_ directory: String) -> Bool {
        ["pyvenv.cfg", "conda-meta"].contains { access("\(directory)/\($0)", F_OK) == 0 }
    }

    private static func find(_ name: String, in directories: [String]) -> String? {
        (name.hasPrefix("/") ? [name] : directories.map { "\($0)/\(name)" }).first {
            access($0, X_OK) == 0 && access($0 + "/", F_OK) != 0
        }
    }

    private static func parent(of path: String) -> String {
        path.split(separator: "/").dropLast().map { "/\($0)" }.joined()
    }

    /// Every link on the way to the file must exist in the sandbox, and so must a script's interpreter.
    private mutating func add(_ program: String, _ directories: [String], isInterpreter: Bool = false) {
        var link: String? = program
        for _ in 0..<Self.mostLinks {
            guard let step = link else { break }
            mountInstallation(of: step)
            link = KernelFile.target(of: step).flatMap { $0.hasPrefix("/") ? $0 : nil }
        }
        guard let real = Workspace.realPath(program) else { return }
        mountInstallation(of: real)
        guard !isInterpreter else { return }
        // A launcher in an environment may start its Python in any way.
        let python = "\(Self.parent(of: real))/python"
        if Self.isEnvironment(Self.parent(of: Self.parent(of: real))), access(python, X_OK) == 0 {
            add(python, directories, isInterpreter: true)
        }
        guard let interpreter = Self.interpreter(of: real).flatMap({ Self.find($0, in: directories) }) else { return }
        searchPath.append(Self.parent(of: interpreter))
        add(interpreter, directories, isInterpreter: true)
    }

    private mutating func mountInstallation(of program: String) {
        let directory = Self.parent(of: program)
        let prefix = Self.parent(of: directory)
        var paths = [program]
        if Self.isEnvironment(prefix) {
            paths = [prefix]
        } else if directory.hasSuffix("/bin") || directory.hasSuffix("/shims") {
            paths = Self.prefixParts.map { "\(prefix)/\($0)" }.filter { access($0, F_OK) == 0 }
        }
        mounts += paths.filter { path in !(Sandbox.systemPaths + mounts).contains { Workspace.holds($0, path) } }
    }

    /// Reads `#!/path/to/python` and `#!/usr/bin/env node`.
    private static func interpreter(of script: String) -> String? {
        guard let head = OwnedDescriptor(open(script, O_RDONLY | O_CLOEXEC)).read(limit: firstLineBytes),
            head.starts(with: "#!".utf8)
        else { return nil }
        let line = String(decoding: head.dropFirst(2).prefix { $0 != Ascii.newline }, as: UTF8.self)
        return line.split(whereSeparator: \.isWhitespace).first { !$0.hasSuffix("/env") && !$0.hasPrefix("-") }
            .map(String.init)
    }
}
