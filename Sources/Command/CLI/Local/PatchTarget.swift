import AgentRuntime
import JSON
import Node
import Patches

/// The local file or directory that `amas run --apply` changes.
struct PatchTarget {
    private let path: String

    init(_ target: String) throws(CommandFailure) {
        path = try LocalPath.resolve(target)
    }

    func applyPatch(of task: JSONValue) throws(CommandFailure) {
        let results = task["agent_results"]?.objectValue?.values.map(\.self) ?? []
        if let error = results.compactMap({ $0["model_error"]?.stringValue }).first {
            throw Self.failure("the model did not finish (\(error))")
        }
        let flags = results.flatMap { $0["safety"]?["flags"]?.arrayValue ?? [] }.compactMap(\.stringValue)
        if flags.contains(SafetyReport.unfinishedPatch) {
            throw Self.failure("the model reached a limit before it finished")
        }
        if flags.contains(SafetyReport.failingPatch) {
            throw Self.failure("the tests did not pass")
        }
        let patches = TaskArtifacts(task).documents.filter(KeptPatch.isPatch)
        guard !patches.isEmpty else {
            guard results.contains(where: { $0["provider"] != "builtin" }) else {
                throw Self.failure("a patch needs a model; try --providers-from-env")
            }
            return Terminal.error(
                "note: the task wrote no patch. See the report's notes; reviews write one only with fix=true")
        }
        do throws(PatchError) {
            let patch = try Patch(parsing: patches.map(\.content).joined())
            let root = LocalPath.directory(of: path)
            if root != path, let other = patch.files.first(where: { $0.path != PatchPath.components(path).last }) {
                throw PatchError("\(other.path) is outside the target")
            }
            try patch.apply(in: root)
            for file in patch.files {
                let remark = PatchPath.isCIFile(file.path) ? " (CI configuration)" : ""
                Terminal.error("\(file.isNew ? "created" : "changed") \(file.path)\(remark)")
            }
        } catch {
            throw Self.failure(error.description)
        }
    }

    private static func failure(_ reason: String) -> CommandFailure {
        CommandFailure(code: .failed, message: "no file was changed: \(reason)")
    }
}
