import AWS
import Egress
import JSON
import Telemetry
import TextEncoding

/// A cloud service that hosts the models of several vendors.
public enum CloudPlatform: String, Sendable, CaseIterable {
    case azure, bedrock, vertex
    case bedrockMantle = "bedrock_mantle"
}

/// How the calls to a provider differ from those to the vendor of its dialect: in path, body and credential.
struct ProviderAccess: Sendable, Hashable {
    enum Credential: Sendable, Hashable {
        /// The header that the dialect's vendor uses.
        case dialectHeader
        case azureHeader
        case bearer
        case awsSignature(service: String, region: String)

        var isAWS: Bool { if case .awsSignature = self { true } else { false } }
    }

    /// The form of the path and the body.
    enum Envelope: Sendable, Hashable {
        case plain
        case azureDeployment(apiVersion: String)
        case bedrock, vertexAnthropic, vertexGoogle
    }

    var platform: CloudPlatform?
    var credential = Credential.dialectHeader
    var envelope = Envelope.plain
    /// The operator's further headers.
    var headers: [HTTPHeader] = []
    /// The secret values among them, which are masked in errors like keys.
    var secretHeaders: [ProviderKey] = []

    /// Returns what follows the base URL in place of the dialect's own path.
    func path(_ own: String, model: String, isStream: Bool = false) -> String {
        // The vendors' SDKs leave these two characters unescaped.
        let segment = model.map { ":@".contains($0) ? String($0) : PercentEncoding.encode(String($0)) }.joined()
        switch envelope {
        case .plain: return own
        case .azureDeployment(let version):
            let deployment = own.hasPrefix(OpenAIResponses.path) ? "" : "/deployments/\(segment)"
            return "\(deployment)\(own)?api-version=\(version)"
        case .bedrock: return "/model/\(segment)/\(isStream ? "invoke-with-response-stream" : "invoke")"
        case .vertexAnthropic:
            return "/publishers/anthropic/models/\(segment):\(isStream ? "streamRawPredict" : "rawPredict")"
        case .vertexGoogle: return "/publishers/google\(own)"
        }
    }

    /// Returns the key if the dialect's own header carries it. Otherwise `finalize` adds it.
    func dialectKey(_ key: ProviderKey?) -> ProviderKey? { credential == .dialectHeader ? key : nil }

    /// The name of the header that carries the key.
    func headerName(for key: ProviderKey, in dialect: Dialect?) -> String? {
        switch credential {
        case .dialectHeader: dialect?.wire.headers(key).first?.name
        case .azureHeader: "api-key"
        case .bearer, .awsSignature: "Authorization"
        }
    }

    /// Adapts the body and adds the credential. This is the last change to a request, because it may sign it.
    func finalize(_ request: inout EgressRequest, key: ProviderKey?) {
        for header in headers { Self.add(header, to: &request.headers) }
        request.body = wrapped(request.body, headers: &request.headers)
        guard let key else { return }
        switch credential {
        case .dialectHeader: break
        case .azureHeader: request.headers.append(HTTPHeader("api-key", secret: key.secret))
        case .bearer: request.headers.append(HTTPHeader("Authorization", prefix: "Bearer ", secret: key.secret))
        case .awsSignature(let service, let region):
            key.aws?.sign(&request, service: service, region: region, at: .system())
        }
    }

    /// The operator's header replaces the client's, except that their beta flags are combined.
    private static func add(_ header: HTTPHeader, to headers: inout [HTTPHeader]) {
        let name = header.name.lowercased()
        let clientFlags = name == BetaFlags.header ? headers[name] : nil
        headers.removeAll { $0.name.lowercased() == name }
        guard let clientFlags else { return headers.append(header) }
        headers.append(HTTPHeader(name, BetaFlags.parse("\(clientFlags),\(header.value)").joined(separator: ",")))
    }

    private func wrapped(_ source: [UInt8], headers: inout [HTTPHeader]) -> [UInt8] {
        guard envelope == .bedrock || envelope == .vertexAnthropic,
            var body = try? JSONReader.read(source, limits: .lenient)
        else { return source }
        // Betas in a client's body would bypass the rules for the header.
        body.removeMembers { $0.name == "model" || $0.name == "anthropic_beta" }
        // The platforms have their own names only for Anthropic's first API version.
        var version = envelope == .bedrock ? "bedrock-2023-05-31" : "vertex-2023-10-16"
        if let requested = headers["anthropic-version"], requested != "2023-06-01" { version = requested }
        body.set("anthropic_version", to: .string(version))
        if envelope == .bedrock {
            body.set("stream", to: nil)
            func isBeta(_ header: HTTPHeader) -> Bool { header.name.lowercased() == "anthropic-beta" }
            let betas = headers.filter(isBeta).flatMap { $0.value.split(separator: ",") }
            headers.removeAll(where: isBeta)
            if !betas.isEmpty {
                body.set("anthropic_beta", to: .array(betas.map { .string($0.trimmed) }))
            }
        }
        return body.written(from: source)
    }
}
