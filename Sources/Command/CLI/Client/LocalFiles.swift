import AgentRuntime
import AnalysisKit
import FoundationEssentials
import Glibc
import Node

/// The files of a directory to upload, without what `.gitignore` excludes.
struct LocalFiles {
    private static let listingBytes: Int = 512 << 20

    let root: String
    /// Regular files, relative to the root.
    private(set) var paths: [String] = []
    /// Files and whole directories.
    private(set) var ignored: [String] = []

    /// - Parameter scratch: an empty directory.
    init(in root: String, scratch: String) throws(CommandFailure) {
        self.root = root
        try add("", scratch: scratch)
    }

    /// Nil if the file is gone. Not in the file that imports CArchive, whose own declaration of `stat` breaks release builds.
    func attributes(of path: String) -> (size: Int64, permissions: UInt32)? {
        var status = stat()
        return lstat("\(root)/\(path)", &status) == 0 ? (Int64(status.st_size), status.st_mode & 0o755) : nil
    }

    /// Git lists a submodule or a nested repository as one entry, which has ignore rules of its own.
    private mutating func add(_ prefix: String, scratch: String) throws(CommandFailure) {
        let listing = try Self.list("\(root)/\(prefix)", scratch: scratch)
        ignored += listing.ignored.map { prefix + $0 }
        for name in Set(listing.included).sorted() {
            let path = prefix + (name.hasSuffix("/") ? String(name.dropLast()) : name)
            var status = stat()
            guard name != "./", lstat("\(root)/\(path)", &status) == 0 else { continue }
            if status.st_mode & S_IFMT == S_IFREG { paths.append(path) }
            if status.st_mode & S_IFMT == S_IFDIR { try add(path + "/", scratch: scratch) }
        }
    }

    private static func list(
        _ directory: String, scratch: String
    ) throws(CommandFailure) -> (included: [String], ignored: [String]) {
        var command = ["-C", directory, "ls-files", "-z", "--others", "--exclude-standard"]
        var names = try git(command + ["--cached"])
        // Outside a repository, or ignored by it as a whole: an empty repository applies the directory's own rules.
        if names == nil || names == [] || names == ["./"] {
            _ = try git(["init", "--quiet", "--bare", "--template=", scratch])
            command = ["--git-dir=\(scratch)", "--work-tree=."] + command
            names = try git(command)
        }
        guard let names, let ignored = try git(command + ["--ignored", "--directory"]) else {
            throw CommandFailure(code: .failed, message: "git cannot list the files in \(directory)")
        }
        return (names, ignored)
    }

    /// Nil if git fails.
    private static func git(_ arguments: [String]) throws(CommandFailure) -> [String]? {
        let environment = ProcessInfo.processInfo.environment.filter {
            ["PATH", "HOME", "XDG_CONFIG_HOME"].contains($0.key)
        }
        let programs = (environment["PATH"] ?? "/usr/bin").split(separator: ":").map { "\($0)/git" }
        guard let program = programs.first(where: { $0.hasPrefix("/") && access($0, X_OK) == 0 }) else {
            throw CommandFailure(
                code: .failed,
                message: "uploading a directory needs git to apply .gitignore; install it, or upload an archive")
        }
        let output = try CommandFailure.reporting {
            try ToolProgram.run(
                program, ["-c", "core.fsmonitor=false"] + arguments, environment: environment.map { "\($0)=\($1)" },
                timeLimit: .seconds(600), outputLimit: listingBytes, interrupt: Interrupt())
        }
        return output.status == 0 ? output.bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) } : nil
    }
}
