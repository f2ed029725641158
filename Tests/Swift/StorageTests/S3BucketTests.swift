import Egress
import Testing

@testable import Storage

struct S3BucketTests {
    private static let addresses: [(String, String?)] = [
        ("s3.amazonaws.com/files", "s3.eu-west-1.amazonaws.com/files"),
        ("s3.us-east-2.amazonaws.com/files", "s3.eu-west-1.amazonaws.com/files"),
        ("my.s3.files.s3.us-east-2.amazonaws.com/", "my.s3.files.s3.eu-west-1.amazonaws.com/"),
        ("files.s3-fips.dualstack.us-east-2.amazonaws.com/", "files.s3-fips.dualstack.eu-west-1.amazonaws.com/"),
        ("bucket.vpce-1a2b.s3.us-east-2.vpce.amazonaws.com/files", nil),
        ("store.us-east-2.elb.amazonaws.com/files", nil),
        ("s3.us-east-2.example.org/files", nil),
    ]

    @Test func onlyPublicEndpointsOfAWSChangeWithTheRegion() throws {
        for (configured, expected) in Self.addresses {
            let regional = S3Bucket.url(try EgressURL("https://" + configured), inRegion: "eu-west-1")
            #expect(regional?.text == expected.map { "https://" + $0 })
        }
    }

    @Test func aRegionMustBeOneLabelOfAHostName() throws {
        let url = try EgressURL("https://store.example/")
        for (named, isValid) in [("eu-west-1", true), ("other.example/", false), ("a b", false), ("", false)] {
            let head = ResponseHead(version: .http1_1, status: 301, headers: [HTTPHeader("x-amz-bucket-region", named)])
            let response = try #require(S3ErrorResponse(EgressReply(head: head, url: url, body: [])))
            #expect(response.region == (isValid ? named : nil))
        }
    }
}
