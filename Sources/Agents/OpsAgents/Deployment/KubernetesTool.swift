import AgentRuntime
import AnalysisKit

/// Lint of Kubernetes manifests.
///
/// Its rules are the union of those that kube-linter, kube-score and Polaris have in common, without the ones that cry
/// wolf: no CPU limit is asked for, as it throttles a program that could have used an idle processor.
public struct KubernetesTool: LintTool {
    static let subject = "kubernetes"
    let summary = "Checks Kubernetes manifests: isolation, credentials, permissions, resources, probes, references."
    public var concerns = Set(DeploymentConcern.allCases)

    public init(concerns: Set<DeploymentConcern> = Set(DeploymentConcern.allCases)) {
        self.concerns = concerns
    }

    func lint(_ sources: Sources) throws(AgentError) -> Lint {
        let (view, reading) = try KubernetesView.read(sources)
        var lint = reading
        lint.remarks += try KubernetesLint.remarks(on: view, interrupt: sources.interrupt)
        lint.subject = Grouped.many(view.objects.count, "Kubernetes object")
        return lint
    }
}

extension KubernetesView {
    /// All objects among the sources.
    static func read(_ sources: Sources) throws(AgentError) -> (view: KubernetesView, lint: Lint) {
        let documents = try DocumentFiles(sources) { file in
            isKustomization(file)
                || ByteSearch.contains("apiVersion", in: file.bytes) && ByteSearch.contains("kind", in: file.bytes)
        }
        let opened = documents.opened.filter { opened in
            isKustomization(opened.file) || opened.documents.contains { KubernetesObject(opened.file, $0) != nil }
        }
        // A file that is the target has the target's name.
        let isFolder = !sources.files.contains { $0.path == sources.tree.name }
        let view = KubernetesView(opened, isFolder: isFolder, limit: sources.limits.ops.kubernetesObjects)
        var lint = Lint(remarks: documents.lint.remarks, notes: documents.lint.notes)
        lint.uncheckedParts = documents.lint.uncheckedParts
        for file in opened.map(\.file) { lint.countRead(file) }
        for remark in lint.remarks { lint.countMalformed(remark) }
        if view.omitted > 0 {
            lint.notes.append("\(Grouped.many(view.omitted, "Kubernetes object")) beyond the limit not read.")
            lint.uncheckedParts.append("\(Grouped.many(view.omitted, "Kubernetes object")) beyond the limit")
        }
        return (view, lint)
    }

    static func isKustomization(_ file: SourceFile) -> Bool {
        file.path.split(separator: "/").last?.hasPrefix("kustomization.") ?? false
    }
}

/// All that is to be said about the objects of a target.
struct KubernetesLint {
    let view: KubernetesView
    private(set) var remarks: [Remark] = []

    static func remarks(on view: KubernetesView, interrupt: Interrupt) throws(AgentError) -> [Remark] {
        var lint = KubernetesLint(view: view)
        for workload in view.workloads {
            try interrupt.check()
            let isPatch = view.isPatch(workload)
            lint.checkPower(of: workload)
            lint.checkVolumes(of: workload)
            lint.checkEnvironment(of: workload)
            lint.checkImages(of: workload)
            lint.checkSpelling(of: workload)
            lint.checkRollout(of: workload)
            // A patch says only what it changes.
            guard !isPatch else { continue }
            lint.checkConfinement(of: workload)
            lint.checkResources(of: workload)
            lint.checkProbes(of: workload)
            lint.checkSelector(of: workload)
            lint.checkAvailability(of: workload)
            lint.checkRuns(of: workload)
        }
        for object in view.objects {
            try interrupt.check()
            lint.checkVersion(of: object)
            lint.checkAccess(of: object)
            lint.checkStoredSecrets(of: object)
            // What a chart's plain file refers to is usually in its templates, which are not read.
            guard !object.file.path.split(separator: "/").dropLast().contains("templates") else { continue }
            lint.checkReferences(of: object)
            lint.checkBudget(object)
            lint.checkAutoscaler(object)
        }
        return lint.remarks
    }

    mutating func add(_ rule: DeploymentRule, _ object: KubernetesObject, line: Int, masked: String? = nil) {
        remarks.append(Remark(rule, object.file, line: line, masked: masked))
    }
}
