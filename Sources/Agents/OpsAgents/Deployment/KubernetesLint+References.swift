import AnalysisKit

extension KubernetesLint {
    private static let selector = DeploymentRule(
        "kubernetes.selector", .reliability, .high, "A selector that misses its own pods",
        "Kubernetes refuses the object.", fix: "Give the pod template the labels that the selector requires.")
    private static let selectsNothing = DeploymentRule(
        "kubernetes.selects-nothing", .reliability, .medium, "A selector that matches no pod",
        "The object has no effect: a Service without pods refuses every connection.",
        fix: "Correct the labels of the selector.", certainty: .likely)
    private static let targetPort = DeploymentRule(
        "kubernetes.unknown-target-port", .reliability, .high, "A Service that leads to a closed port",
        "Connections are refused.", fix: "Name a port that the pod's containers declare.", certainty: .likely)
    private static let backend = DeploymentRule(
        "kubernetes.unknown-backend", .reliability, .medium, "An Ingress that leads nowhere",
        "Requests fail with 503.", fix: "Name a Service that exists, and one of its ports.", certainty: .likely)
    private static let blockingBudget = DeploymentRule(
        "kubernetes.blocking-budget", .reliability, .high, "A disruption budget that blocks all evictions",
        "A node that runs one cannot be drained, which stops the cluster's updates.",
        fix: "Allow one pod to be away: maxUnavailable: 1.")
    private static let unhealthyEviction = DeploymentRule(
        "kubernetes.unhealthy-eviction", .reliability, .low, "Broken pods that hold up a drain",
        "By default pods that are not ready may not be moved once the budget is used up, as when all crash.",
        fix: "Set unhealthyPodEvictionPolicy: AlwaysAllow.")
    private static let scaleTarget = DeploymentRule(
        "kubernetes.unknown-scale-target", .reliability, .medium, "An autoscaler without a target",
        "What it is to scale does not exist under that kind and name.", fix: "Correct scaleTargetRef.",
        certainty: .likely)
    private static let scaleRange = DeploymentRule(
        "kubernetes.scale-range", .reliability, .high, "minReplicas above maxReplicas",
        "Kubernetes refuses the object.",
        fix: "Set maxReplicas to at least minReplicas.")
    private static let fixedReplicas = DeploymentRule(
        "kubernetes.fixed-replicas", .reliability, .medium, "Fixed replica count on an autoscaled workload",
        "Each apply of the manifest resets the count that the autoscaler has set, even under load.",
        fix: "Remove replicas from what an autoscaler scales.")
    private static let unmeasured = DeploymentRule(
        "kubernetes.unmeasured-load", .reliability, .high, "An autoscaler that cannot measure",
        "Utilisation is a share of what the containers request, and one of them requests nothing.",
        fix: "Set resources.requests for every container of the pod.")

    mutating func checkSelector(of workload: Workload) {
        guard workload.isLasting, workload.kind != "ReplicationController" else { return }
        let selector = workload.object.spec?["selector"]
        if selector.map({ LabelSelector.selects($0, workload.labels) }) ?? false { return }
        let line = selector == nil ? workload.object.line : workload.object.spec?.line(of: "selector")
        add(Self.selector, workload.object, line: line ?? workload.object.line)
    }

    mutating func checkReferences(of object: KubernetesObject) {
        switch object.kind {
        case "Service" where object.apiVersion == "v1": checkService(object)
        case "Ingress": checkIngress(object)
        default: break
        }
    }

    /// Whether the pods that a selector means would have to be here.
    private func knowsPods(beside object: KubernetesObject) -> Bool {
        view.isWhole && view.workloads.contains { $0.object.isBeside(object) && !view.isPatch($0) }
    }

    private mutating func checkService(_ service: KubernetesObject) {
        guard let selector = service.spec?["selector"], !selector.members.isEmpty else { return }
        let selected = view.workloads.filter {
            $0.object.isBeside(service) && LabelSelector.selects(selector, $0.labels)
        }
        guard !selected.isEmpty else {
            if knowsPods(beside: service), !view.mayHaveOtherPods(for: selector, of: service) {
                add(Self.selectsNothing, service, line: service.spec?.line(of: "selector") ?? 1)
            }
            return
        }
        let containers = selected.flatMap(\.containers)
        let declared = Set(
            containers.flatMap(\.ports).flatMap { [$0["containerPort"]?.text, $0["name"]?.text] }.compactMap(\.self))
        guard !declared.isEmpty, !selected.contains(where: view.isPatch) else { return }
        for port in service.spec?["ports"]?.elements ?? [] {
            guard let target = port["targetPort"] ?? port["port"], let name = target.text, !name.contains("$") else {
                continue
            }
            // A program may listen on a number that its container does not declare; a name must be declared.
            let rule = Int(name) == nil ? Self.targetPort : Self.targetPort.with(.medium)
            if !declared.contains(name) { add(rule, service, line: target.line) }
        }
    }

