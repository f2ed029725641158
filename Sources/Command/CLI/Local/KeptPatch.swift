import FoundationEssentials
import JSON
import Node
import Patches

/// Saves the patches of a task, which a model was paid for, and which would go with an embedded node.
enum KeptPatch {
    static func isPatch(_ document: TaskArtifacts.Document) -> Bool { document.name.hasSuffix(Patch.artifactName) }

    /// Prints the paths. If no directory can be written, it prints the patches themselves.
    static func keep(of task: JSONValue) {
        let patches = TaskArtifacts(documents: TaskArtifacts(task).documents.filter(isPatch))
        guard !patches.documents.isEmpty else { return }
        let id = TaskPrinting.plain(task["task_id"]).filter { $0.isLetter || $0.isNumber || $0 == "_" }
        let temporary = FileManager.default.temporaryDirectory.appending(path: "amas-\(id)").path
        for directory in [UserDirectory.data.map { "\($0)/patches/\(id)" }, temporary].compactMap(\.self) {
            guard let paths = try? patches.write(to: directory) else { continue }
            for path in paths { Terminal.error("patch: \(path)") }
            return
        }
        Terminal.error("the patch cannot be saved, so here it is:\n" + patches.documents.map(\.content).joined())
    }
}
