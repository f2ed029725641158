import Egress

/// Where a request comes from, for the audit chain and for limits.
public struct Origin: Hashable, Sendable {
    /// The client's address, behind the proxies that are trusted.
    public var address: String
    /// The value of `User-Agent`.
    public var client: String
    public var requestID: String

    public init(address: String, client: String = "", requestID: String = "") {
        self.address = address
        self.client = client
        self.requestID = requestID
    }
}

extension Origin {
    /// Whose failures and requests are counted together: the address, or the network of an IPv6 address, since whoever
    /// has one of its addresses has all 2^64.
    public var network: String {
        guard let address = IPAddress(address), address.embeddedIPv4 == nil, case .v6(let high, _) = address else {
            return self.address
        }
        return IPAddress.v6(high: high, low: 0).description
    }
}
