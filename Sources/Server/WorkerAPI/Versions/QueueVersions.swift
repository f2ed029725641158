import ClusterState
import JSON

/// The versions of a queue that have steps or workers, or are deployed.
struct QueueVersions {
    struct Entry {
        /// Empty for the workers and the steps without one.
        let version: String
        let steps: VersionCounts
        let workers: Int
        /// Its share of the new steps; nil without a deployment.
        let percent: UInt32?

        /// Without a deployment, any worker can pin another step to its version at any moment.
        var canStop: Bool { percent == 0 && steps == VersionCounts() }
    }

    let queue: String
    /// Sorted by version.
    let entries: [Entry]
    private let deployment: QueueDeployment

    init(_ queue: String, tenant: String, in state: ClusterState, workers: [LiveWorker]) {
        let deployment = state.queue(tenant: tenant, name: queue).deployment
        let steps = state.versionCounts(tenant: tenant, queue: queue)
        let serving = Dictionary(grouping: workers.filter { $0.queues.contains(queue) }, by: \.version)
        var shares: [String: UInt32] = [:]
        if !deployment.current.isEmpty { shares[deployment.current] = 100 - deployment.canaryPercent }
        if !deployment.canary.isEmpty { shares[deployment.canary] = deployment.canaryPercent }
        self.queue = queue
        self.deployment = deployment
        entries = Set(steps.keys).union(serving.keys).union(shares.keys).sorted().map { version in
            Entry(
                version: version, steps: steps[version] ?? VersionCounts(), workers: serving[version]?.count ?? 0,
                percent: shares.isEmpty ? nil : shares[version, default: 0])
        }
    }

    func write(to json: inout JSONWriter) {
        json.field("queue", queue)
        json.field("current", version: deployment.current)
        json.field("previous", version: deployment.previous)
        json.canary(of: deployment)
        json.name("versions")
        json.array(of: entries) { json, entry in
            json.object { json in
                json.field("version", version: entry.version)
                json.field("percent", entry.percent)
                json.field("workers", entry.workers)
                json.field("running", entry.steps.running)
                json.field("queued", entry.steps.queued)
                json.field("waiting", entry.steps.waiting)
                json.field("can_stop", entry.canStop)
            }
        }
    }
}

extension JSONWriter {
    /// An empty version is null.
    mutating func field(_ name: StaticString, version: String) { field(name, version.isEmpty ? nil : version) }

    mutating func canary(of deployment: QueueDeployment) {
        name("canary")
        guard !deployment.canary.isEmpty else { return null() }
        object { json in
            json.field("version", deployment.canary)
            json.field("percent", deployment.canaryPercent)
        }
    }
}
