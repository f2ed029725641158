import Digests
import JSON

/// A result from which redaction has removed text. Only its digest is stored, in the record for backtests.
package struct UnredactedResult: Sendable {
    /// JSON.
    private let data: [UInt8]
    private let summary: String?
    private let output: String?

    /// Nil if redaction has removed nothing.
    package init?(data: [UInt8], summary: String?, output: String?, redactedTo result: WorkerResult) {
        guard data != result.data || summary != result.summary || output != result.output else { return nil }
        self.data = data
        self.summary = summary
        self.output = output
    }

    /// The order of an object's members does not count, as in the comparison of redacted results.
    package var digest: [UInt8] {
        let value = JSONValue.read(data).map(Self.sorted)?.written() ?? data
        let texts = JSONValue.array([summary, output].map { $0.map(JSONValue.string) ?? .null })
        return Array(Digest.sha256(value + texts.written()))
    }

    private static func sorted(_ value: JSONValue) -> JSONValue {
        switch value {
        case .array(let elements): .array(elements.map(sorted))
        case .object(let object): JSONValue(members: object.dictionary.mapValues(sorted))
        case .null, .bool, .integer, .number, .string: value
        }
    }
}
