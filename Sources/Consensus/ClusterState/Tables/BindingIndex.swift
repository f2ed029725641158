import SwiftProtobuf

/// Counts the bindings of all tasks.
struct BindingIndex: Sendable {
    struct QueueVersion: Comparable, Sendable {
        let queue: BytesKey
        let version: [UInt8]

        static func < (left: QueueVersion, right: QueueVersion) -> Bool {
            left.queue == right.queue ? Bytes.precedes(left.version, right.version) : left.queue < right.queue
        }
    }

    /// The steps that will still need a worker.
    private(set) var openSteps = OrderedMap<QueueVersion, Int>()
    /// By the key in `Tables.instructions`, which has a row only once the agent has changed.
    private(set) var instructionUses = OrderedMap<BytesKey, Int>()

    mutating func taskChanged(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        guard old?.status.isTerminal != new?.status.isTerminal || old?.bindings != new?.bindings else { return }
        if let new { count(new, at: key, by: 1) }
        if let old { count(old, at: key, by: -1) }
    }

    private mutating func count(_ record: TaskRecord, at key: TaskKey, by sign: Int) {
        for binding in record.bindings {
            if let used = binding.instructionsKey(tenant: key.tenant) { instructionUses.add(sign, to: used) }
            guard !binding.queue.isEmpty, !binding.isSettled, !record.status.isTerminal else { continue }
            let queue = BytesKey([key.tenant.utf8, binding.queue.utf8])
            openSteps.add(sign, to: QueueVersion(queue: queue, version: Array(binding.version.utf8)))
        }
    }
}

extension OrderedMap where Value == Int {
    /// A count of 0 has no entry.
    mutating func add(_ difference: Int, to key: Key) {
        let count = (self[key] ?? 0) + difference
        if count == 0 { removeValue(forKey: key) } else { updateValue(count, forKey: key) }
    }
}

extension StepBinding {
    func instructionsKey(tenant: String) -> BytesKey? {
        hasInstructionsRevision ? BytesKey(instructionsOf: agent, tenant: tenant, revision: instructionsRevision) : nil
    }
}

extension BytesKey {
    init(instructionsOf agent: String, tenant: String, revision: UInt64) {
        var prefix: [UInt8] = []
        prefix.appendBigEndian(revision)
        self.init([tenant.utf8, agent.utf8], prefix: prefix)
    }
}
