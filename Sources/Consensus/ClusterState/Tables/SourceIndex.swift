import SwiftProtobuf

/// Links each task in the state to its *sources*: the dependencies and the baseline whose results it reads.
struct SourceIndex: Sendable {
    /// The tasks under each of their sources.
    private(set) var readers = OrderedSet<WaitIndex.Entry<TaskKey>>()
    /// By reader.
    private(set) var baselines = OrderedMap<TaskKey, TaskKey>()
    /// By reader, so that an eviction does not have to decompress the spec.
    private var sources = OrderedMap<TaskKey, [TaskKey]>()

    mutating func specChanged(_ key: TaskKey, to spec: TaskSpec?) {
        if let old = sources[key] {
            for source in old { readers.remove(WaitIndex.Entry(key: source, task: key)) }
            sources.removeValue(forKey: key)
            baselines.removeValue(forKey: key)
        }
        guard let spec, !spec.dependsOn.isEmpty || !spec.baselineTaskID.isEmpty else { return }
        var new = Set(spec.dependsOn.compactMap { TaskKey(tenant: key.tenant, id: $0) })
        if let baseline = TaskKey(tenant: key.tenant, id: spec.baselineTaskID) {
            baselines.updateValue(baseline, forKey: key)
            new.insert(baseline)
        }
        let ordered = new.sorted()
        for source in ordered { readers.insert(WaitIndex.Entry(key: source, task: key)) }
        sources.updateValue(ordered, forKey: key)
    }
}
