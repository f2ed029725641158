import ClusterState
import TextEncoding

/// What a leader signs: so far the chain had come, and so.
struct AuditCheckpoint: Codable, Equatable {
    var number: UInt64
    /// 64 hexadecimal digits.
    var hash: String
    var clusterID: String
    /// Seconds since 1970.
    var time: UInt64

    private enum CodingKeys: String, CodingKey {
        case number, hash, time
        case clusterID = "cluster_id"
    }

    /// Nil for a hash that is none.
    var place: AuditPlace? {
        Hexadecimal.bytes(hash).flatMap { StateHash(bytes: $0) }.map { AuditPlace(number: number, hash: $0) }
    }
}
