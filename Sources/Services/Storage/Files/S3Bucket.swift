import AWS
import Digests
public import Egress
import Telemetry
import TextEncoding

/// The address and credentials of an S3 bucket. It signs requests with AWS Signature Version 4.
public struct S3Bucket: Sendable {
    /// Names the bucket in its host or in its path.
    public let url: EgressURL
    private let region: String
    private let credentials: AWSCredentials
    private let trust: TLSTrust

    public init(url: EgressURL, region: String, accessKeyID: String, secretAccessKey: Secret, trust: TLSTrust) {
        self.url = url
        self.region = region
        credentials = AWSCredentials(accessKeyID: accessKeyID, secretAccessKey: secretAccessKey)
        self.trust = trust
    }

    static func digest(of bytes: [UInt8]) -> String { Hexadecimal.text(Digest.sha256(bytes)) }

    /// The signature covers the body's digest, so the store rejects a body that has changed in transit.
    func request(_ method: HTTPMethod, key: String, body: [UInt8], at time: WallTime) throws(EgressError)
        -> EgressRequest
    {
        let path = key.split(separator: "/").map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
        guard let object = try? url.appending(path: path) else { throw .invalidRequest("the object key is invalid") }
        var request = EgressRequest(
            method, object, for: .operatorConfigured(url.endpoint), body: body, trust: trust, protocols: .http1Only)
        credentials.sign(&request, service: "s3", region: region, at: time)
        return request
    }
}
