import AnalysisKit

extension KubernetesLint {
    private static let privileged = DeploymentRule(
        "kubernetes.privileged", .security, .high, "A privileged container", "It can do on the node whatever root can.",
        fix: "Remove privileged; name the capabilities that are needed.", cwe: 250)
    private static let hostNamespace = DeploymentRule(
        "kubernetes.host-namespace", .security, .high, "A pod that shares the node's network or processes",
        "It sees and reaches what belongs to other pods and to the node, past every network policy.",
        fix: "Remove hostNetwork, hostPID and hostIPC; reach the pod through a Service.", cwe: 653)
    private static let capability = DeploymentRule(
        "kubernetes.capability", .security, .high, "A capability that allows container escape",
        "With it the limits of the container can be overcome.", fix: "Remove the capability, or name a lesser one.",
        cwe: 250)
    private static let unconfined = DeploymentRule(
        "kubernetes.unconfined", .security, .medium, "A container without the usual confinement",
        "System calls or kernel settings that programs do not need, but attackers do, are open to it.",
        fix: "Use the seccomp profile RuntimeDefault and the default procMount.", cwe: 693)
    private static let sysctl = DeploymentRule(
        "kubernetes.unsafe-sysctl", .security, .medium, "Unsafe sysctl",
        "The node refuses the pod unless it is configured to allow this, and then the setting may harm other pods.",
        fix: "Remove the setting, or set it on nodes of its own.", cwe: 668)
    private static let hostPort = DeploymentRule(
        "kubernetes.host-port", .security, .low, "A port of the node",
        "Only one such pod fits on a node, and the port is open past every Service.",
        fix: "Remove hostPort; publish the pod through a Service.", cwe: 668)
    private static let sshPort = DeploymentRule(
        "kubernetes.ssh", .security, .medium, "A login server in the container",
        "It is one more way in, with keys and updates of its own.",
        fix: "Leave out the SSH server; kubectl exec opens a shell.", cwe: 1327)
    private static let runtimeSocket = DeploymentRule(
        "kubernetes.runtime-socket", .security, .high, "A pod with access to the runtime socket",
        "Access to this socket, even read-only, allows starting a privileged container and gives root on the node.",
        fix: "Remove the volume; build images without the node's runtime.", cwe: 250)
    private static let hostMount = DeploymentRule(
        "kubernetes.host-mount", .security, .high, "A node system directory mounted in a pod",
        "The container can read or modify the node's system files.",
        fix: "Mount only the files that are needed, read-only.", cwe: 668)
    private static let nodeData = DeploymentRule(
        "kubernetes.node-data", .reliability, .low, "Data that stays on one node",
        "A pod that moves to another node finds a different directory, or none.", fix: "Use a PersistentVolumeClaim.")

    private static let safeSysctls: Set<String> = [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ip_local_reserved_ports", "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem",
    ]

    /// What is asked for in so many words.
    mutating func checkPower(of workload: Workload) {
        let (object, pod) = (workload.object, workload.pod)
        for name in ["hostNetwork", "hostPID", "hostIPC"] where pod[name]?.bool ?? false {
            let severity: Severity = workload.isNodeAgent ? .info : name == "hostNetwork" ? .medium : .high
            add(Self.hostNamespace.with(severity), object, line: pod.line(of: name))
        }
        for sysctl in pod[path: "securityContext", "sysctls"]?.elements ?? [] {
            if let name = sysctl["name"]?.text, !Self.safeSysctls.contains(name) {
                add(Self.sysctl, object, line: sysctl.line)
            }
        }
        let contexts = [pod["securityContext"]] + workload.containers.map { $0.node["securityContext"] }
        for context in contexts.compactMap(\.self) {
            if context["privileged"]?.bool ?? false {
                add(Self.privileged.with(workload.isNodeAgent ? .medium : .high), object, line: context.line(of: "privileged"))
            }
            for added in context[path: "capabilities", "add"]?.elements ?? [] {
                if HostAccess.isDangerous(capability: added.text ?? "", onHostNetwork: pod["hostNetwork"]?.bool == true) {
                    add(Self.capability.with(workload.isNodeAgent ? .low : .high), object, line: added.line)
                }
            }
            if let profile = context["seccompProfile"], profile["type"]?.text == "Unconfined" {
                add(Self.unconfined, object, line: profile.line(of: "type"))
            }
            if context["procMount"]?.text == "Unmasked" {
                add(Self.unconfined, object, line: context.line(of: "procMount"))
            }
        }
        for port in workload.containers.flatMap(\.ports) {
            // With hostNetwork Kubernetes sets it by itself.
            if port["hostPort"] != nil, pod["hostNetwork"] == nil {
                add(Self.hostPort, object, line: port.line(of: "hostPort"))
            }
            if port["containerPort"]?.number == 22 { add(Self.sshPort, object, line: port.line(of: "containerPort")) }
        }
    }

    mutating func checkVolumes(of workload: Workload) {
        let mounts = workload.containers.flatMap { $0.node["volumeMounts"]?.elements ?? [] }
        let writable = Set(mounts.filter { !($0["readOnly"]?.bool ?? false) }.compactMap { $0["name"]?.text })
        for volume in workload.pod["volumes"]?.elements ?? [] {
            guard let host = volume["hostPath"], let path = host["path"]?.text else { continue }
            let line = host.line(of: "path")
            if HostAccess.isRuntimeSocket(path) {
                add(Self.runtimeSocket, workload.object, line: line)
            } else if HostAccess.isSensitive(path) {
                let isReadOnly = !writable.contains(volume["name"]?.text ?? "")
                let severity: Severity =
                    workload.isNodeAgent ? (isReadOnly ? .info : .medium) : (isReadOnly ? .medium : .high)
                add(Self.hostMount.with(severity), workload.object, line: line)
            } else if !workload.isNodeAgent {
                add(Self.nodeData, workload.object, line: line)
            }
        }
    }
}
