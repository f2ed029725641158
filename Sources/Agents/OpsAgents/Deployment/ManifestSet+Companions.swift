import AnalysisKit

extension ManifestSet {
    private var selector: DocumentNode { deployment[path: "spec", "selector"] ?? [:] }

    private func metadata() -> DocumentNode {
        var metadata: DocumentNode = ["name": DocumentNode(name)]
        metadata.set("namespace", to: deployment[path: "metadata", "namespace"])
        metadata.set("labels", to: deployment[path: "metadata", "labels"])
        return metadata
    }

    private var ports: [DocumentNode] { deployment[path: "spec", "template", "spec"].map(Self.ports(of:)) ?? [] }

    /// Nil for a program that listens nowhere.
    var service: DocumentNode? {
        guard !ports.isEmpty, let labels = selector["matchLabels"] else { return nil }
        let offered = ports.compactMap { port -> DocumentNode? in
            guard let number = port["containerPort"] else { return nil }
            let name = port["name"]?.text ?? "port-\(number.text ?? "")"
            var offer: DocumentNode = [
                "name": DocumentNode(name), "port": number, "targetPort": port["name"] ?? number,
            ]
            offer.set("protocol", to: port["protocol"])
            return offer
        }
        return [
            "apiVersion": "v1", "kind": "Service", "metadata": metadata(),
            "spec": ["type": "ClusterIP", "selector": labels, "ports": DocumentNode(.sequence(offered))],
        ]
    }

    var disruptionBudget: DocumentNode {
        [
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata(),
            "spec": ["maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow", "selector": selector],
        ]
    }

    /// From the least number of pods to four times as many, at 70 % of the requested processor time.
    var autoscaler: DocumentNode {
        [
            "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata(),
            "spec": [
                "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": DocumentNode(name)],
                "minReplicas": DocumentNode(leastReplicas), "maxReplicas": DocumentNode(leastReplicas * 4),
                "metrics": [
                    [
                        "type": "Resource",
                        "resource": ["name": "cpu", "target": ["type": "Utilization", "averageUtilization": 70]],
                    ]
                ],
                "behavior": ["scaleDown": ["stabilizationWindowSeconds": 300]],
            ],
        ]
    }

    /// Who may connect, and to where the program may: everywhere but to the cloud's metadata service, which hands out
    /// the node's credentials.
    /// - Parameter services: the existing Services, which may target ports that no container declares.
    func networkPolicy(services: [KubernetesObject] = []) -> DocumentNode {
        var open = ports.compactMap { port -> DocumentNode? in
            port["containerPort"].map { ["port": $0, "protocol": port["protocol"] ?? "TCP"] }
        }
        for port in services.flatMap({ $0.spec?["ports"]?.elements ?? [] }) {
            guard let target = port["targetPort"] ?? port["port"], target.number != nil else { continue }
            let entry: DocumentNode = ["port": target, "protocol": port["protocol"] ?? "TCP"]
            if !open.contains(where: { $0.says(sameAs: entry) }) { open.append(entry) }
        }
        // A program may listen without declaring a port, so its own namespace keeps access.
        var rule: DocumentNode = open.isEmpty ? [:] : ["ports": DocumentNode(.sequence(open))]
        if !isPublic || open.isEmpty { rule.set("from", to: [["podSelector": [:]]]) }
        return [
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata(),
            "spec": [
                "podSelector": selector, "policyTypes": ["Ingress", "Egress"],
                "ingress": [rule],
                "egress": [
                    [
                        "to": [
                            ["namespaceSelector": [:]],
                            ["ipBlock": ["cidr": "0.0.0.0/0", "except": ["169.254.169.254/32"]]],
                        ]
                    ]
                ],
            ],
        ]
    }
}
