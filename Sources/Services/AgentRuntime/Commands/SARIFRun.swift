import AnalysisKit
import FoundationEssentials
import JSON

/// One run of a SARIF 2.1.0 log.
struct SARIFRun {
    private let run: JSONValue
    private let tool: String
    private let rules: [JSONValue]
    private let rulesByID: [String: JSONValue]

    static func read(_ bytes: [UInt8]) throws -> (findings: [ReportedFinding], errors: [String]) {
        let mark = FileRevision.byteOrderMark.utf8
        let log = JSONValue.read(bytes.starts(with: mark) ? Array(bytes.dropFirst(mark.count)) : bytes)
        guard let runs = log?["runs"]?.arrayValue?.map(SARIFRun.init), log?["version"]?.stringValue?.first != "1" else {
            throw ToolRefusal("the report is not SARIF 2.1.0")
        }
        return (runs.flatMap(\.findings), runs.flatMap(\.errors))
    }

    private init(_ run: JSONValue) {
        self.run = run
        let driver = run["tool"]?["driver"]
        let name = (driver?["name"]?.stringValue ?? "").lowercased().prefix { $0.isLetter || $0.isNumber || $0 == "-" }
        tool = name.isEmpty || name == "model" ? "sarif" : String(name)
        rules = driver?["rules"]?.arrayValue ?? []
        let extensions = (run["tool"]?["extensions"]?.arrayValue ?? []).flatMap { $0["rules"]?.arrayValue ?? [] }
        rulesByID = Dictionary((rules + extensions).map { ($0["id"]?.stringValue ?? "", $0) }) { first, _ in first }
    }

    private var errors: [String] {
        let invocations = run["invocations"]?.arrayValue ?? []
        let notes = invocations.flatMap { $0["toolExecutionNotifications"]?.arrayValue ?? [] }
        let error = notes.first { $0["level"] == "error" }?["message"]?["text"]?.stringValue
        let hasFailed = run["results"]?.arrayValue == nil || invocations.contains { $0["executionSuccessful"] == false }
        return error != nil || hasFailed ? ["part of the run of \(tool) (\(error ?? "it did not finish"))"] : []
    }

    private var findings: [ReportedFinding] { (run["results"]?.arrayValue ?? []).filter(Self.isOpen).map(finding) }

    private static func isOpen(_ result: JSONValue) -> Bool {
        let isSuppressed = (result["suppressions"]?.arrayValue ?? []).contains {
            $0["status"] ?? "accepted" == "accepted"
        }
        let kind = result["kind"]?.stringValue ?? "fail"
        return !isSuppressed && ["fail", "open", "review"].contains(kind) && result["baselineState"] != "absent"
    }

    private func finding(_ result: JSONValue) -> ReportedFinding {
        let id = (result["ruleId"] ?? result["rule"]?["id"])?.stringValue
        let rule = id.flatMap { rulesByID[$0] } ?? Self.element(result["ruleIndex"], of: rules) ?? [:]
        var name = id ?? rule["id"]?.stringValue ?? "finding"
        let categories = Set(name.split(separator: ".").dropLast())
        // Semgrep starts an ID with the path of the rule's file, which differs between machines.
        if tool == "semgrep" { name = name.split(separator: ".").last.map(String.init) ?? name }
        let tags = (rule["properties"]?["tags"]?.arrayValue ?? []).compactMap { $0.stringValue?.lowercased() }
        let confidence = ["low", "medium"].first { (level: String) in
            tags.contains("\(level) confidence") || rule["properties"]?["precision"]?.stringValue == level
        }
        let severity = LinterSeverity.adjusted(
            Self.severity(of: result, rule: rule), categories: categories, confidence: confidence)
        let message = Self.message(of: result, rule: rule) ?? name
        let title = message.split(whereSeparator: \.isNewline).first?.split(separator: ". ").first.map(String.init)
        let location = result["locations"]?[0]?["physicalLocation"]
        let weakness = tags.lazy.compactMap { tag in
            tag.firstRange(of: "cwe-").flatMap { Int(tag[$0.upperBound...].prefix(while: \.isNumber)) }
        }.first
        return ReportedFinding(
            rule: "\(tool).\(name)", severity: LinterSeverity.of("\(tool).\(name)", reported: severity),
            certainty: confidence == "low" ? .possible : .likely, title: title ?? name,
            description: String(message.removingPrefix(title ?? "").drop { $0 == "." || $0.isWhitespace }),
            remediation: result["fixes"]?[0]?["description"]?["text"]?.stringValue ?? "",
            path: path(of: location?["artifactLocation"]),
            line: Int(location?["region"]?["startLine"]?.integerValue ?? 1),
            cwe: weakness.map { "CWE-\($0)" })
    }

    private static func severity(of result: JSONValue, rule: JSONValue) -> Severity {
        let given = result["properties"]?["security-severity"] ?? rule["properties"]?["security-severity"]
        if let score = given?.numberValue ?? given?.stringValue.flatMap({ Double($0) }) {
            return LinterSeverity.ofScore(score)
        }
        let level = result["level"] ?? rule["defaultConfiguration"]?["level"]
        return level?.stringValue.flatMap { LinterSeverity.ofLevel[$0] } ?? .medium
    }

    private static func message(of result: JSONValue, rule: JSONValue) -> String? {
        let message = result["message"]
        let template = message?["id"]?.stringValue.flatMap { rule["messageStrings"]?[$0]?["text"] }
        var text = (message?["text"] ?? template ?? rule["shortDescription"]?["text"])?.stringValue
        for (number, argument) in (message?["arguments"]?.arrayValue ?? []).enumerated() {
            text = text?.replacing("{\(number)}", with: argument.stringValue ?? "", maxReplacements: 1)
        }
        return text
    }

    private func path(of location: JSONValue?) -> String {
        let listed = Self.element(location?["index"], of: run["artifacts"]?.arrayValue ?? [])?["location"]
        let uri = ((location?["uri"] ?? listed?["uri"])?.stringValue ?? "").replacing("\\", with: "/")
        return uri.contains("%") ? URL(string: uri)?.path(percentEncoded: false) ?? uri : uri.removingPrefix("file://")
    }

    private static func element(_ index: JSONValue?, of list: [JSONValue]) -> JSONValue? {
        index?.integerValue.flatMap { list.indices.contains(Int($0)) ? list[Int($0)] : nil }
    }
}
