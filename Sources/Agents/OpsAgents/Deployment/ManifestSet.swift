import AnalysisKit

/// A Deployment, completed to what an expert would run, and the objects that belong to it.
///
/// What is there stays; only what is missing is added. Clear-text credentials become references to a Secret.
struct ManifestSet {
    private(set) var deployment: DocumentNode
    /// The least number of pods.
    let leastReplicas: Int
    /// Others than pods of the same namespace may connect.
    let isPublic: Bool
    /// Variables whose values the Secret must hold.
    private(set) var secretNames: [String] = []

    init(completing deployment: DocumentNode, leastReplicas: Int, isPublic: Bool) {
        self.deployment = deployment
        self.leastReplicas = leastReplicas
        self.isPublic = isPublic
        guard var spec = deployment["spec"], var template = spec["template"], var pod = template["spec"] else { return }
        let hasLowPort = Self.ports(of: pod).contains { ($0["containerPort"]?.number ?? 0) < 1_024 }
        let containers = (pod["containers"]?.elements ?? []).map { completed($0) }
        pod.set("containers", to: DocumentNode(.sequence(containers)))
        if let initial = pod["initContainers"]?.elements {
            pod.set("initContainers", to: DocumentNode(.sequence(initial.map(Self.confined))))
        }
        pod.fill(with: [
            "automountServiceAccountToken": false,
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": 10_001, "seccompProfile": ["type": "RuntimeDefault"],
            ],
            "topologySpreadConstraints": [
                [
                    "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                    "labelSelector": spec["selector"] ?? [:],
                ]
            ],
            "terminationGracePeriodSeconds": 30,
        ])
        if hasLowPort {
            // So that a program without root can listen there.
            pod.fill(with: [
                "securityContext": ["sysctls": [["name": "net.ipv4.ip_unprivileged_port_start", "value": "0"]]]
            ])
        }
        addTemporaryFolder(to: &pod)
        template.set("spec", to: pod)
        spec.set("template", to: template)
        // The autoscaler decides on the number.
        spec.set("replicas", to: nil)
        spec.fill(with: ["strategy": ["type": "RollingUpdate", "rollingUpdate": ["maxSurge": 1, "maxUnavailable": 0]]])
        self.deployment.set("spec", to: spec)
    }

    var name: String { deployment[path: "metadata", "name"]?.text ?? "app" }

    static func ports(of pod: DocumentNode) -> [DocumentNode] {
        (pod["containers"]?.elements ?? []).flatMap { $0["ports"]?.elements ?? [] }
    }

    static func secretReference(_ variable: String, of name: String) -> DocumentNode {
        [
            "name": DocumentNode(variable),
            "valueFrom": ["secretKeyRef": ["name": DocumentNode("\(name)-secrets"), "key": DocumentNode(variable)]],
        ]
    }

    private mutating func completed(_ original: DocumentNode) -> DocumentNode {
        var container = original
        let variables = (original["env"]?.elements ?? []).map { variable -> DocumentNode in
            guard let name = variable["name"]?.text else { return variable }
            let isSecret = variable["value"]?.text.flatMap { ClearTextSecret.masked(name: name, value: $0) } != nil
            let reference = isSecret ? Self.secretReference(name, of: self.name) : variable
            if reference[path: "valueFrom", "secretKeyRef", "name"]?.text == "\(self.name)-secrets" {
                secretNames.append(name)
            }
            return reference
        }
        if !variables.isEmpty { container.set("env", to: DocumentNode(.sequence(variables))) }

        // A limit that nobody set follows the request, and the other way round.
        let memory =
            original[path: "resources", "limits", "memory"] ?? original[path: "resources", "requests", "memory"]
        container.fill(with: [
            "imagePullPolicy": "Always",
            "resources": [
                "requests": [
                    "cpu": original[path: "resources", "limits", "cpu"] ?? "100m", "memory": memory ?? "128Mi",
                ],
                "limits": ["memory": memory ?? "256Mi"],
            ],
        ])
        let port = original["ports"]?.elements.first { $0["protocol"]?.text ?? "TCP" == "TCP" }
        if let number = port?["name"] ?? port?["containerPort"] {
            let probes: DocumentNode = [
                "readinessProbe": ["tcpSocket": ["port": number], "periodSeconds": 5, "failureThreshold": 3],
                "livenessProbe": ["tcpSocket": ["port": number], "periodSeconds": 10, "failureThreshold": 6],
            ]
            // Kubernetes rejects a probe with two handlers, so an existing probe is not merged with these.
            for probe in probes.members where original[probe.name] == nil { container.set(probe.name, to: probe.value) }
        }
        return Self.confined(container)
    }

    private static func confined(_ original: DocumentNode) -> DocumentNode {
        var container = original
        container.fill(with: [
            "securityContext": [
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
            ]
        ])
        return container
    }

    /// Nearly every program writes there, and the container's own file system is read-only.
    private func addTemporaryFolder(to pod: inout DocumentNode) {
        let volumes = pod["volumes"]?.elements ?? []
        guard !volumes.contains(where: { $0["name"]?.text == "tmp" }) else { return }
        var isUsed = false
        for list in ["initContainers", "containers"] {
            guard let originals = pod[list]?.elements else { continue }
            let containers = originals.map { original -> DocumentNode in
                let mounts = original["volumeMounts"]?.elements ?? []
                guard !mounts.contains(where: { $0["mountPath"]?.text == "/tmp" }) else { return original }
                isUsed = true
                var container = original
                container.set(
                    "volumeMounts", to: DocumentNode(.sequence(mounts + [["name": "tmp", "mountPath": "/tmp"]])))
                return container
            }
            pod.set(list, to: DocumentNode(.sequence(containers)))
        }
        guard isUsed else { return }
        pod.set("volumes", to: DocumentNode(.sequence(volumes + [["name": "tmp", "emptyDir": ["sizeLimit": "64Mi"]]])))
    }
}
