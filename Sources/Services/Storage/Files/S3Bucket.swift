import Digests
public import Egress
import Telemetry
import TextEncoding

/// The address and credentials of an S3 bucket. It signs requests with AWS Signature Version 4.
public struct S3Bucket: Sendable {
    private static let algorithm = "AWS4-HMAC-SHA256"

    /// Names the bucket in its host or in its path.
    public let url: EgressURL
    private let region: String
    private let accessKeyID: String
    private let secretAccessKey: Secret
    private let trust: TLSTrust

    public init(url: EgressURL, region: String, accessKeyID: String, secretAccessKey: Secret, trust: TLSTrust) {
        self.url = url
        self.region = region
        self.accessKeyID = accessKeyID
        self.secretAccessKey = secretAccessKey
        self.trust = trust
    }

    static func digest(of bytes: [UInt8]) -> String { Hexadecimal.text(Digest.sha256(bytes)) }

    /// The signature covers the body's digest, so the store rejects a body that has changed in transit.
    func request(_ method: HTTPMethod, key: String, body: [UInt8], at time: WallTime) throws(EgressError)
        -> EgressRequest
    {
        let path = key.split(separator: "/").map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
        guard let object = try? url.appending(path: path) else { throw .invalidRequest("the object key is invalid") }
        let timestamp = String(time.rfc3339.prefix { $0 != "." }).filter { $0 != "-" && $0 != ":" } + "Z"
        let digest = Self.digest(of: body)
        let headers = [
            HTTPHeader("x-amz-content-sha256", digest), HTTPHeader("x-amz-date", timestamp),
            HTTPHeader("Authorization", secret: authorization(method, object, digest: digest, timestamp: timestamp)),
        ]
        return EgressRequest(
            method, object, for: .operatorConfigured(url.endpoint), headers: headers, body: body, trust: trust,
            protocols: .http1Only)
    }

    private func authorization(_ method: HTTPMethod, _ object: EgressURL, digest: String, timestamp: String) -> Secret {
        let host = object.endpoint.description.dropFirst("\(object.endpoint.scheme.rawValue)://".count)
        let signedHeaders = "host;x-amz-content-sha256;x-amz-date"
        let canonicalRequest = """
            \(method.rawValue)
            \(object.pathAndQuery)

            host:\(host)
            x-amz-content-sha256:\(digest)
            x-amz-date:\(timestamp)

            \(signedHeaders)
            \(digest)
            """
        let scopeParts = [String(timestamp.prefix { $0 != "T" }), region, "s3", "aws4_request"]
        let scope = scopeParts.joined(separator: "/")
        var key = Array("AWS4\(secretAccessKey.reveal())".utf8)
        for part in scopeParts { key = KeyedHash.code(key: key, Array(part.utf8)) }
        let signed = [Self.algorithm, timestamp, scope, Self.digest(of: Array(canonicalRequest.utf8))]
        let signature = Hexadecimal.text(KeyedHash.code(key: key, Array(signed.joined(separator: "\n").utf8)))
        let credential = "Credential=\(accessKeyID)/\(scope)"
        return Secret("\(Self.algorithm) \(credential), SignedHeaders=\(signedHeaders), Signature=\(signature)")
    }
}
