import AgentRuntime
import AnalysisKit
import Egress
import JSON
import TextEncoding

/// A request of a platform as it was received.
struct RecordedRequest: Sendable {
    struct Field: Sendable {
        var name: String
        var value: String
        /// From 1.
        var line: Int
    }

    let fields: [Field]
    let body: [UInt8]
    /// Where findings say that the headers are.
    let headersPath: String
    let bodyLocation: Location

    /// The first header of that name, in any case.
    subscript(name: String) -> Field? {
        let name = name.lowercased()
        return fields.first { $0.name.lowercased() == name }
    }

    init(headers: String, body: [UInt8], limits: Limits) throws(AgentError) {
        fields = try Self.fields(headers, named: "parameters.headers", limits: limits)
        self.body = body
        headersPath = "headers"
        bodyLocation = Location(path: "body", line: 1)
    }

    /// A saved request: headers, an empty line, and the body byte by byte.
    init(file: [UInt8], path: String, limits: Limits) throws(AgentError) {
        let ends = ["\r\n\r\n", "\n\n"].compactMap { mark -> Range<Int>? in
            let bytes = Array(mark.utf8)
            return ByteSearch.first(bytes, in: file).map { $0..<($0 + bytes.count) }
        }
        guard let end = ends.min(by: { $0.lowerBound < $1.lowerBound }) else {
            throw .unreadable(path: path, reason: "has no empty line between headers and body")
        }
        let head = String(decoding: file[..<end.lowerBound], as: UTF8.self)
        fields = try Self.fields(head, named: path, limits: limits)
        body = Array(file[end.upperBound...])
        headersPath = path
        bodyLocation = Location(path: path, line: 1 + file[..<end.upperBound].count { $0 == Ascii.newline })
    }

    private static func fields(_ text: String, named name: String, limits: Limits) throws(AgentError) -> [Field] {
        var fields: [Field] = []
        if text.trimmed.hasPrefix("{") {
            guard let members = (try? AgentJSON.decode(JSONValue.self, from: text.utf8))?.objectValue else {
                throw .invalidInput([FieldError(field: name, message: "must be lines of 'Name: value', or JSON")])
            }
            for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                let text =
                    value.stringValue ?? value.arrayValue?.first?.stringValue ?? value.integerValue.map { "\($0)" }
                if let text { fields.append(Field(name: name, value: text.trimmed, line: 1)) }
            }
        } else {
            let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
            for (place, line) in lines.enumerated() {
                // curl marks what it received; a request line has blanks before its first colon.
                let plain = line.hasPrefix("< ") || line.hasPrefix("> ") ? line.dropFirst(2) : line
                guard let (name, value) = plain.halves(at: ":"), !name.isEmpty, !name.contains(" ") else { continue }
                fields.append(Field(name: name, value: value.trimmed, line: place + 1))
            }
        }
        guard fields.count <= limits.web.webhookHeaders else {
            throw .invalidInput([FieldError(field: name, message: "has more than \(limits.web.webhookHeaders) headers")]
            )
        }
        return fields
    }
}

extension ToolContext {
    /// The recorded request that the arguments hold or name; nil where they do neither.
    func recordedRequest(_ arguments: JSONValue) async throws(AgentError) -> RecordedRequest? {
        let limits = limits
        if let body = arguments["body"]?.stringValue {
            let headers = arguments["headers"]?.stringValue ?? ""
            return try RecordedRequest(headers: headers, body: Array(body.utf8), limits: limits)
        }
        guard let path = arguments["target"]?.stringValue, !path.contains("://") else { return nil }
        let workspace = workspace
        return try await threads.run(deadline: deadline) { _ throws(AgentError) in
            let bytes = try workspace.read(path, limit: limits.web.webhookBytes)
            return try RecordedRequest(file: bytes, path: path, limits: limits)
        }
    }

    /// The secret that the arguments hold or name.
    /// - Throws: `invalidInput` where there is none.
    func webhookSecret(_ arguments: JSONValue) async throws(AgentError) -> Secret {
        var text = arguments["secret"]?.stringValue ?? ""
        if text.isEmpty, let path = arguments["secret_file"]?.stringValue {
            let (workspace, limit) = (workspace, limits.web.webhookSecretBytes)
            let bytes = try await threads.run(deadline: deadline) { _ throws(AgentError) in
                try workspace.read(path, limit: limit)
            }
            text = String(decoding: bytes, as: UTF8.self)
            // Editors end a file with one, which is no part of the secret.
            if text.hasSuffix("\n") || text.hasSuffix("\r\n") { text.removeLast() }
        }
        guard !text.isEmpty else {
            let message = "is required: the signing secret, or parameters.secret_file with its path"
            throw .invalidInput([FieldError(field: "parameters.secret", message: message)])
        }
        return Secret(text)
    }
}
