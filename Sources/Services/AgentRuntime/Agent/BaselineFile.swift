public import AnalysisKit
import JSON

/// The findings of an earlier run, in a file that `amas run` or `amas task findings` has printed as SARIF or JSON.
public struct BaselineFile: Sendable {
    /// A SARIF log has at most 25,000 results.
    public static let maximumBytes = 64 << 20
    private static let remedy = "create it with amas run -o sarif"

    /// By fingerprint.
    public private(set) var titles: [String: String] = [:]

    public init(_ bytes: [UInt8], named name: String) throws(AgentError) {
        let text = TextContent.decode(bytes) ?? []
        let mark = FileRevision.byteOrderMark.utf8
        let document = JSONValue.read(text.starts(with: mark) ? Array(text.dropFirst(mark.count)) : text)
        if let runs = document?["runs"]?.arrayValue {
            for result in runs.flatMap({ $0["results"]?.arrayValue ?? [] }) {
                guard let fingerprint = result["partialFingerprints"]?["amas/v1"]?.stringValue else {
                    throw .unreadable(path: name, reason: "is the SARIF log of another tool; \(Self.remedy)")
                }
                titles[fingerprint] = result["message"]?["text"]?.stringValue ?? ""
            }
        } else if let findings = document?["findings"]?.arrayValue {
            add(findings)
        } else if let results = document?["agent_results"]?.objectValue?.values, document?["status"] == "completed" {
            for result in results {
                let findings = result["findings"]?.arrayValue ?? []
                let count = (result["finding_counts"]?.objectValue ?? [:]).compactMap(\.value.numberValue).reduce(0, +)
                guard Double(findings.count) >= count else {
                    throw .unreadable(path: name, reason: "has only the highest-ranked findings; \(Self.remedy)")
                }
                add(findings)
            }
        } else {
            throw .unreadable(path: name, reason: "has no findings of a completed task; \(Self.remedy)")
        }
    }

    private mutating func add(_ findings: [JSONValue]) {
        for finding in findings {
            guard let fingerprint = finding["fingerprint"]?.stringValue else { continue }
            titles[fingerprint] = finding["title"]?.stringValue ?? ""
        }
    }
}
