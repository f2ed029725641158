import AnalysisKit

extension KubernetesLint {
    private static let noReadiness = DeploymentRule(
        "kubernetes.no-readiness-probe", .reliability, .medium, "No readiness probe",
        "Each new pod gets its share of the requests at once, and fails them until it has started.",
        fix: "Add a readinessProbe that checks whether the program can serve.")
    private static let noLiveness = DeploymentRule(
        "kubernetes.no-liveness-probe", .reliability, .low, "No liveness probe",
        "Kubernetes sees that a process has ended, not that it hangs.",
        fix: "Add a livenessProbe that checks only that the program responds, with a generous failure threshold.")
    private static let sameProbes = DeploymentRule(
        "kubernetes.same-probes", .reliability, .low, "Liveness probe as strict as the readiness probe",
        "Both probes run the same check with the same tolerance: a short overload restarts every pod at once.",
        fix: "Give the livenessProbe several times the tolerance, and do not let it depend on other services.")
    private static let unknownPort = DeploymentRule(
        "kubernetes.unknown-probe-port", .reliability, .high, "A probe of a port that does not exist",
        "The probe always fails, and the pod is never ready.", fix: "Name a port that the container declares.")

    private static let handlers = ["httpGet", "tcpSocket", "exec", "grpc"]

    mutating func checkProbes(of workload: Workload) {
        guard workload.isLasting else { return }
        let isServed = !view.services(of: workload).isEmpty && workload.main.count == 1
        // Readiness belongs to the pod: sidecars need no probe of their own.
        var isReadinessSettled = workload.main.contains { $0.node["readinessProbe"] != nil }
        for container in workload.main {
            let (readiness, liveness) = (container.node["readinessProbe"], container.node["livenessProbe"])
            for probe in [readiness, liveness, container.node["startupProbe"]].compactMap(\.self) {
                checkPort(of: probe, in: container, of: workload)
            }
            // Whoever serves nobody need not say when it is ready; what runs on every node mostly serves that node.
            guard isServed || (!container.ports.isEmpty && workload.kind != "DaemonSet") else { continue }
            if !isReadinessSettled { add(Self.noReadiness, workload.object, line: container.line) }
            isReadinessSettled = true
            if liveness == nil { add(Self.noLiveness, workload.object, line: container.line) }
            guard let readiness, let liveness, Self.patience(liveness) <= Self.patience(readiness) else { continue }
            if Self.asksSame(readiness, liveness) {
                add(Self.sameProbes, workload.object, line: container.node.line(of: "livenessProbe"))
            }
        }
    }

    /// Headers aside: the same page is the same question.
    private static func asksSame(_ readiness: DocumentNode, _ liveness: DocumentNode) -> Bool {
        handlers.contains { name in
            guard var left = readiness[name], var right = liveness[name] else { return false }
            left.set("httpHeaders", to: nil)
            right.set("httpHeaders", to: nil)
            return left.says(sameAs: right)
        }
    }

    /// How long a program may fail, in seconds, with the defaults of Kubernetes.
    private static func patience(_ probe: DocumentNode) -> Double {
        (probe["periodSeconds"]?.number ?? 10) * (probe["failureThreshold"]?.number ?? 3)
    }

    private mutating func checkPort(of probe: DocumentNode, in container: WorkloadContainer, of workload: Workload) {
        for name in ["httpGet", "tcpSocket"] {
            guard let port = probe[name]?["port"], let portName = port.string, Int(portName) == nil,
                !portName.contains("$")
            else { continue }
            let isKnown = container.ports.contains { $0["name"]?.text == portName }
            if !isKnown { add(Self.unknownPort, workload.object, line: port.line) }
        }
    }
}
