import ClusterState

/// The name of a worker queue.
package enum QueueName {
    package static let pattern: String = "[a-z0-9][a-z0-9._-]{0,63}"
    package static let expectation: String =
        "1 to 64 characters of a-z, 0-9, dots, hyphens and underscores, starting with a letter or digit"
    /// In one claim or key.
    package static let limit: Int = Limits.version1.queues

    package static func isValid(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.utf8.enumerated().allSatisfy { place, byte in
                (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte) || place > 0 && "._-".utf8.contains(byte)
            }
    }
}
