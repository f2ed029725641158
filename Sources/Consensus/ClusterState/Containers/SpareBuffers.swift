import Synchronization

/// Byte buffers that keep their capacity between uses, for output whose size is unknown beforehand.
enum SpareBuffers {
    private static let largestKeptBytes = 256 << 10
    private static let keptCount = 8
    private static let buffers = Mutex<[[UInt8]]>([])

    /// The buffer is empty.
    static func take() -> [UInt8] { buffers.withLock { $0.popLast() } ?? [] }

    /// Leaves the caller with an empty array.
    static func giveBack(_ buffer: inout [UInt8]) {
        defer { buffer = [] }
        guard buffer.capacity <= largestKeptBytes else { return }
        buffer.removeAll(keepingCapacity: true)
        let spare = buffer
        buffers.withLock { buffers in
            if buffers.count < keptCount { buffers.append(spare) }
        }
    }
}
