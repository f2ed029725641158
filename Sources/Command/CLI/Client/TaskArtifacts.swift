import FoundationEssentials
import Glibc
import JSON
import Node

/// The documents that a task's agents have made, such as a chart or an API's description.
struct TaskArtifacts {
    struct Document: Equatable {
        /// A file's name, unique among them and without a folder: what a task says must not leave the folder it is written to.
        var name: String
        var content: String
    }

    private(set) var documents: [Document] = []

    /// File systems take 255 bytes.
    private static let nameBytes = 200
    private static let mode: mode_t = 0o644

    init(documents: [Document]) {
        self.documents = documents
    }

    init(_ task: JSONValue) {
        // In the order of the steps' names, so that equal names get the same numbers each time.
        let results = (task["agent_results"]?.objectValue ?? [:]).sorted { $0.key < $1.key }.map(\.value)
        for artifact in results.flatMap({ $0["artifacts"]?.arrayValue ?? [] }) {
            let name = Self.fileName(TaskPrinting.plain(artifact["name"]))
            var unique = name
            var number = 1
            while documents.contains(where: { $0.name == unique }) {
                number += 1
                unique = "\(number)-\(name)"
            }
            documents.append(Document(name: unique, content: TaskPrinting.plain(artifact["content"])))
        }
    }

    /// Writes each into a folder, which is made if need be, and never over a file that is there.
    /// - Returns: the paths.
    func write(to folder: String) throws(CommandFailure) -> [String] {
        guard !documents.isEmpty else {
            throw CommandFailure(code: .failed, message: "the task has no artifacts")
        }
        let paths = documents.map { "\(folder)/\($0.name)" }
        do throws(FileError) {
            try UserDirectory.create(
                folder.hasPrefix("/") ? folder : "\(FileManager.default.currentDirectoryPath)/\(folder)")
            // All or none; `write` checks again without a gap.
            for path in paths where access(path, F_OK) == 0 { throw FileError.exists(path) }
            for (path, document) in zip(paths, documents) {
                try DurableFile.write(Array(document.content.utf8), to: path, mode: Self.mode, force: false)
            }
        } catch {
            guard case .exists(let path) = error else { throw CommandFailure(code: .failed, message: "\(error)") }
            throw CommandFailure(
                code: .failed, message: "\(path) already exists: choose another directory, or remove it")
        }
        return paths
    }

    /// Without what has a meaning to a file system or a terminal.
    private static func fileName(_ text: String) -> String {
        var name = ""
        for character in text {
            let isPlain = character.isLetter || character.isNumber || "-_. +".contains(character)
            name.append(isPlain ? character : "-")
            if name.utf8.count > nameBytes { break }
        }
        // `.` and `..` are folders, and what begins so is hidden.
        return name.isEmpty || name.hasPrefix(".") ? "document\(name)" : name
    }
}
