extension RedisError {
    static let sentinel = RedisError.connection(
        "the server has no GET command; if it is a Sentinel, use the address of the primary instead")

    /// Nil for an error reply that concerns only its command.
    init?(unusableServer reply: String) {
        switch reply.prefix(while: { $0 != " " }) {
        // After a failover the endpoint leads to the new primary, but this connection still leads to the old one.
        case "READONLY": self = .connection("the server is a read-only replica")
        case "MOVED", "ASK", "CLUSTERDOWN":
            self = .connection("the server is in cluster mode, which is not supported; use a standalone server")
        default: return nil
        }
    }
}
