import AnalysisKit
import JSON
import Patches

/// A request about a step's input. It runs in a tool process, because it reads files that others wrote.
protocol InputQuery: Codable, Sendable {
    associatedtype Response: Codable, Sendable

    /// Blocks.
    func run(on input: InputFiles, in context: ToolContext) throws -> Response
}

/// Lists the text files below a directory. If there are too many, it lists only the directory's own entries.
struct ListQuery: InputQuery {
    struct Response: Codable {
        /// A directory ends with a slash.
        var paths: [String]
        var files: Int
        var bytes: Int
        var prefix: String
    }

    private static let mostPaths = 400

    var directory: String?
    var newFiles: [String] = []

    func run(on input: InputFiles, in context: ToolContext) throws -> Response {
        let scope = try PathScope(directory, in: input)
        let files = try input.all().filter { scope.contains(input.relativePath(of: $0)) }
        let all = files.map(input.relativePath) + newFiles.filter(scope.contains)
        let paths = all.count > Self.mostPaths ? Set(all.map(scope.entry)) : Set(all)
        return Response(
            paths: Array(paths.sorted().prefix(Self.mostPaths)), files: all.count,
            bytes: files.reduce(0) { $0 + $1.size }, prefix: input.prefix)
    }
}

struct ReadQuery: InputQuery {
    struct File: Codable {
        var path: String
        /// Nil if the file does not exist.
        var text: MaskedText?
        var isUTF16 = false
    }

    let paths: [String]
    /// If set, files that are larger or cannot be read are left out instead of failing the query.
    var skipsAboveBytes: Int?

    func run(on input: InputFiles, in context: ToolContext) throws -> [File] {
        guard let limit = skipsAboveBytes else { return try paths.map { try Self.read($0, in: input) } }
        return paths.compactMap { try? Self.read($0, in: input) }.filter { $0.text?.text.utf8.count ?? .max <= limit }
    }

    static func read(_ given: String, in input: InputFiles) throws -> File {
        let path = try input.resolve(given)
        guard let bytes = try input.bytes(at: path) else { return File(path: path) }
        guard let text = TextContent.decode(bytes) else { throw PatchError("'\(path)' is a binary file") }
        return File(path: path, text: MaskedText(text, path: path), isUTF16: text != bytes)
    }
}

/// Searches the masked text, so that a secret cannot be guessed one character at a time.
struct SearchQuery: InputQuery {
    struct Match: Codable {
        let path: String
        let line: Int
        let text: String
    }

    static let mostMatches = 100
    /// Longer lines are minified code or data.
    private static let longestLineBytes = 10_000

    let text: String
    let directory: String?
    let patch: String

    /// The offset of the first match, ignoring the case of ASCII letters.
    func position(in bytes: some Sequence<UInt8>) -> Int? {
        ByteSearch.first(text.utf8.map(Ascii.lowercased), in: bytes.map(Ascii.lowercased))
    }

    func run(on input: InputFiles, in context: ToolContext) throws -> [Match] {
        let scope = try PathScope(directory, in: input)
        let patch = try Patch(parsing: patch)
        var matches: [Match] = []
        func search(_ path: String, _ original: [UInt8]?) throws {
            let masked = original.map { Array(MaskedText($0, path: path).text.utf8) }
            let lines = (try patch[path]?.applied(to: masked) ?? masked ?? []).textLines
            for (index, line) in lines.enumerated() where matches.count < Self.mostMatches {
                guard line.count <= Self.longestLineBytes, position(in: line) != nil else { continue }
                matches.append(Match(path: path, line: index + 1, text: line.content))
            }
        }
        for file in patch.files where file.isNew && scope.contains(file.path) { try search(file.path, nil) }
        for file in try input.all() where matches.count < Self.mostMatches {
            try input.interrupt.check()
            let path = input.relativePath(of: file)
            if scope.contains(path), patch[path] != nil || position(in: file.bytes) != nil {
                try search(path, file.bytes)
            }
        }
        return matches
    }
}

/// Finds the lines that differ from an earlier version of the input. A deletion counts as a change of its neighbours.
struct ChangesQuery: InputQuery {
    let baseTarget: String

    /// Lines are counted from 1.
    func run(on input: InputFiles, in context: ToolContext) throws -> [String: [ClosedRange<Int>]] {
        let base = try InputFiles(["target": .string(baseTarget)], in: context, input.interrupt)
        let earlier = Dictionary(try base.all().map { (base.relativePath(of: $0), $0) }) { first, _ in first }
        var changes: [String: [ClosedRange<Int>]] = [:]
        for file in try input.all() {
            try input.interrupt.check()
            let path = input.relativePath(of: file)
            let old = earlier[path]?.bytes ?? []
            guard old != file.bytes else { continue }
            changes[path] = LineChange.between(old.textLines[...], file.bytes.textLines[...]).map(\.new).map {
                $0.isEmpty ? max(1, $0.lowerBound)...$0.lowerBound + 1 : $0.lowerBound + 1...$0.upperBound
            }
        }
        return changes
    }
}

/// Copies the input to a directory, and applies a patch to the copy.
struct CopyQuery: InputQuery {
    struct Response: Codable {
        /// The copy as a target: the directory, or the only file.
        let target: String
        /// The paths of the text files, by language.
        let paths: [String: [String]]
    }

    let directory: String
    let patch: String
    let options: InputCopy.Options

    func run(on input: InputFiles, in context: ToolContext) throws -> Response {
        try InputCopy.make(of: input, in: directory, options: options)
        try Patch(parsing: patch).apply(in: directory)
        let copy = try InputFiles(["target": .string(directory)], in: context, input.interrupt)
        let files = try copy.all()
        let paths = Dictionary(grouping: files) { "\($0.language)" }.mapValues { $0.map(copy.relativePath) }
        if case .directory = input.storage { return Response(target: directory, paths: paths) }
        return Response(target: files.count == 1 ? files[0].path : directory, paths: paths)
    }
}

/// A file or a directory of the input, or all of it.
private struct PathScope {
    /// Empty, or with a trailing slash.
    private let prefix: String

    init(_ path: String?, in input: InputFiles) throws {
        let names = PatchPath.components(path ?? "")
        guard let path, !names.isEmpty else {
            prefix = ""
            return
        }
        // The target's own name resolves to the root, unless the input has a directory of that name.
        let isRoot = names == PatchPath.components(input.prefix) && (try? input.resolve(input.prefix)) == nil
        prefix = isRoot ? "" : try input.resolve(path) + "/"
    }

    func contains(_ path: String) -> Bool { (path + "/").hasPrefix(prefix) }

    /// The entry of the directory that holds the path.
    func entry(of path: String) -> String {
        let names = PatchPath.components(path.removingPrefix(prefix))
        return names.count > 1 ? "\(prefix)\(names[0])/" : path
    }
}
