import Egress
import FoundationEssentials
import JSON
import Testing

@testable import Providers

@Suite("Cloud platforms, imported prices and key probes")
struct PlatformTests {
    @Test("the Bedrock runtime gets the beta header in the body, and unknown fields unchanged")
    func betas() throws {
        let url = try EgressURL("https://bedrock.test/model/m/invoke")
        var request = EgressRequest(
            .post, url, for: .operatorConfigured(url.endpoint), headers: [HTTPHeader("Anthropic-Beta", "a, b")])
        let body: JSONValue = ["model": "m", "stream": true, "novel": 1, "anthropic_beta": ["unchecked"]]
        request.body = body.written()
        ProviderAccess(envelope: .bedrock).finalize(&request, key: nil)
        let expected: JSONValue = [
            "novel": 1, "anthropic_version": "bedrock-2023-05-31", "anthropic_beta": ["a", "b"],
        ]
        #expect(JSONValue.read(request.body) == expected)
        #expect(request.headers.isEmpty)
    }

    @Test("a later API version goes into the body under its own name")
    func version() throws {
        let url = try EgressURL("https://vertex.test/m:rawPredict")
        var request = EgressRequest(
            .post, url, for: .operatorConfigured(url.endpoint), headers: [HTTPHeader("anthropic-version", "2026-10-21")]
        )
        request.body = Array(#"{"model":"m"}"#.utf8)
        ProviderAccess(envelope: .vertexAnthropic).finalize(&request, key: nil)
        #expect(JSONValue.read(request.body) == ["anthropic_version": "2026-10-21"])
    }

    @Test("a Bedrock frame is read wherever it is split, and any damaged byte is detected")
    func frames() throws {
        let encoded =
            "AAAAgAAAAEs1yvfjDTptZXNzYWdlLXR5cGUHAAVldmVudAs6ZXZlbnQtdHlwZQcABWNodW5rDTpjb250ZW50LXR5"
            + "cGUHABBhcHBsaWNhdGlvbi9qc29ueyJieXRlcyI6ICJleUowZVhCbElqb2dJbkJwYm1jaWZRPT0ifali3Os="
        let frame = Array(try #require(Data(base64Encoded: encoded)))
        let fresh = try #require(BedrockStream(ProviderAccess(envelope: .bedrock), limits: ProviderLimits()))
        let event = Array("event: ping\ndata: {\"type\":\"ping\"}\n\n".utf8)
        for position in frame.indices {
            var stream = fresh
            #expect(try stream.events(from: frame + frame[..<position]) == event)
            #expect(try stream.events(from: Array(frame[position...])) == event)
            var damaged = frame
            damaged[position] ^= 1
            #expect(throws: ProviderFailure.self) { try stream.events(from: damaged) }
        }
    }

    @Test("an imported price replaces the catalogue's, and a configured one replaces both")
    func precedence() throws {
        var known = ProviderSettings(id: "p", tier: 1, dialect: "openai", baseURL: "https://api.test", model: "m")
        price(1, 1)(&known)
        var list = PriceList()
        list.entries["p/m"] = [
            .inputUSDPerMillionTokens: 2, .outputUSDPerMillionTokens: 2, .cacheWriteUSDPerMillionTokens: 3,
            .longCacheWriteUSDPerMillionTokens: 5,
        ]
        var own = ProviderSettings(id: "p")
        own.longCacheWriteUSDPerMillionTokens = 7
        let provider = try ProviderSettings.validated([own.filled(from: [known], prices: list)]) { _ in nil }[0]
        let usage = TokenUsage(input: 111, output: 0, cacheWrite: 11, longCacheWrite: 1)
        #expect(provider.price.cost(of: usage) == MicroUSD(237))
    }

    @Test("callers share a running probe, and each waits only until its own deadline")
    func sharedProbe() async {
        let probes = KeyProbes()
        let subject = KeyProbes.Subject(deployment: DeploymentID(provider: ProviderID("p"), model: "m"), key: 1)
        let (release, releaser) = AsyncStream<Void>.makeStream()
        defer { releaser.finish() }
        let first = await probes.verdict(on: subject, until: .now) {
            for await _ in release {}
            return .refused
        }
        let second = await probes.verdict(on: subject, until: .now + .milliseconds(50)) { .accepted }
        #expect(first == .unknown && second == .unknown)
    }
}