    private mutating func checkIngress(_ ingress: KubernetesObject) {
        let services = view.objects("Service", beside: ingress)
        guard view.isWhole, !services.isEmpty else { return }
        let paths = (ingress.spec?["rules"]?.elements ?? []).flatMap { $0[path: "http", "paths"]?.elements ?? [] }
        let backends =
            paths.compactMap { $0[path: "backend", "service"] }
            + [ingress.spec?[path: "defaultBackend", "service"]].compactMap(\.self)
        for backend in backends {
            let service = services.first { $0.name == backend["name"]?.text }
            let (number, name) = (backend[path: "port", "number"]?.text, backend[path: "port", "name"]?.text)
            let hasPort = (service?.spec?["ports"]?.elements ?? []).contains { port in
                number.map { $0 == port["port"]?.text } ?? name.map { $0 == port["name"]?.text } ?? true
            }
            if !hasPort { add(Self.backend, ingress, line: backend.line(of: "name")) }
        }
    }

    mutating func checkBudget(_ budget: KubernetesObject) {
        guard budget.kind == "PodDisruptionBudget", let spec = budget.spec else { return }
        let selected = view.workloads.filter { workload in
            workload.object.isBeside(budget)
                && (spec["selector"].map { LabelSelector.selects($0, workload.labels) } ?? false)
        }
        if selected.isEmpty, knowsPods(beside: budget),
            !(spec["selector"].map { view.mayHaveOtherPods(for: $0, of: budget) } ?? false)
        {
            add(Self.selectsNothing, budget, line: spec.line(of: "selector"))
        }
        if let unavailable = spec["maxUnavailable"]?.text, Self.isNone(unavailable) {
            add(Self.blockingBudget, budget, line: spec.line(of: "maxUnavailable"))
        }
        if let available = spec["minAvailable"]?.text {
            let least = selected.filter { !view.isPatch($0) }.map { view.leastReplicas(of: $0) }.min()
            let blocks = available == "100%" || Int(available).flatMap { all in least.map { all >= $0 } } ?? false
            if blocks { add(Self.blockingBudget, budget, line: spec.line(of: "minAvailable")) }
        }
        if spec["unhealthyPodEvictionPolicy"]?.text != "AlwaysAllow" {
            add(Self.unhealthyEviction, budget, line: budget.line)
        }
    }

    mutating func checkAutoscaler(_ scaler: KubernetesObject) {
        guard scaler.kind == "HorizontalPodAutoscaler", let spec = scaler.spec, let target = spec["scaleTargetRef"]
        else {
            return
        }
        if let least = spec["minReplicas"]?.number, let most = spec["maxReplicas"]?.number, least > most {
            add(Self.scaleRange, scaler, line: spec.line(of: "maxReplicas"))
        }
        let scaled = view.workloads.filter {
            $0.object.isBeside(scaler) && $0.object.name == target["name"]?.text && $0.kind == target["kind"]?.text
        }
        let isKnownKind = ["Deployment", "StatefulSet"].contains(target["kind"]?.text ?? "")
        if scaled.isEmpty, isKnownKind, knowsPods(beside: scaler) {
            add(Self.scaleTarget, scaler, line: target.line(of: "name"))
        }
        let measured = (spec["metrics"]?.elements ?? []).compactMap { $0["resource"] }
            .filter { $0[path: "target", "averageUtilization"] != nil }.compactMap { $0["name"]?.text }
        for workload in scaled where !view.isPatch(workload) {
            if let own = workload.object.spec, own["replicas"] != nil {
                add(Self.fixedReplicas, workload.object, line: own.line(of: "replicas"))
            }
            let resources = Set(measured).union(spec["targetCPUUtilizationPercentage"] == nil ? [] : ["cpu"])
            let lacks = workload.main.contains { container in
                resources.contains { container.request($0) == nil && container.limit($0) == nil }
            }
            if lacks, view.objects("LimitRange", beside: scaler).isEmpty {
                add(Self.unmeasured, scaler, line: target.line(of: "name"))
            }
        }
    }
}
