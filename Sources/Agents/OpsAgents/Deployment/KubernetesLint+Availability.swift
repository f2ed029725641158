import AnalysisKit

extension KubernetesLint {
    private static let movingImage = DeploymentRule(
        "kubernetes.moving-image", .reliability, .medium, "Unpinned image",
        "A restarted pod may run a different version than the other replicas, and a rollback has no effect.",
        fix: "Name a version of the image, best with its digest.")
    private static let singleReplica = DeploymentRule(
        "kubernetes.single-replica", .reliability, .low, "Single replica",
        "The service is unavailable whenever its node is updated or fails.",
        fix: "Run at least two replicas, or scale with an autoscaler from two on.")
    private static let noBudget = DeploymentRule(
        "kubernetes.no-disruption-budget", .reliability, .medium, "No disruption budget",
        "Draining nodes for an update may stop all replicas at once.",
        fix: "Add a PodDisruptionBudget with maxUnavailable: 1.")
    private static let notSpread = DeploymentRule(
        "kubernetes.not-spread", .reliability, .low, "Replicas that may share one node",
        "They then fail together, for all their number.",
        fix: "Add topologySpreadConstraints, or a podAntiAffinity, over kubernetes.io/hostname.")
    private static let noPolicy = DeploymentRule(
        "kubernetes.no-network-policy", .security, .low, "No network policy",
        "An intruder in any pod reaches this one, and from here every other.",
        fix: "Add a NetworkPolicy that names who may connect.", cwe: 284)
    private static let downtime = DeploymentRule(
        "kubernetes.downtime", .reliability, .medium, "Downtime during updates",
        "All old pods stop before the first new one is ready.",
        fix: "Use a RollingUpdate with maxUnavailable: 0, or 1 for many replicas.")
    private static let stuck = DeploymentRule(
        "kubernetes.stuck-rollout", .reliability, .high, "A rolling update that cannot progress",
        "Kubernetes rejects the object when maxSurge and maxUnavailable are both 0.",
        fix: "Set maxSurge or maxUnavailable above 0.")
    private static let noGrace = DeploymentRule(
        "kubernetes.no-grace", .reliability, .medium, "No termination grace period",
        "Without a grace period the requests under way are lost each time a pod stops.",
        fix: "Give the program as many seconds as its longest request takes.")

    mutating func checkImages(of workload: Workload) {
        for container in workload.containers
        where !view.builtImages.contains(container.image.text) && !container.image.text.hasPrefix("ko://") {
            let image = view.taggedImages[container.image.name] ?? container.image
            if image.isMoving { add(Self.movingImage, workload.object, line: container.node.line(of: "image")) }
        }
    }

    mutating func checkAvailability(of workload: Workload) {
        let object = workload.object
        checkPolicies(of: workload)
        guard workload.isScaled else { return }
        let least = view.leastReplicas(of: workload)
        let isServed = !view.services(of: workload).isEmpty || workload.main.contains { !$0.ports.isEmpty }
        // What holds a volume, or may not run twice, is alone on purpose.
        let isAlone = object.node[path: "spec", "strategy", "type"]?.text == "Recreate" || !workload.claims.isEmpty
        if least == 1, workload.kind == "Deployment", isServed, !isAlone {
            let scaler = view.autoscalers(of: workload).first
            let spec = object.spec?["replicas"] == nil ? nil : object.spec?.line(of: "replicas")
            if scaler == nil { add(Self.singleReplica, object, line: spec ?? object.line) }
        }
        guard least >= 2 else { return }
        if view.isWhole, view.budgets(of: workload).isEmpty { add(Self.noBudget, object, line: object.line) }
        if workload.pod["topologySpreadConstraints"] == nil, workload.pod[path: "affinity", "podAntiAffinity"] == nil {
            add(Self.notSpread, object, line: object.line)
        }
    }

    private mutating func checkPolicies(of workload: Workload) {
        guard view.isWhole, workload.isLasting, view.networkPolicies(of: workload).isEmpty else { return }
        // Where there is none at all it is said once.
        let hasOthers = !view.objects("NetworkPolicy", beside: workload.object).isEmpty
        let isSaid = !hasOthers && remarks.contains { $0.rule.rule.id == Self.noPolicy.rule.id }
        if !isSaid { add(Self.noPolicy, workload.object, line: workload.object.line) }
    }

    /// What an update is told to do, in patches, too.
    mutating func checkRollout(of workload: Workload) {
        let object = workload.object
        if workload.isLasting, workload.pod["terminationGracePeriodSeconds"]?.number == 0 {
            add(Self.noGrace, object, line: workload.pod.line(of: "terminationGracePeriodSeconds"))
        }
        guard workload.kind == "Deployment", let strategy = object.spec?["strategy"] else { return }
        let least = view.leastReplicas(of: workload)
        if strategy["type"]?.text == "Recreate", least >= 2 {
            add(Self.downtime, object, line: strategy.line(of: "type"))
        }
        guard let rolling = strategy["rollingUpdate"] else { return }
        let (surge, unavailable) = (rolling["maxSurge"]?.text, rolling["maxUnavailable"]?.text)
        if let surge, let unavailable, Self.isNone(surge), Self.isNone(unavailable) {
            add(Self.stuck, object, line: rolling.line(of: "maxUnavailable"))
        } else if let unavailable, unavailable == "100%" || Int(unavailable).map({ $0 >= least && least > 1 }) ?? false
        {
            add(Self.downtime, object, line: rolling.line(of: "maxUnavailable"))
        }
    }

    static func isNone(_ amount: String) -> Bool { amount == "0" || amount == "0%" }
}
