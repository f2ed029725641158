import AgentRuntime
import AnalysisKit
import JSON

/// The names by which a project's own tools can be called: targets of its makefile, scripts of its `package.json`.
struct ProjectScripts {
    let project: ProjectFolder
    let folder: String
    let limits: Limits

    /// The first target that the makefile does not have. Patterns and included files can make any target.
    func missingTarget(_ arguments: [String]) -> String? {
        let names = ["GNUmakefile", "makefile", "Makefile"]
        let makefiles = names.compactMap { project.bytes(of: $0, from: folder, limit: limits.fileBytes) }
        guard let bytes = makefiles.first else { return nil }
        var targets: Set<String> = []
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
            if line.hasPrefix("include") || line.hasPrefix("-include") || line.contains("$(eval") { return nil }
            guard let first = line.first, first != "\t", first != "#", first != " ",
                let (head, _) = line.halves(at: ":")
            else { continue }
            if head.contains("%") || head.contains("$") { return nil }
            targets.formUnion(head.split(separator: " ").map(String.init))
        }
        // `-C folder` and its like go elsewhere.
        guard !arguments.contains(where: { $0.hasPrefix("-") }) else { return nil }
        return arguments.first {
            $0.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" } && !targets.contains($0)
        }.map { "no target \($0) in the makefile" }
    }

    func missingScript(_ name: String) -> String? {
        guard let bytes = project.bytes(of: "package.json", from: folder, limit: limits.fileBytes),
            let manifest = try? AgentJSON.decode(JSONValue.self, from: bytes), manifest.objectValue != nil
        else { return nil }
        return manifest["scripts"]?[name] == nil ? "no script \(name) in package.json" : nil
    }
}
