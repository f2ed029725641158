import AnalysisKit

extension KubernetesView {
    /// Whether a selector may mean pods that no manifest describes: those of an operator or of the control plane.
    func mayHaveOtherPods(for selector: DocumentNode, of object: KubernetesObject) -> Bool {
        if object.namespace == "kube-system" { return true }
        let labels: [String: String] = (selector["matchLabels"] ?? selector).texts
        // Controllers put their own domain in the labels that they add.
        if labels.keys.contains(where: { $0.contains("/") && !$0.hasPrefix("app.kubernetes.io/") }) { return true }
        return objects.contains { resource in
            guard resource.mayCreatePods, resource.isBeside(object) else { return false }
            // Operators label pods with the kind or the name of their resource, and with the labels that it lists.
            let kind: String = resource.kind.lowercased()
            return labels.contains {
                $0 == kind || $1 == kind || $1 == resource.name || $1.hasPrefix("\(resource.name)-")
            }
                || resource.spec?.hasLabels(selectedBy: selector) == true
        }
    }
}

extension KubernetesObject {
    /// API groups whose resources only configure or observe pods that exist.
    private static let passiveGroups: [String] = [".k8s.io", "istio.io", "cert-manager.io", "traefik.io", "keda.sh"]
    private static let passiveKinds: Set<String> = ["ServiceMonitor", "PodMonitor", "PrometheusRule", "Route"]

    fileprivate var mayCreatePods: Bool {
        let group: Substring = apiVersion.prefix { $0 != "/" }
        return group.contains(".") && !Self.passiveGroups.contains(where: group.hasSuffix)
            && !Self.passiveKinds.contains(kind)
    }
}

extension DocumentNode {
    fileprivate func hasLabels(selectedBy selector: DocumentNode) -> Bool {
        elements.contains { $0.hasLabels(selectedBy: selector) }
            || members.contains { member in
                (member.name.lowercased().hasSuffix("labels") && LabelSelector.selects(selector, member.value.texts))
                    || member.value.hasLabels(selectedBy: selector)
            }
    }
}
