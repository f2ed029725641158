public import AWS
import Digests
public import Egress
import Telemetry
import TextEncoding

/// The address and credentials of an S3 bucket. It signs requests with AWS Signature Version 4.
public struct S3Bucket: Sendable {
    /// Names the bucket in its host or in its path.
    public let url: EgressURL
    var credentials: AWSCredentials
    /// The region that the store has named, if it has corrected the configured one.
    var reportedRegion: String?
    private let region: String
    private let trust: TLSTrust

    public init(url: EgressURL, region: String, credentials: AWSCredentials, trust: TLSTrust) {
        self.url = url
        self.region = region
        self.credentials = credentials
        self.trust = trust
    }

    static func digest(of bytes: [UInt8]) -> String { Hexadecimal.text(Digest.sha256(bytes)) }

    /// The signature covers the body's digest, so the store rejects a body that has changed in transit.
    func request(
        _ method: HTTPMethod, key: String, headers: [HTTPHeader], body: [UInt8], at time: WallTime
    ) throws(EgressError) -> EgressRequest {
        let path = key.split(separator: "/").map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
        let base = reportedRegion.flatMap { Self.url(url, inRegion: $0) } ?? url
        guard let object = try? base.appending(path: path) else { throw .invalidRequest("the object key is invalid") }
        // As after any redirect, an endpoint that is not configured must pass every rule of the egress policy.
        let purpose: EgressPurpose = base.endpoint == url.endpoint ? .operatorConfigured(url.endpoint) : .userTarget
        var request = EgressRequest(
            method, object, for: purpose, headers: headers, body: body, trust: trust, protocols: .http1Only)
        request.allowsProxy = true
        credentials.sign(&request, service: "s3", region: reportedRegion ?? region, at: time)
        return request
    }

    /// The same bucket at AWS's endpoint for a region. Nil for other stores and for private endpoints.
    static func url(_ url: EgressURL, inRegion region: String) -> EgressURL? {
        let host = url.endpoint.host.description
        guard let domain = [".amazonaws.com", ".amazonaws.com.cn"].first(where: { host.hasSuffix($0) }) else {
            return nil
        }
        let services = ["s3", "s3-fips"]
        var labels = host.dropLast(domain.count).split(separator: ".").map { String($0) }
        // The global endpoint has no region.
        if let last = labels.last, !services.contains(last) { labels.removeLast() }
        guard let service = labels.last(where: { $0 != "dualstack" }), services.contains(service) else { return nil }
        let regional = (labels + [region]).joined(separator: ".") + domain
        return try? EgressURL("\(url.endpoint.scheme.rawValue)://\(regional):\(url.endpoint.port)\(url.pathAndQuery)")
    }
}
