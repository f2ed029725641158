import Access
package import Egress
package import HTTPTypes
package import NIOCore
import TextEncoding

/// Who may say for whom it sends a request. Nobody else is believed: an address that clients choose would let them out
/// of their limits, and put what they do down to others.
package struct TrustedProxies: Sendable {
    package let ranges: [IPRange]
    package var header = ForwardingHeader.xForwardedFor

    /// The client's address: the nearest one on the way here that no trusted proxy has.
    /// - Parameter peer: who has opened the connection.
    package func client(of fields: HTTPFields, peer text: String) -> String {
        guard let peer = Self.address(text[...]) else { return text }
        guard isTrusted(peer) else { return peer.description }
        let way = Self.elements(fields[values: header.name]).map { element in
            header == .forwarded ? Self.forwardedAddress(element) : Self.address(element)
        }
        return client(on: way, peer: peer).description
    }

    /// - Parameter way: the addresses as they were added, the client's first; nil for what is none.
    private func client(on way: [IPAddress?], peer: IPAddress) -> IPAddress {
        var nearest = peer
        for address in way.reversed() {
            // Who cannot be told cannot be trusted: what stands before is anybody's word.
            guard let address else { return nearest }
            guard isTrusted(address) else { return address }
            nearest = address
        }
        return nearest
    }

    private func isTrusted(_ address: IPAddress) -> Bool { ranges.contains { $0.contains(address) } }

    private static func elements(_ values: [String]) -> [Substring] {
        values.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }
    }

    /// `for=` of one element of `Forwarded` (RFC 7239 §4).
    private static func forwardedAddress(_ element: Substring) -> IPAddress? {
        for pair in element.split(separator: ";") {
            let parts = pair.split(separator: "=", maxSplits: 1)
            if parts.count == 2, parts[0].trimmed.lowercased() == "for" { return address(parts[1]) }
        }
        return nil
    }

    /// With or without quotes, brackets and a port.
    private static func address(_ text: Substring) -> IPAddress? {
        var text = text.trimmed.filter { $0 != "\"" }
        if text.hasPrefix("[") {
            text = String(text.dropFirst().prefix { $0 != "]" })
        } else if text.count(where: { $0 == ":" }) == 1 {
            text = String(text.prefix { $0 != ":" })
        }
        return IPAddress(text).map { $0.embeddedIPv4 ?? $0 }
    }
}

extension APIConfiguration {
    package var proxies: TrustedProxies { TrustedProxies(ranges: trustedProxies, header: forwardingHeader) }
}

extension Origin {
    /// - Parameter peer: who has opened the connection.
    package init(of head: HTTPRequest, peer: SocketAddress?, behind proxies: TrustedProxies, requestID: String = "") {
        self.init(
            address: proxies.client(of: head.headerFields, peer: peer?.ipAddress ?? ""),
            client: head.headerFields[.userAgent] ?? "", requestID: requestID)
    }
}
