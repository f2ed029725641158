import AnalysisKit

/// One object of a Kubernetes manifest.
struct KubernetesObject {
    let file: SourceFile
    let node: DocumentNode
    let apiVersion: String
    let kind: String

    /// Nil for a document that is none, such as the values of a chart.
    init?(_ file: SourceFile, _ node: DocumentNode) {
        guard let apiVersion = node["apiVersion"]?.text, let kind = node["kind"]?.text else { return nil }
        self.file = file
        self.node = node
        self.apiVersion = apiVersion
        self.kind = kind
    }

    var name: String { node[path: "metadata", "name"]?.text ?? "" }
    /// Nil where whoever applies it decides.
    var namespace: String? { node[path: "metadata", "namespace"]?.text }
    var labels: [String: String] { node[path: "metadata", "labels"]?.texts ?? [:] }
    var annotations: [String: String] { node[path: "metadata", "annotations"]?.texts ?? [:] }
    var spec: DocumentNode? { node["spec"] }

    /// Where it is named: the place of what is missing in it.
    var line: Int { node["metadata"]?.line(of: "name") ?? node.line(of: "kind") }

    /// False only where both say a namespace and differ.
    func isBeside(_ other: KubernetesObject) -> Bool {
        namespace == nil || other.namespace == nil || namespace == other.namespace
    }
}

/// A selector of labels, as Services (plain) and controllers (`matchLabels`, `matchExpressions`) write it.
enum LabelSelector {
    /// - Returns: true for an empty selector: it selects everything.
    static func selects(_ selector: DocumentNode, _ labels: [String: String]) -> Bool {
        let expressions = selector["matchExpressions"]?.elements ?? []
        let isStructured = selector["matchLabels"] != nil || selector["matchExpressions"] != nil
        let plain = isStructured ? selector["matchLabels"]?.texts ?? [:] : selector.texts
        return plain.allSatisfy { labels[$0.key] == $0.value }
            && expressions.allSatisfy { expression in
                let label = expression["key"]?.text.flatMap { labels[$0] }
                let values = expression["values"]?.textElements ?? []
                return switch expression["operator"]?.text {
                case "In": label.map(values.contains) ?? false
                case "NotIn": !(label.map(values.contains) ?? false)
                case "Exists": label != nil
                case "DoesNotExist": label == nil
                default: false
                }
            }
    }
}

/// An object that runs pods.
struct Workload {
    let object: KubernetesObject
    /// `metadata` and `spec` of its pods.
    let template: DocumentNode
    let pod: DocumentNode
    let containers: [WorkloadContainer]
    /// Of its pods.
    let labels: [String: String]

    /// Nil for other kinds, and for objects without a pod in them.
    init?(_ object: KubernetesObject) {
        let template: DocumentNode? =
            switch object.kind {
            case "Pod": object.node
            case "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job":
                object.node[path: "spec", "template"]
            case "CronJob": object.node[path: "spec", "jobTemplate", "spec", "template"]
            default: nil
            }
        guard let template, let pod = template["spec"] else { return nil }
        self.object = object
        self.template = template
        self.pod = pod
        labels = template[path: "metadata", "labels"]?.texts ?? [:]
        containers =
            (pod["initContainers"]?.elements ?? []).map { WorkloadContainer(node: $0, isInitial: true) }
            + (pod["containers"]?.elements ?? []).map { WorkloadContainer(node: $0, isInitial: false) }
    }

    var kind: String { object.kind }
    /// As written; Kubernetes takes 1 where there is none.
    var replicas: Int? { object.node[path: "spec", "replicas"]?.number.flatMap { Int(exactly: $0) } }
    /// Runs until it is stopped, rather than until it is done.
    var isLasting: Bool {
        ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController"].contains(kind)
    }
    /// Its number of pods is chosen, not given by the number of nodes.
    var isScaled: Bool { kind == "Deployment" || kind == "StatefulSet" }
    /// Runs on every node to observe or configure it, which takes access to the node.
    var isNodeAgent: Bool { kind == "DaemonSet" }
    /// The containers that do the work.
    var main: [WorkloadContainer] { containers.filter { !$0.isInitial } }
    /// A patch says only what it changes: what is missing in it may stand elsewhere.
    var isPartial: Bool { main.isEmpty || main.contains { $0.node["image"] == nil } }
    /// Names of the claims that its pods share.
    var claims: [String] {
        pod["volumes"]?.elements.compactMap { $0[path: "persistentVolumeClaim", "claimName"]?.text } ?? []
    }
}

/// A container of a pod.
struct WorkloadContainer {
    let node: DocumentNode
    let isInitial: Bool

    /// Runs beside the others all the time, though it is listed with those that run first.
    var isSidecar: Bool { isInitial && node["restartPolicy"]?.text == "Always" }
    var name: String { node["name"]?.text ?? "" }
    /// Where it is named.
    var line: Int { node.line(of: "name") }
    var ports: [DocumentNode] { node["ports"]?.elements ?? [] }
    var image: ImageReference { ImageReference(node["image"]?.text ?? "") }

    func request(_ resource: String) -> DocumentNode? { node[path: "resources", "requests"]?[resource] }
    func limit(_ resource: String) -> DocumentNode? { node[path: "resources", "limits"]?[resource] }
}
