import AgentRuntime
import AnalysisKit
import JSON

/// Makes the manifests that are missing: for Deployments that break rules, else for compose services or Dockerfiles.
///
/// Whatever it hands out has passed `KubernetesLint` without a remark, together with the manifests that are there.
struct ManifestsTool: SourceTool {
    let name: ToolName = "manifests"
    let summary = "Generates Deployment, Service, PodDisruptionBudget, HorizontalPodAutoscaler and NetworkPolicy."

    private static let listedRefusals = 10

    private struct Draft {
        var set: ManifestSet
        var documents: [DocumentNode]
        /// What the documents take the place of.
        var original: KubernetesObject?
        var origin: String
        var isBuilt = false
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let (view, lint) = try KubernetesView.read(sources)
        var evidence = Evidence(tool: name, headline: "", coverage: lint.coverage)
        evidence.uncheckedParts = lint.uncheckedParts
        let drafts: [Draft]
        var notes: [String] = []
        if view.workloads.isEmpty {
            let search = try ApplicationSearch(sources)
            notes = search.notes
            if !search.found.isEmpty {
                evidence.coverage = search.lint.coverage
                evidence.uncheckedParts += search.lint.uncheckedParts
            }
            drafts = search.found.map { draft($0, sources) }
        } else {
            drafts = try self.drafts(of: view, sources, notes: &notes)
        }
        evidence.notes = Array(notes.prefix(Self.listedRefusals))
        if notes.count > Self.listedRefusals {
            evidence.notes.append("No manifest is generated for \(notes.count - Self.listedRefusals) more.")
        }
        let limit = sources.limits.ops.generatedApplications
        for draft in drafts.prefix(limit) {
            try sources.interrupt.check()
            try add(draft, to: &evidence, view: view, sources)
        }
        if drafts.count > limit {
            let others = drafts.dropFirst(limit).map(\.set.name).joined(separator: ", ")
            evidence.notes.append(
                "Beyond the limit, and so without generated manifests: \(others.shortened(toBytes: 500)).")
        }
        let made = evidence.artifacts.map(\.name).joined(separator: ", ")
        evidence.headline = made.isEmpty ? "" : "generated, and free of findings: \(made)"
        return evidence
    }

    /// Writes a draft down if the linter has nothing to say about it; else says what stands in the way.
    private func add(
        _ draft: Draft, to evidence: inout Evidence, view: KubernetesView, _ sources: Sources
    ) throws(AgentError) {
        let name = Application.name(from: draft.set.name)
        guard let yaml = try? DocumentNode.yaml(draft.documents) else { return }
        let text = header(of: draft) + yaml
        let file = SourceFile(path: "generated \(name).yaml", bytes: Array(text.utf8), language: .yaml)
        let documents = try DocumentNode.read(file.bytes, named: file.path, limits: sources.limits)
        let whole = view.replacing(draft.original, with: DocumentFiles.Opened(file: file, documents: documents))
        let remarks = try KubernetesLint.remarks(on: whole, interrupt: sources.interrupt).filter {
            $0.file.path == file.path
        }
        if remarks.isEmpty {
            let isTaken = evidence.artifacts.contains { $0.name == "\(name).yaml" }
            let artifact = isTaken ? "\(name)-\(evidence.artifacts.count + 1).yaml" : "\(name).yaml"
            evidence.artifacts.append(Artifact(artifact, mediaType: "application/yaml", content: text))
        } else {
            let reasons = Set(remarks.map(\.rule.rule.title)).sorted().joined(separator: "; ")
            evidence.notes.append(
                "No manifest is generated for \(draft.set.name) until these findings are fixed: \(reasons).")
        }
    }

    private func header(of draft: Draft) -> String {
        var lines = ["Made from \(draft.origin.filter { !$0.isNewline })."]
        if draft.isBuilt { lines.append("The image is a placeholder: replace it with the published image.") }
        if !draft.set.secretNames.isEmpty {
            lines.append(
                "Needs a Secret \(draft.set.name)-secrets with \(draft.set.secretNames.joined(separator: ", ")).")
        }
        lines.append("Assumes a stateless program that runs without root and writes only to /tmp and its volumes.")
        if draft.original == nil, draft.set.service == nil { lines.append("No port is declared, so there is no Service.") }
        return lines.map { "# \($0)\n" }.joined()
    }

    // MARK: From what is deployed already

    private func drafts(of view: KubernetesView, _ sources: Sources, notes: inout [String]) throws(AgentError) -> [Draft] {
        let remarks = try KubernetesLint.remarks(on: view, interrupt: sources.interrupt)
        return view.workloads.compactMap { workload in
            let (object, node) = (workload.object, workload.object.node)
            guard workload.kind == "Deployment", !view.isPatch(workload), !object.name.isEmpty,
                remarks.contains(where: {
                    $0.file.path == object.file.path && (node.line...node.lastLine).contains($0.line)
                })
            else { return nil }
            do throws(ManifestRefusal) {
                try ManifestRefusal.check(workload)
            } catch {
                notes.append(error.note(for: object.name))
                return nil
            }
            let least = max(2, min(view.leastReplicas(of: workload), 1_000))
            let set = ManifestSet(
                completing: node.withOctalModes(in: object.file), leastReplicas: least, isPublic: true)
            var documents = [set.deployment]
            if view.services(of: workload).isEmpty, let service = set.service { documents.append(service) }
            if view.budgets(of: workload).isEmpty { documents.append(set.disruptionBudget) }
            if view.autoscalers(of: workload).isEmpty { documents.append(set.autoscaler) }
            if view.networkPolicies(of: workload).isEmpty {
                documents.append(set.networkPolicy(services: view.services(of: workload)))
            }
            return Draft(set: set, documents: documents, original: object, origin: object.file.path)
        }
    }

    // MARK: From what is not

    private func draft(_ application: Application, _ sources: Sources) -> Draft {
        let least = sources.arguments["replicas"]?.integerValue.map { Int(clamping: $0) } ?? 2
        let set = ManifestSet(
            completing: application.deployment, leastReplicas: max(2, min(least, 1_000)), isPublic: application.isPublic
        )
        let documents = [set.deployment, set.service, set.disruptionBudget, set.autoscaler, set.networkPolicy()]
        return Draft(
            set: set, documents: documents.compactMap(\.self), origin: application.origin, isBuilt: application.isBuilt)
    }
}
