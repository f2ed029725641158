import AnalysisKit

extension KubernetesLint {
    private static let noMemoryLimit = DeploymentRule(
        "kubernetes.no-memory-limit", .reliability, .medium, "No memory limit",
        "If the container exhausts memory, the node evicts other pods.",
        fix: "Set resources.limits.memory to what the program needs at most."
    )
    private static let noRequests = DeploymentRule(
        "kubernetes.no-requests", .reliability, .medium, "No resource requests",
        "The scheduler may put it on a full node, and it is evicted first when memory is short.",
        fix: "Set resources.requests for cpu and memory to what the program usually needs.")
    private static let aboveLimit = DeploymentRule(
        "kubernetes.request-above-limit", .reliability, .high, "Resource request above the limit",
        "Kubernetes refuses the object.", fix: "Set the limit to at least the request.")
    private static let amount = DeploymentRule(
        "kubernetes.amount", .reliability, .high, "Invalid or misleading resource quantity",
        "Kubernetes refuses units such as MB, and reads 512m of memory as half a byte.",
        fix: "Write memory as in 512Mi and processors as in 500m.")

    mutating func checkResources(of workload: Workload) {
        let hasPresets = !view.objects("LimitRange", beside: workload.object).isEmpty
        for container in workload.containers {
            checkAmounts(container, of: workload)
            guard !hasPresets, !container.isInitial || container.isSidecar else { continue }
            if container.limit("memory") == nil { add(Self.noMemoryLimit, workload.object, line: container.line) }
            // A limit alone is taken for the request, too.
            let isReserved = ["cpu", "memory"].allSatisfy { container.request($0) != nil || container.limit($0) != nil }
            if !isReserved { add(Self.noRequests, workload.object, line: container.line) }
        }
    }

    private mutating func checkAmounts(_ container: WorkloadContainer, of workload: Workload) {
        // No program runs in less.
        let leastMemory = 1_048_576.0
        for resource in ["cpu", "memory"] {
            var values: [Double] = []
            for node in [container.request(resource), container.limit(resource)].compactMap(\.self) {
                guard let text = node.text, !text.contains("$") else { continue }
                let value = KubernetesQuantity.value(text)
                if let value, resource == "cpu" || value >= leastMemory || value == 0 {
                    values.append(value)
                } else {
                    add(Self.amount, workload.object, line: node.line)
                }
            }
            if values.count == 2, values[0] > values[1], let limit = container.limit(resource) {
                add(Self.aboveLimit, workload.object, line: limit.line)
            }
        }
    }
}
