import Foundation

/// What a disk can do to a segment of the log, which is zeroed before it is used.
enum LogDamage: String, CaseIterable {
    /// The last sector that was written never arrived.
    case tornTail = "torn_tail"
    /// One bit of the first frame, which was synced long ago.
    case flippedBit = "flipped_bit"

    private static let sectorBytes = 512
    private static let headerBytes = 4_096

    /// What to write where; nil if the segment holds no frame.
    func change(to segment: Data) -> (offset: Int, bytes: Data)? {
        let blank = Data(count: Self.sectorBytes)
        let last = stride(from: segment.count - blank.count, through: Self.headerBytes, by: -blank.count)
            .first { segment[$0..<$0 + blank.count] != blank }
        guard let last else { return nil }
        return switch self {
        case .tornTail: (last, blank)
        case .flippedBit: (Self.headerBytes, Data([segment[Self.headerBytes] ^ 1]))
        }
    }
}
