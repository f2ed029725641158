import AnalysisKit

extension KubernetesLint {
    private static let noContext = DeploymentRule(
        "kubernetes.no-security-context", .security, .medium, "A container without a security context",
        "It may run as root, write to its own programs and gain rights, as far as the image lets it.",
        fix: "Set runAsNonRoot, allowPrivilegeEscalation: false, readOnlyRootFilesystem, capabilities.drop: [ALL] "
            + "and the seccomp profile RuntimeDefault.", cwe: 250)
    private static let root = DeploymentRule(
        "kubernetes.root", .security, .medium, "May run as root",
        "An attacker who compromises the program is root in the container, one kernel bug away from the node.",
        fix: "Set runAsNonRoot: true and a runAsUser above 0.", cwe: 250)
    private static let escalation = DeploymentRule(
        "kubernetes.privilege-escalation", .security, .medium, "Privilege escalation allowed",
        "Programs with the setuid bit give their user rights that the container was not started with.",
        fix: "Set allowPrivilegeEscalation: false.", cwe: 250)
    private static let capabilities = DeploymentRule(
        "kubernetes.capabilities-kept", .security, .low, "Capabilities not dropped",
        "The runtime's usual capabilities allow forged packets and changed owners, among others.",
        fix: "Drop ALL capabilities and add back those that are needed.", cwe: 250)
    private static let writable = DeploymentRule(
        "kubernetes.writable-root", .security, .low, "Writable root file system",
        "An intruder can write to the container's own file system.",
        fix: "Set readOnlyRootFilesystem: true and mount an emptyDir where the program writes.", cwe: 732)
    private static let seccomp = DeploymentRule(
        "kubernetes.no-seccomp", .security, .low, "All system calls allowed",
        "Without a profile the whole kernel is open to the container.",
        fix: "Set seccompProfile.type: RuntimeDefault for the pod.", cwe: 693)
    private static let token = DeploymentRule(
        "kubernetes.service-account-token", .security, .low, "Unneeded service account token",
        "The default account's token is mounted in every container, where an attacker can read it.",
        fix: "Set automountServiceAccountToken: false, or name a service account with the rights that are needed.",
        cwe: 250)
    private static let privilegedPort = DeploymentRule(
        "kubernetes.privileged-port", .reliability, .low, "A port that only root may open",
        "Where the runtime keeps ports below 1024 for root, a program of another user cannot listen there.",
        fix: "Listen above 1024; the Service may still offer the usual port.", certainty: .possible)

    /// What is missing, or taken back, of the restricted profile of the Pod Security Standards.
    mutating func checkConfinement(of workload: Workload) {
        let (object, pod) = (workload.object, workload.pod)
        let shared = pod["securityContext"].flatMap { $0.members.isEmpty ? nil : $0 }
        for container in workload.containers {
            let own = container.node["securityContext"].flatMap { $0.members.isEmpty ? nil : $0 }
            guard shared != nil || own != nil else {
                add(Self.noContext, object, line: container.line)
                continue
            }
            func setting(_ name: String) -> DocumentNode? { own?[name] ?? shared?[name] }
            let user = setting("runAsUser")
            let isNonRoot = (setting("runAsNonRoot")?.bool ?? false) || (user?.number ?? 0) > 0
            if !isNonRoot || user?.number == 0 { add(Self.root, object, line: user?.line ?? container.line) }

            let isPrivileged = own?["privileged"]?.bool ?? false
            if !isPrivileged, own?["allowPrivilegeEscalation"]?.bool ?? true {
                add(Self.escalation, object, line: own?.line(of: "allowPrivilegeEscalation") ?? container.line)
            }
            let dropped = own?[path: "capabilities", "drop"]?.textElements.map { $0.uppercased() } ?? []
            if !isPrivileged, !dropped.contains("ALL") { add(Self.capabilities, object, line: container.line) }
            if !(own?["readOnlyRootFilesystem"]?.bool ?? false) { add(Self.writable, object, line: container.line) }
            if setting("seccompProfile") == nil, !isPrivileged { add(Self.seccomp, object, line: container.line) }

            let mayBind = own?[path: "capabilities", "add"]?.textElements.contains("NET_BIND_SERVICE") ?? false
            for port in container.ports where isNonRoot && !mayBind && pod[path: "securityContext", "sysctls"] == nil {
                guard let number = port["containerPort"]?.number, number < 1_024, number != 22 else { continue }
                add(Self.privilegedPort, object, line: port.line(of: "containerPort"))
            }
        }
        checkToken(of: workload)
    }

    private mutating func checkToken(of workload: Workload) {
        let pod = workload.pod
        let account = pod["serviceAccountName"]?.text ?? pod["serviceAccount"]?.text ?? "default"
        let known = view.objects("ServiceAccount", beside: workload.object).first { $0.name == account }
        // An account of its own is there to be used.
        guard account == "default", pod["automountServiceAccountToken"]?.bool ?? true,
            known?.node["automountServiceAccountToken"]?.bool ?? true
        else { return }
        add(Self.token, workload.object, line: workload.object.line)
    }
}
