import AnalysisKit

extension KubernetesLint {
    private static let removedVersion = DeploymentRule(
        "kubernetes.removed-version", .reliability, .high, "Removed API version",
        "Current clusters reject the object.", fix: "Move to the stable version of the API; kubectl explain names it.")
    private static let spelling = DeploymentRule(
        "kubernetes.misspelled-field", .reliability, .high, "A field that Kubernetes does not know",
        "Capital letters count: the setting is refused, or ignored.", fix: "Write the field as the API does.")
    private static let restartPolicy = DeploymentRule(
        "kubernetes.restart-policy", .reliability, .high, "A restart policy that does not fit",
        "Kubernetes refuses the object: jobs take Never or OnFailure, what lasts takes Always.",
        fix: "Set restartPolicy to OnFailure for a job, and leave it out otherwise.")
    private static let overlap = DeploymentRule(
        "kubernetes.overlapping-runs", .reliability, .low, "Runs that may overlap",
        "The next run begins while a slow one is still at work, on the same data.",
        fix: "Set concurrencyPolicy: Forbid, or Replace.", certainty: .possible)
    private static let keptJob = DeploymentRule(
        "kubernetes.kept-job", .efficiency, .low, "A job that is never cleared away",
        "Its pods stay in the cluster when it is done.", fix: "Set ttlSecondsAfterFinished.")

    /// What was removed, by version of the API: the kinds, or none for all.
    private static let removed: [String: Set<String>] = [
        "extensions/v1beta1": [], "apps/v1beta1": [], "apps/v1beta2": [], "batch/v2alpha1": [], "batch/v1beta1": [],
        "autoscaling/v2beta1": [], "autoscaling/v2beta2": [], "rbac.authorization.k8s.io/v1beta1": [],
        "apiextensions.k8s.io/v1beta1": [], "policy/v1beta1": [], "discovery.k8s.io/v1beta1": [],
        "events.k8s.io/v1beta1": [], "node.k8s.io/v1beta1": [], "flowcontrol.apiserver.k8s.io/v1beta1": [],
        "flowcontrol.apiserver.k8s.io/v1beta2": [], "scheduling.k8s.io/v1beta1": [],
        // These came back with other kinds.
        "networking.k8s.io/v1beta1": ["Ingress", "IngressClass"], "coordination.k8s.io/v1beta1": ["Lease"],
        "certificates.k8s.io/v1beta1": ["CertificateSigningRequest"],
        "storage.k8s.io/v1beta1": ["CSIDriver", "CSINode", "StorageClass", "VolumeAttachment", "CSIStorageCapacity"],
        "admissionregistration.k8s.io/v1beta1": ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"],
    ]

    mutating func checkVersion(of object: KubernetesObject) {
        guard let kinds = Self.removed[object.apiVersion], kinds.isEmpty || kinds.contains(object.kind) else { return }
        add(Self.removedVersion, object, line: object.node.line(of: "apiVersion"))
    }

    private static let podFields = spelled([
        "activeDeadlineSeconds", "automountServiceAccountToken", "containers", "dnsConfig", "dnsPolicy",
        "enableServiceLinks", "hostAliases", "hostIPC", "hostNetwork", "hostPID", "imagePullSecrets", "initContainers",
        "nodeName", "nodeSelector", "priorityClassName", "restartPolicy", "securityContext", "serviceAccountName",
        "terminationGracePeriodSeconds", "tolerations", "topologySpreadConstraints", "volumes",
    ])
    private static let containerFields = spelled([
        "args", "command", "env", "envFrom", "image", "imagePullPolicy", "lifecycle", "livenessProbe", "ports",
        "readinessProbe", "resources", "restartPolicy", "securityContext", "startupProbe", "volumeMounts", "workingDir",
    ])

    /// The right spelling by the letters alone.
    private static func spelled(_ names: [String]) -> [String: String] {
        Dictionary(names.map { ($0.lowercased(), $0) }) { first, _ in first }
    }

    mutating func checkSpelling(of workload: Workload) {
        let nodes = [(workload.pod, Self.podFields)] + workload.containers.map { ($0.node, Self.containerFields) }
        for (node, fields) in nodes {
            for member in node.members {
                let letters = member.name.filter { $0 != "_" && $0 != "-" }.lowercased()
                if let right = fields[letters], right != member.name {
                    add(Self.spelling, workload.object, line: member.line)
                }
            }
        }
    }

    /// What belongs to jobs, and what does not.
    mutating func checkRuns(of workload: Workload) {
        let (object, policy) = (workload.object, workload.pod["restartPolicy"])
        let isJob = workload.kind == "Job" || workload.kind == "CronJob"
        let fits =
            isJob ? ["Never", "OnFailure"].contains(policy?.text ?? "") : policy == nil || policy?.text == "Always"
        if !fits, workload.kind != "Pod" {
            add(Self.restartPolicy, object, line: policy == nil ? object.line : workload.pod.line(of: "restartPolicy"))
        }
        if workload.kind == "CronJob", object.spec?["concurrencyPolicy"] == nil {
            add(Self.overlap, object, line: object.line)
        }
        // Whoever runs it as a hook clears it away, too.
        let isHook = object.annotations.keys.contains { $0.hasSuffix("/hook") }
        if workload.kind == "Job", object.spec?["ttlSecondsAfterFinished"] == nil, !isHook {
            add(Self.keptJob, object, line: object.line)
        }
    }
}
