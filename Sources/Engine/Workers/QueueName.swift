import ClusterState

/// The name of a worker queue.
enum QueueName {
    static let pattern: String = "[a-z0-9][a-z0-9._-]{0,63}"
    static let expectation: String =
        "1 to 64 characters of a-z, 0-9, dots, hyphens and underscores, starting with a letter or digit"
    /// In one claim or key.
    static let limit: Int = Limits.version1.queues

    static func isValid(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.utf8.enumerated().allSatisfy { place, byte in
                (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte) || place > 0 && "._-".utf8.contains(byte)
            }
    }
}

extension BodyFields {
    mutating func queues(allowingAll: Bool = false) -> [String]? {
        guard let names = texts("queues", 1...64, atMost: QueueName.limit) else { return nil }
        if names.isEmpty { refuse("queues", "must name at least one queue") }
        if !names.allSatisfy({ QueueName.isValid($0) || allowingAll && $0 == "*" }) {
            refuse("queues", "each must be \(QueueName.expectation)")
        }
        return Set(names).sorted()
    }
}

extension ClusterState {
    func requireWorkers(for subject: String) throws(Problem) {
        guard machineVersion < Self.workersSince else { return }
        throw Problem(
            .wrongState,
            "\(subject) needs state machine version \(Self.workersSince), which starts once all nodes have been upgraded"
        )
    }
}
