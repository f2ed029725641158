import AnalysisKit

/// All objects of the target together: what one needs another may provide.
struct KubernetesView {
    private(set) var objects: [KubernetesObject] = []
    private(set) var workloads: [Workload] = []
    /// What kustomize makes of the images with these names.
    private(set) var taggedImages: [String: ImageReference] = [:]
    /// Names of the images that Skaffold builds and tags when it deploys.
    private(set) var builtImages: Set<String> = []
    /// Files that only change objects of other files.
    private(set) var patches: Set<String> = []
    /// Whether what is not here may be called missing: one object alone says nothing about its companions.
    private(set) var isWhole = false

    /// Objects beyond the limit.
    private(set) var omitted = 0
    private var limit: Int

    /// - Parameters:
    ///   - files: the documents of each file.
    ///   - limit: objects that are looked at, as each may be compared with all others.
    init(_ files: [DocumentFiles.Opened], isFolder: Bool, limit: Int) {
        self.limit = limit
        for opened in files {
            for document in opened.documents { add(document, of: opened.file, depth: 0) }
        }
        workloads = objects.compactMap(Workload.init)
        isWhole = isFolder || objects.count > workloads.count
    }

    /// The same with other documents instead of one object.
    func replacing(_ object: KubernetesObject?, with opened: DocumentFiles.Opened) -> KubernetesView {
        var view = self
        // They are few, and must all be seen.
        view.limit = .max
        view.objects.removeAll { $0.file.path == object?.file.path && $0.node.line == object?.node.line }
        for document in opened.documents { view.add(document, of: opened.file, depth: 0) }
        view.workloads = view.objects.compactMap(Workload.init)
        view.isWhole = true
        return view
    }

    private mutating func add(_ document: DocumentNode, of file: SourceFile, depth: Int) {
        if Self.isKustomization(file) { return addKustomization(document, of: file) }
        guard let object = KubernetesObject(file, document) else { return }
        if object.apiVersion.hasPrefix("skaffold/") {
            builtImages.formUnion((document[path: "build", "artifacts"]?.elements ?? []).compactMap { $0["image"]?.text })
            return
        }
        guard object.kind == "List", depth < 3 else {
            if objects.count < limit { objects.append(object) } else { omitted += 1 }
            return
        }
        for item in document["items"]?.elements ?? [] { add(item, of: file, depth: depth + 1) }
    }

    private mutating func addKustomization(_ document: DocumentNode, of file: SourceFile) {
        for image in document["images"]?.elements ?? [] {
            guard let name = image["name"]?.text else { continue }
            let version = image["digest"]?.text.map { "@\($0)" } ?? image["newTag"]?.text.map { ":\($0)" }
            if let version { taggedImages[name] = ImageReference((image["newName"]?.text ?? name) + version) }
        }
        let folder = file.path.split(separator: "/").dropLast()
        let merged = document["patchesStrategicMerge"]?.textElements ?? []
        let named = document["patches"]?.elements.compactMap { $0["path"]?.text ?? $0.text } ?? []
        for path in merged + named {
            let parts = path.split(separator: "/").filter { $0 != "." }
            patches.insert((Array(folder) + parts).joined(separator: "/"))
        }
    }

    /// True where what is missing in a workload may stand in another file.
    func isPatch(_ workload: Workload) -> Bool {
        // Even manifests from before selectors were required give their pods labels.
        let isBare: Bool = workload.isScaled && workload.object.spec?["selector"] == nil && workload.labels.isEmpty
        return workload.isPartial || isBare || patches.contains(workload.object.file.path)
    }

    /// The objects of a kind that may concern another object.
    func objects(_ kind: String, beside object: KubernetesObject) -> [KubernetesObject] {
        objects.filter { $0.kind == kind && $0.isBeside(object) }
    }

    /// The objects of a kind whose selector, at this path of their `spec`, takes a workload's pods.
    func selecting(_ workload: Workload, _ kind: String, by selector: String) -> [KubernetesObject] {
        objects(kind, beside: workload.object).filter { object in
            guard let selector = object.spec?[selector] else { return false }
            // The empty selector of a Service selects nothing.
            return (kind != "Service" || !selector.members.isEmpty) && LabelSelector.selects(selector, workload.labels)
        }
    }

    func services(of workload: Workload) -> [KubernetesObject] { selecting(workload, "Service", by: "selector") }
    func budgets(of workload: Workload) -> [KubernetesObject] {
        selecting(workload, "PodDisruptionBudget", by: "selector")
    }
    func networkPolicies(of workload: Workload) -> [KubernetesObject] {
        selecting(workload, "NetworkPolicy", by: "podSelector")
    }

    /// What scales a workload by its load: an autoscaler of Kubernetes or of KEDA.
    func autoscalers(of workload: Workload) -> [KubernetesObject] {
        let all =
            objects("HorizontalPodAutoscaler", beside: workload.object)
            + objects("ScaledObject", beside: workload.object)
        return all.filter { scaler in
            let target = scaler.spec?["scaleTargetRef"]
            return target?["name"]?.text == workload.object.name
                && (target?["kind"]?.text ?? "Deployment") == workload.kind
        }
    }

    /// The least number of pods that a workload has while all is well.
    func leastReplicas(of workload: Workload) -> Int {
        guard let scaler = autoscalers(of: workload).first else { return workload.replicas ?? 1 }
        let least = scaler.spec?["minReplicas"] ?? scaler.spec?["minReplicaCount"]
        return least?.number.flatMap { Int(exactly: $0) } ?? 1
    }
}
