import NIOCore

// As nodes send it to each other: for each caller and route the policy (1 byte), the requests (4), the length of the
// name (2) and the name, numbers in network order. The name is the route's, a space, and the caller's. Nodes that do
// not know routes yet have no space there, or another word before it: what they tell is counted for nobody.
extension RateReport {
    static func encode(_ reports: [RateReport]) -> [UInt8] {
        var buffer = ByteBuffer()
        for report in reports {
            let name = "\(report.key.route) \(report.key.caller)".utf8
            guard let length = UInt16(exactly: name.count) else { continue }
            buffer.writeMultipleIntegers(report.key.policy.rawValue, report.requests, length)
            buffer.writeBytes(name)
        }
        return Array(buffer.readableBytesView)
    }

    /// Up to the first that cannot be read: a newer node may say more.
    static func decode(_ bytes: [UInt8]) -> [RateReport] {
        var buffer = ByteBuffer(bytes: bytes)
        var reports: [RateReport] = []
        while let (code, requests, length) = buffer.readMultipleIntegers(as: (UInt8, UInt32, UInt16).self),
            let policy = RatePolicy(rawValue: code), let name = buffer.readString(length: Int(length))
        {
            let (route, caller) = (name.prefix { $0 != " " }, name.drop { $0 != " " }.dropFirst())
            let key = RateKey(policy: policy, route: String(route), caller: String(caller))
            reports.append(RateReport(key: key, requests: requests))
        }
        return reports
    }
}
