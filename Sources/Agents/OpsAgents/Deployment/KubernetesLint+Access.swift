import AnalysisKit

extension KubernetesLint {
    private static let clusterAdmin = DeploymentRule(
        "kubernetes.cluster-admin", .security, .high, "Full cluster privileges",
        "Anyone with this account's token controls every namespace.",
        fix: "Bind a role with the verbs and resources that are needed.", cwe: 250)
    private static let wildcard = DeploymentRule(
        "kubernetes.wildcard-role", .security, .high, "A role with wildcard verbs and resources",
        "It also covers what will be installed later.", fix: "List the resources and verbs that are needed.", cwe: 250)
    private static let anonymous = DeploymentRule(
        "kubernetes.anonymous-access", .security, .critical, "Permissions granted to all users",
        "Anyone who can reach the cluster's API has these permissions.", fix: "Remove the group from the binding.",
        cwe: 306)
    private static let plainIngress = DeploymentRule(
        "kubernetes.ingress-without-tls", .security, .medium, "Ingress without TLS",
        "The Ingress accepts HTTP without encryption.",
        fix: "Add tls with a certificate, as cert-manager issues them.", cwe: 319, certainty: .likely)
    private static let nodePort = DeploymentRule(
        "kubernetes.node-port", .security, .low, "A port open on every node",
        "It goes around the Ingress with its certificate and its limits.",
        fix: "Use a Service of type ClusterIP behind an Ingress, or a LoadBalancer.", cwe: 668)

    mutating func checkAccess(of object: KubernetesObject) {
        switch object.kind {
        case "ClusterRoleBinding", "RoleBinding": checkBinding(object)
        case "ClusterRole", "Role":
            for rule in object.node["rules"]?.elements ?? [] {
                let isBoundless = ["verbs", "resources"].allSatisfy { rule[$0]?.textElements.contains("*") ?? false }
                // Full access to one extension's own API group is how operators and adapters are set up.
                let groups = rule["apiGroups"]?.textElements ?? [""]
                let isBroad = groups.contains { ["*", "", "apps", "batch", "rbac.authorization.k8s.io"].contains($0) }
                let severity: Severity = !isBroad ? .low : object.kind == "Role" ? .medium : .high
                if isBoundless { add(Self.wildcard.with(severity), object, line: rule.line(of: "verbs")) }
            }
        case "Ingress":
            // Some controllers take the certificate from an annotation.
            let hints = object.annotations.keys.filter {
                $0.contains("cert") || $0.contains("ssl") || $0.contains("tls")
            }
            if object.spec?["tls"] == nil, hints.isEmpty { add(Self.plainIngress, object, line: object.line) }
        case "Service":
            if let spec = object.spec, spec["type"]?.text == "NodePort" {
                add(Self.nodePort, object, line: spec.line(of: "type"))
            }
        default: break
        }
    }

    private mutating func checkBinding(_ binding: KubernetesObject) {
        let role = binding.node["roleRef"]
        let subjects = binding.node["subjects"]?.elements ?? []
        // These roles exist to be read without credentials.
        let isPublic = ["system:public-info-viewer", "system:service-account-issuer-discovery"].contains(role?["name"]?.text)
        for subject in subjects where !isPublic {
            let name = subject["name"]?.text ?? ""
            if name == "system:anonymous" || name == "system:unauthenticated" {
                add(Self.anonymous, binding, line: subject.line(of: "name"))
            }
        }
        // People may be administrators; programs should not.
        let hasProgram = subjects.contains { $0["kind"]?.text == "ServiceAccount" }
        if binding.kind == "ClusterRoleBinding", role?["name"]?.text == "cluster-admin", hasProgram {
            add(Self.clusterAdmin, binding, line: role?.line(of: "name") ?? binding.line)
        }
    }
}
