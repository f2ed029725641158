import Egress
import FoundationEssentials
import JSON
import Testing

@testable import Providers

@Suite("What a failure means")
struct ClassificationTests {
    private let now = Date(timeIntervalSince1970: 784_111_777)  // Sun, 06 Nov 1994 08:49:37 GMT

    private func failure(_ status: Int, _ body: String = "", headers: [HTTPHeader] = []) throws -> ProviderFailure {
        ProviderFailure(
            try reply(status, headers, body), keys: [ProviderKey(Secret("sk-123"), of: ProviderID("p"), at: "")],
            limits: ProviderLimits(), now: now)
    }

    @Test("where the body says nothing, the status tells")
    func statuses() throws {
        for status in [408, 409, 424, 425, 499, 500, 502, 503, 504, 520, 599] {
            #expect(try failure(status, "x") == .retryable(.serverError(status: status), "x"))
        }
        for status in [400, 405, 415, 422, 434, 435] {
            #expect(try failure(status, "x") == .refused(.invalid, "status \(status): x"))
        }
        for status in [404, 410] { #expect(try failure(status, "x") == .unknownModel("status \(status): x")) }
        for status in [498, 529] { #expect(try failure(status, "x") == .limited(.capacity, retryAfter: nil, "x")) }
        #expect(try failure(401, "x") == .credential(.rejected, "x"))
        #expect(try failure(402, "x") == .credential(.exhausted, "x"))
        #expect(try failure(403, #"{"detail":"x"}"#) == .credential(.forbidden, "x"))
        #expect(try failure(413, "x") == .refused(.requestSize, "x"))
        #expect(try failure(429, "x") == .limited(.rate, retryAfter: nil, "x"))
        #expect(try failure(302, "x") == .retryable(.malformedResponse, "status 302"))
    }

    @Test("what a vendor quotes of a request never speaks for the key that all use")
    func quoted() throws {
        let words = ["credit balance", "api key not valid", "capacity", "concurrent", "rate limit exceeded"]
        for text in words {
            for message in [
                "Invalid schema: In context=('properties', '\(text)')", "'\(text)' is not of type 'object'",
            ] {
                #expect(
                    try failure(400, #"{"error":{"message":"\#(message)"}}"#)
                        == .refused(.invalid, "status 400: \(message)"))
            }
        }
        for (text, problem) in [
            ("Your credit balance is too low", CredentialProblem.exhausted),
            ("API key not valid. Pass one.", .rejected),
        ] {
            #expect(try failure(400, #"{"error":{"message":"\#(text)"}}"#) == .credential(problem, text))
        }
    }

    @Test(
        "one odd request disables no key and no model: a gateway's page, a limit too high for the balance, an unknown feature"
    )
    func oddRequests() throws {
        let page = "<html><title>Attention Required! | Cloudflare</title></html>"
        #expect(try failure(403, page) == .refused(.invalid, "status 403: \(page)"))
        for (status, text) in [
            (402, "This request requires more credits, or fewer max_tokens."),
            (404, "No endpoints found that support tool use."),
        ] {
            #expect(try failure(status, #"{"error":{"message":"\#(text)"}}"#) == .refused(.invalid, text))
        }
        let quoting = try #require(
            JSONValue.read(Array(#"{"error":{"message":"Invalid API key, said the user"}}"#.utf8)))
        let inBand = ProviderFailure(inBand: quoting, keys: [], limits: ProviderLimits())
        #expect(inBand == .retryable(.serverError(status: 500), "Invalid API key, said the user"))
    }

    @Test(
        "every vendor's error shape gives its message",
        arguments: [
            #"{"error":{"message":"the words","type":"t"}}"#, #"{"error":"the words"}"#,
            #"{"object":"error","message":"the words"}"#,
            #"{"detail":"the words"}"#, #"{"code":"c","error":"the words"}"#,
            #"{"type":"x","title":"other","status":400,"detail":"the words"}"#,
            #"{"type":"error","error":{"type":"overloaded_error","message":"the words"}}"#, "the words",
        ])
    func shapes(body: String) throws {
        #expect(try failure(500, body) == .retryable(.serverError(status: 500), "the words"))
    }

    @Test("a vendor's words are cut, on one line, and never hold the key")
    func presentable() throws {
        #expect(
            try failure(401, #"{"error":{"message":"bad key sk-123\r\nX"}}"#)
                == .credential(.rejected, "bad key (secret)  X"))
        let long = try failure(500, String(repeating: "a", count: 10_000))
        #expect(long.detail.count < 330)
    }

    private static let waits: [([String: String], Double)] = [
        (["Retry-After": "7"], 7), (["retry-after": "1.5"], 1.5), (["Retry-After": "0"], 0), (["Retry-After": "-3"], 0),
        (["retry-after-ms": "250", "Retry-After": "9"], 0.25), (["x-ms-retry-after-ms": "40"], 0.04),
        (["Retry-After": "Sun, 06 Nov 1994 08:50:37 GMT"], 60),
        (["Retry-After": "Sun, 06 Nov 1994 08:50:37 GMT", "Date": "Sun, 06 Nov 1994 08:50:27 GMT"], 10),
        (["Retry-After": "Sunday, 06-Nov-94 08:50:37 GMT"], 60), (["Retry-After": "Sun Nov  6 08:50:37 1994"], 60),
        (["Retry-After": "Tuesday, 22-Dec-26 12:00:09 GMT", "Date": "Tue, 22 Dec 2026 12:00:00 GMT"], 9),
        (["Retry-After": "Sun, 06 Nov 1994 08:00:00 GMT"], 0), (["Retry-After": "999999999"], 86_400),
        (["Retry-After": "1e300"], 86_400), (["Retry-After": "2m59.56s"], 179.56),
        (["Retry-After": "1h0m0.5s"], 3_600.5),
        (["Retry-After": "350ms"], 0.35),
        (["x-ratelimit-reset-tokens": "7.66s", "x-ratelimit-remaining-tokens": "0"], 7.66),
        (["x-ratelimit-reset": "30", "x-ratelimit-remaining": "0"], 30),
        (resets(at: "1797940830000"), 30), (resets(at: "1797940830"), 30), (resets(at: "1797940700000"), 0),
    ]

    /// At 1797940800 seconds since 1970.
    private static func resets(at moment: String) -> [String: String] {
        ["X-RateLimit-Reset": moment, "X-RateLimit-Remaining": "0", "Date": "Tue, 22 Dec 2026 12:00:00 GMT"]
    }

    @Test("the wait that a provider asks for is read in all its forms", arguments: waits)
    func retryAfter(headers: [String: String], seconds: Double) throws {
        let fields = headers.map { HTTPHeader($0.key, $0.value) }
        #expect(
            try failure(429, "x", headers: fields)
                == .limited(.rate, retryAfter: .milliseconds(Int64(seconds * 1_000)), "x"))
    }

    @Test(
        "a wait that cannot be read is no wait",
        arguments: ["", "soon", "nan", "Sun, 99 Foo 1994 08:50:37 GMT", "1994-11-06", "a b c d e f g h"])
    func unreadable(text: String) throws {
        #expect(
            try failure(429, "x", headers: [HTTPHeader("Retry-After", text)]) == .limited(.rate, retryAfter: nil, "x"))
    }

    @Test("transport errors are told apart, and only what the provider did counts against it")
    func transport() throws {
        let denial = PolicyDenial.endpointNotConfigured(try EgressURL("http://a.test/").endpoint)
        let table: [(EgressError, String, Bool)] = [
            (.policyDenied(denial), "denied", false), (.invalidRequest("x"), "invalid_request", false),
            (.resolution(.notFound), "resolution", true), (.connect("x"), "connect", true), (.tls("x"), "tls", true),
            (.timeout(.connect), "timeout_connect", true), (.timeout(.firstByte), "timeout_first_byte", true),
            (.timeout(.idle), "timeout_idle", true), (.tooLarge(.responseBody(limitBytes: 1)), "too_large", false),
            (.tooLarge(.requestBody(limitBytes: 1)), "request_too_large", false), (.cancelled, "cancelled", false),
            (.shutDown, "cancelled", false), (.overloaded, "overloaded", false),
            (.connectionLost("x"), "connection_lost", true),
            (.protocolViolation("x"), "malformed_response", true),
        ]
        for (error, kind, isFault) in table {
            let failure = ProviderFailure(error)
            #expect(failure.kind == kind && failure.isFaultOfProvider == isFault, "\(error)")
            #expect(!failure.detail.isEmpty)
        }
        for status in [401, 402, 403, 404, 429] { #expect(try !failure(status).isFaultOfProvider) }
        #expect(try failure(500).isFaultOfProvider)
    }
}
