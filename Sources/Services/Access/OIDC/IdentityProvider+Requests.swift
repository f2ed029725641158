import Egress
import FoundationEssentials

/// Why the provider's word could not be had: a sentence for the log, which names no secret.
struct ProviderTrouble: Error, CustomStringConvertible {
    let description: String
    /// What whoever wants to log in is told.
    let refusal: AccessRefusal

    init(_ description: String, refusal: AccessRefusal = .unavailable) {
        self.description = description
        self.refusal = refusal
    }
}

extension IdentityProvider {
    private static let answerBytes = 256 << 10
    private static let deadlines = EgressDeadlines(
        connect: .seconds(2), firstByte: .seconds(5), idle: .seconds(5), total: .seconds(10))

    func document<Document: Decodable>(
        _ type: Document.Type, at address: String
    ) async throws(ProviderTrouble) -> Document {
        let url = try url(address)
        let reply = try await answer(to: request(.get, url))
        guard reply.status == 200 else { throw ProviderTrouble("\(url) returned status \(reply.status)") }
        guard let document = try? JSONDecoder().decode(type, from: Data(reply.body)) else {
            throw ProviderTrouble("\(url) returned an unexpected response")
        }
        return document
    }

    /// - Throws: also for an address without TLS, unless the provider itself was configured so.
    func url(_ address: String) throws(ProviderTrouble) -> EgressURL {
        let url: EgressURL
        do throws(PolicyDenial) {
            url = try EgressURL(address)
        } catch {
            throw ProviderTrouble("the identity provider lists an invalid URL: \(error)")
        }
        guard url.endpoint.scheme == .https || settings.endpoint.scheme == .http else {
            throw ProviderTrouble("the identity provider lists a URL without TLS: \(url)")
        }
        return url
    }

    /// The operator has chosen the provider's own host. Others that it names are judged as those that users name.
    func request(_ method: HTTPMethod, _ url: EgressURL) -> EgressRequest {
        EgressRequest(
            method, url, for: url.endpoint == settings.endpoint ? .operatorConfigured(url.endpoint) : .userTarget,
            headers: [HTTPHeader("Accept", "application/json")], deadlines: Self.deadlines,
            maximumResponseBytes: Self.answerBytes)
    }

    func answer(to request: EgressRequest) async throws(ProviderTrouble) -> EgressReply {
        do throws(EgressError) {
            return try await client.collect(request)
        } catch {
            throw ProviderTrouble("\(request.url): \(error)")
        }
    }
}
