struct CollectorDown: Fault {
    enum Manner: String, CaseIterable { case refuses, hangs }

    static let name = "collector_down"
    static let summary = "the trace collector is down until the nodes drop spans; manner: refuses or hangs"
    static let takesTargets = false
    let needs: Set<Facility> = [.collector]
    let manner: Manner

    init(_ fields: Fields) throws { manner = try fields.choice("manner") }

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        try await waitForMoreSpans("exported", in: cluster)
        injection.rollback.add {
            try await cluster.script("collector", manner == .hangs ? "CONT" : "start")
            try await waitForMoreSpans("exported", in: cluster)
        }
        try await cluster.script("collector", manner == .hangs ? "STOP" : "KILL")
        try await waitForMoreSpans("dropped", in: cluster)
    }

    private func waitForMoreSpans(_ fate: String, in cluster: Cluster) async throws {
        let (node, counter) = (cluster.endpoint(of: try await cluster.leader()), "amas_trace_spans_\(fate)_total")
        let before = try await node.metric(counter)
        try await wait(for: "spans to be \(fate)") { try await node.metric(counter) > before }
    }
}
