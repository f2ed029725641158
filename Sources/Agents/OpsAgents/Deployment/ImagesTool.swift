import AgentRuntime
import AnalysisKit

/// Which container images are built on or run, and by whom.
struct ImagesTool: SourceTool {
    let name: ToolName = "images"
    let summary = "Lists the container images that are built on or run, with their versions."

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var users: [ImageReference: [String]] = [:]
        var unresolved: Set<ImageReference> = []
        func add(_ image: ImageReference, _ user: String) {
            if image.hasVariable {
                unresolved.insert(image)
            } else if !image.text.isEmpty {
                users[image, default: []].append(user)
            }
        }
        let (dockerfiles, dockerLint) = try Dockerfile.read(sources)
        for dockerfile in dockerfiles {
            for stage in dockerfile.stages where stage.parent == nil && stage.image.name != "scratch" {
                add(stage.image, dockerfile.file.path)
            }
        }
        let (files, composeLint) = try ComposeFile.read(sources)
        for file in files {
            for service in file.services where !service.isBuilt {
                if let image = service.image { add(image, "service \(service.name)") }
            }
        }
        let (view, lint) = try KubernetesView.read(sources)
        for workload in view.workloads {
            for container in workload.containers {
                add(
                    view.taggedImages[container.image.name] ?? container.image,
                    "\(workload.kind) \(workload.object.name)")
            }
        }
        let coverages = [dockerLint, composeLint, lint].map(\.coverage)
        let coverage = Coverage(
            examined: coverages.reduce(0) { $0 + $1.examined }, seen: coverages.reduce(0) { $0 + $1.seen })
        var evidence = Evidence(tool: name, headline: "", coverage: coverage)
        evidence.uncheckedParts = [dockerLint, composeLint, lint].flatMap(\.uncheckedParts)
        guard !users.isEmpty else { return evidence }

        let moving = users.keys.count { $0.isMoving }
        let inexact = users.keys.count { !$0.isMoving && !$0.isExact }
        let groups = [
            (moving, "without a fixed version"), (inexact, "with a version tag that may receive updates"),
            (unresolved.count, "more set by a variable"),
        ]
        let versions = groups.filter { $0.0 > 0 }.map { "\(Grouped.count($0.0)) \($0.1)" }.joined(separator: ", ")
        evidence.headline =
            "\(Grouped.many(users.count, "container image")), \(versions.isEmpty ? "each with a fixed version" : versions)"
        evidence.metrics = [
            Metric("images", "container images", Double(users.count)),
            Metric("moving_images", "images without a fixed version", Double(moving)),
        ]
        let rows = users.sorted { $0.key.text.utf8.lexicographicallyPrecedes($1.key.text.utf8) }.map {
            image, users -> [String] in
            let shown = Set(users).sorted()
            let more = shown.count > 3 ? " and \(Grouped.count(shown.count - 3)) more" : ""
            return [image.name, image.tag ?? image.digest ?? "any", shown.prefix(3).joined(separator: ", ") + more]
        }
        evidence.tables = [
            EvidenceTable(
                title: "Images", columns: [.init("Image"), .init("Version"), .init("Used by")], rows: rows,
                limit: sources.limits.tableRows)
        ]
        return evidence
    }
}
