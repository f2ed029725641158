import AnalysisKit

/// How a new version takes the place of the old one, chosen by what the manifests show. The first rule that fits holds:
///
/// | What the manifests show | Strategy |
/// |---|---|
/// | a DaemonSet | node by node |
/// | a StatefulSet | one pod first (`partition`), then the others in order |
/// | a volume that the pods share, or `Recreate` | stop, then start: two versions must not write side by side |
/// | no readiness probe | rolling, and slowly: nobody can tell a good pod from a bad one |
/// | sessions bound to a pod (`sessionAffinity`, an affinity cookie) | blue-green: people stay with one version |
/// | three or more pods behind an entrance that can split requests | canary: a small share of the requests first |
/// | anything else | rolling |
enum RolloutStrategy: String, Sendable, CaseIterable {
    case nodeByNode = "node by node"
    case onePodFirst = "one pod first"
    case recreate = "stop, then start"
    case slowRolling = "rolling, slowly"
    case blueGreen = "blue-green"
    case canary = "canary"
    case rolling = "rolling"

    init?(_ workload: Workload, in view: KubernetesView) {
        switch workload.kind {
        case "DaemonSet": self = .nodeByNode
        case "StatefulSet": self = .onePodFirst
        case "Deployment":
            let services = view.services(of: workload)
            let names = Set(services.map(\.name))
            if !workload.claims.isEmpty || workload.object.spec?[path: "strategy", "type"]?.text == "Recreate" {
                self = .recreate
            } else if !workload.main.contains(where: { $0.node["readinessProbe"] != nil }) {
                self = .slowRolling
            } else if services.contains(where: { $0.spec?["sessionAffinity"]?.text == "ClientIP" })
                || Self.entrances(to: names, beside: workload, in: view).contains(where: Self.bindsSessions)
            {
                self = .blueGreen
            } else if view.leastReplicas(of: workload) >= 3,
                Self.entrances(to: names, beside: workload, in: view).contains(where: Self.splitsRequests)
            {
                self = .canary
            } else {
                self = .rolling
            }
        default: return nil
        }
    }

    /// What leads requests from outside to one of these Services.
    private static func entrances(
        to services: Set<String>, beside workload: Workload, in view: KubernetesView
    ) -> [KubernetesObject] {
        ["Ingress", "HTTPRoute", "VirtualService"].flatMap { view.objects($0, beside: workload.object) }.filter {
            entrance in
            entrance.spec.map { names($0, anyOf: services) } ?? false
        }
    }

    /// Each kind names its Services in members of its own: `service.name`, `backendRefs.name`, `destination.host`.
    private static func names(_ node: DocumentNode, anyOf services: Set<String>) -> Bool {
        node.elements.contains { names($0, anyOf: services) }
            || node.members.contains { member in
                if ["name", "host"].contains(member.name), let text = member.value.text {
                    return services.contains(String(text.prefix { $0 != "." }))
                }
                return names(member.value, anyOf: services)
            }
    }

    private static func bindsSessions(_ entrance: KubernetesObject) -> Bool {
        entrance.annotations.contains { $0.key.hasSuffix("/affinity") && $0.value == "cookie" }
    }

    /// An Ingress can if its controller is NGINX or Traefik, whose rules have weights.
    private static func splitsRequests(_ entrance: KubernetesObject) -> Bool {
        guard entrance.kind == "Ingress" else { return true }
        let name = entrance.spec?["ingressClassName"]?.text ?? entrance.annotations["kubernetes.io/ingress.class"] ?? ""
        return ["nginx", "traefik"].contains { name.contains($0) }
    }

    var reason: String {
        switch self {
        case .nodeByNode: "each node runs one pod"
        case .onePodFirst: "each pod has a state of its own"
        case .recreate: "its pods share a volume, or its owner asked for it"
        case .slowRolling: "no readiness probe tells a good pod from a bad one"
        case .blueGreen: "sessions are bound to a pod, and so to a version"
        case .canary: "the entrance can give a new version a small share of the requests"
        case .rolling: "pods are alike and say when they are ready"
        }
    }

    /// What to do, in order.
    var steps: [String] {
        switch self {
        case .nodeByNode: ["Set maxUnavailable: 1", "Apply; look at the first node before you leave it alone"]
        case .onePodFirst:
            [
                "Set updateStrategy.rollingUpdate.partition to the last pod's number and apply: only that pod changes",
                "Check that it has caught up with the others", "Set partition: 0 for the rest",
            ]
        case .recreate:
            ["Announce the interruption", "Back up the volume", "Apply; the old pod stops before the new one starts"]
        case .slowRolling:
            [
                "Add a readiness probe, if that is possible", "Set minReadySeconds: 60, maxSurge: 1, maxUnavailable: 0",
                "Apply",
            ]
        case .blueGreen:
            [
                "Start the new version beside the old one, with a label version of its own",
                "Test it through a Service of its own",
                "Point the Service's selector to the new version", "Keep the old version until its sessions have ended",
            ]
        case .canary:
            [
                "Start the new version beside the old one",
                "Give it 5 % of the requests, then 25 %, then 50 %, 10 minutes each",
                "Go back to 0 % as soon as it has more errors or a higher p95 latency than the old one",
                "Move all requests, then remove the old version",
            ]
        case .rolling:
            ["Set maxSurge: 1 or 25 %, maxUnavailable: 0", "Apply; each new pod must be ready before an old one goes"]
        }
    }
}
