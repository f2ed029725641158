import Egress
import HTTPTypes
import Testing
import TextEncoding

@testable import APICore

@Suite("Who the client is")
struct TrustedProxyTests {
    private static let ranges = ["127.0.0.0/8", "10.0.0.0/8"].compactMap { IPRange($0) }
    private static let proxies = TrustedProxies(ranges: ranges)
    private static let others = TrustedProxies(ranges: ranges, header: .forwarded)

    @Test(
        "it is the nearest address that no trusted proxy has, whatever the client has written before it",
        arguments: [
            ("198.51.100.7", "198.51.100.7"),
            ("203.0.113.9, 198.51.100.7", "198.51.100.7"),
            ("203.0.113.9,198.51.100.7, 10.1.2.3", "198.51.100.7"),
            ("198.51.100.7:4711", "198.51.100.7"),
            ("[2001:db8::7]:4711", "2001:db8::7"),
            ("2001:db8::7", "2001:db8::7"),
            ("::ffff:198.51.100.7", "198.51.100.7"),
            ("10.1.2.4, 10.1.2.3", "10.1.2.4"),
            // Who cannot be told cannot be trusted.
            ("198.51.100.7, unknown, 10.1.2.3", "10.1.2.3"),
            ("somebody", "127.0.0.1"),
            ("", "127.0.0.1"),
        ])
    func forwardedFor(value: String, client: String) {
        #expect(Self.proxies.client(of: [.forwardedFor: value], peer: "127.0.0.1") == client)
        let forwarded = value.split(separator: ",").map { "proto=https;For=\"\($0.trimmed)\"" }.joined(separator: ", ")
        #expect(Self.others.client(of: [.forwarded: forwarded], peer: "::ffff:127.0.0.1") == client)
        #expect(Self.proxies.client(of: [.forwardedFor: value], peer: "192.0.2.1") == "192.0.2.1", "no proxy of ours")
    }

    @Test("several lines of a header are one list, the last line that of the nearest proxy")
    func lines() {
        let fields: HTTPFields = [.forwardedFor: "203.0.113.9", .forwardedFor: "198.51.100.7"]
        #expect(Self.proxies.client(of: fields, peer: "10.1.2.3") == "198.51.100.7")
    }

    @Test("only the header that the proxies write is read: in the other one a client can neither lie nor hide")
    func otherHeader() {
        let fields: HTTPFields = [.forwardedFor: "198.51.100.7", .forwarded: "for=203.0.113.9"]
        #expect(Self.proxies.client(of: fields, peer: "10.1.2.3") == "198.51.100.7")
        #expect(Self.others.client(of: fields, peer: "10.1.2.3") == "203.0.113.9")
    }
}
