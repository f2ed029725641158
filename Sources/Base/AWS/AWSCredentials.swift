import Digests
public import Egress
import JSON
public import Telemetry
import TextEncoding

/// Signs requests with AWS Signature Version 4.
///
/// libcurl 7.88 has a signer, but it does not encode the path a second time, as every service except S3 requires.
public struct AWSCredentials: Sendable, Hashable {
    private static let algorithm = "AWS4-HMAC-SHA256"

    private let accessKeyID: String
    private let secretAccessKey: Secret
    private let sessionToken: Secret?

    public init(accessKeyID: String, secretAccessKey: Secret, sessionToken: Secret? = nil) {
        self.accessKeyID = accessKeyID
        self.secretAccessKey = secretAccessKey
        self.sessionToken = sessionToken
    }

    /// Reads the JSON that `aws configure export-credentials` prints.
    public init?(json text: Secret) {
        guard let json = JSONValue.read(Array(text.reveal().utf8)), let id = json["AccessKeyId"]?.stringValue,
            let key = json["SecretAccessKey"]?.stringValue, !id.isEmpty, !key.isEmpty
        else { return nil }
        let token = json["SessionToken"]?.stringValue ?? ""
        guard [id, key, token].joined().utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else { return nil }
        self.init(accessKeyID: id, secretAccessKey: Secret(key), sessionToken: token.isEmpty ? nil : Secret(token))
    }

    /// AWS quotes the session token when it rejects a signature.
    public func masked(in text: String) -> String {
        secretAccessKey.masked(in: sessionToken?.masked(in: text) ?? text)
    }

    /// Adds the signature's headers. The URL must have no query, and neither it nor the body may change afterwards.
    public func sign(_ request: inout EgressRequest, service: String, region: String, at time: WallTime) {
        let timestamp = String(time.rfc3339.prefix { $0 != "." }).filter { $0 != "-" && $0 != ":" } + "Z"
        let digest = Hexadecimal.text(Digest.sha256(request.body))
        var added = [HTTPHeader("x-amz-content-sha256", digest), HTTPHeader("x-amz-date", timestamp)]
        if let sessionToken { added.append(HTTPHeader("x-amz-security-token", secret: sessionToken)) }
        let endpoint = request.url.endpoint
        let host = endpoint.description.dropFirst("\(endpoint.scheme.rawValue)://".count)
        var headers = [HTTPHeader("host", String(host))] + added
        for header in request.headers {
            let name = header.name.lowercased()
            guard name == "content-md5" || name.hasPrefix("x-amz") else { continue }
            headers.append(HTTPHeader(name, header.value.split(separator: " ").joined(separator: " ")))
        }
        headers.sort { $0.name < $1.name }
        let names = headers.map(\.name).joined(separator: ";")
        let canonicalRequest = """
            \(request.method.rawValue)
            \(Self.canonicalPath(request.url.pathAndQuery, service: service))

            \(headers.map { "\($0.name):\($0.value)" }.joined(separator: "\n"))

            \(names)
            \(digest)
            """
        let scopeParts = [String(timestamp.prefix { $0 != "T" }), region, service, "aws4_request"]
        let scope = scopeParts.joined(separator: "/")
        var key = Array("AWS4\(secretAccessKey.reveal())".utf8)
        for part in scopeParts { key = KeyedHash.code(key: key, Array(part.utf8)) }
        let signed = [Self.algorithm, timestamp, scope, Hexadecimal.text(Digest.sha256(Array(canonicalRequest.utf8)))]
        let signature = Hexadecimal.text(KeyedHash.code(key: key, Array(signed.joined(separator: "\n").utf8)))
        let fields = "Credential=\(accessKeyID)/\(scope), SignedHeaders=\(names), Signature=\(signature)"
        request.headers += added
        request.headers.append(HTTPHeader("Authorization", secret: Secret("\(Self.algorithm) \(fields)")))
    }

    private static func canonicalPath(_ path: String, service: String) -> String {
        guard service != "s3" else { return path }
        let segments = path.split(separator: "/", omittingEmptySubsequences: false)
        return segments.map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
    }
}
