import Egress
import Telemetry
import TextEncoding

/// How spans are sent to the collector.
struct CollectorSettings: Sendable {
    let encoding: SpanExporter.Encoding
    /// Empty without custom headers.
    let headersFile: String
    private(set) var headers: [HTTPHeader] = []

    init(_ reader: inout SettingReader, read: (String) -> String?) {
        let name = reader.text("traces.protocol")
        if SpanExporter.Encoding(rawValue: name) == nil {
            reader.report("traces.protocol", "must be http/json or http/protobuf, not \(name)")
        }
        encoding = SpanExporter.Encoding(rawValue: name) ?? .json
        headersFile = reader.text("traces.headers_file")
        if headersFile.isEmpty { return }
        let content = read(headersFile)
        if content == nil { reader.report("traces.headers_file", "cannot be read: \(headersFile)") }
        let lines = (content ?? "").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in lines.enumerated() where !line.allSatisfy(\.isWhitespace) {
            let parts = line.split(separator: ":", maxSplits: 1).map { String($0).trimmed }
            guard parts.count == 2, !parts[0].isEmpty,
                parts[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) })
            else {
                reader.report("traces.headers_file", "line \(index + 1) must have the form Name: value")
                continue
            }
            headers.append(HTTPHeader(parts[0], secret: Secret(parts[1])))
        }
    }
}
