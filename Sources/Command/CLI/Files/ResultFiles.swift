import FoundationEssentials
import JSON
import Node

/// Saves the files that results refer to, each once, or else lists them.
struct ResultFiles {
    /// The value of `--artifacts`.
    private let directory: String?
    private var handledIDs: Set<String> = []

    init(directory: String?) {
        self.directory = directory
    }

    /// The data that a task's document contains, in the order of the steps' names.
    static func inlineData(of task: JSONValue) -> [JSONValue] {
        results(of: task).compactMap { $0.value["data"] }
    }

    static func stepsWithLargeData(in task: JSONValue) -> [String] {
        results(of: task).filter { $0.value["data_file"]?["bytes"] != nil }.map { $0.key }
    }

    static func mayExist(in task: JSONValue) -> Bool {
        !stepsWithLargeData(in: task).isEmpty || !FileReference.all(in: inlineData(of: task)).isEmpty
    }

    private static func results(of task: JSONValue) -> [(key: String, value: JSONValue)] {
        (task["agent_results"]?.objectValue ?? [:]).sorted { $0.key < $1.key }
    }

    /// A file that cannot be saved does not keep the others from being saved.
    mutating func collect(from values: [JSONValue], on client: ClusterClient) async throws {
        let files = FileReference.all(in: values).filter { !handledIDs.contains($0.id) }
        guard !files.isEmpty else { return }
        handledIDs.formUnion(files.map { $0.id })
        guard let directory else {
            for file in files { Terminal.error("file: \(file.summary); \(file.downloadCommand) saves it") }
            return
        }
        let absolute = directory.hasPrefix("/") ? directory : "\(FileManager.default.currentDirectoryPath)/\(directory)"
        try CommandFailure.reporting { try UserDirectory.create(absolute) }
        var failures: [CommandFailure] = []
        for file in files {
            do {
                let path = try await client.save(file: file.id, sha256: file.sha256) { _ in
                    LocalFileName.unusedPath(for: file.name, in: directory)
                }
                Terminal.error("wrote \(path)")
            } catch let failure as CommandFailure {
                failures.append(failure)
            }
        }
        guard let first = failures.first else { return }
        throw CommandFailure(code: first.code, message: failures.map { $0.message }.joined(separator: "\n"))
    }
}
