import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Makes requests for the operations of a document, with the values that it gives as examples or that earlier
/// answers held.
struct ProbeRequests {
    let document: APIDocument
    /// What stands before the document's paths.
    let server: EgressURL
    /// The first element of each list that was answered, by the path that gave it.
    private var elements: [String: JSONValue] = [:]

    init(document: APIDocument, server: EgressURL) {
        self.document = document
        self.server = server
    }

    /// Nil where a required value cannot be told.
    func request(for operation: APIOperation) -> WebRequest? {
        guard let method = HTTPMethod(rawValue: operation.method) else { return nil }
        var path = ""
        var rest = operation.path[...]
        while let start = rest.firstIndex(of: "{"), let end = rest[start...].firstIndex(of: "}") {
            let name = String(rest[rest.index(after: start)..<end])
            guard let value = value(ofPathName: name, of: operation, before: operation.path[..<start]) else {
                return nil
            }
            path += rest[..<start] + PercentEncoding.encode(value)
            rest = rest[rest.index(after: end)...]
        }
        path += rest
        var query: [String] = []
        var headers = [HTTPHeader("Accept", accepted(by: operation))]
        for parameter in operation.parameters where parameter.isRequired && parameter.place != "path" {
            guard let value = sample(of: parameter) else { return nil }
            switch parameter.place {
            case "query":
                query.append("\(PercentEncoding.encode(parameter.name))=\(PercentEncoding.encode(value))")
            case "header":
                // These are described elsewhere, says the specification.
                if ["accept", "content-type", "authorization"].contains(parameter.name.lowercased()) { continue }
                headers.append(HTTPHeader(parameter.name, value))
            default: return nil
            }
        }
        let suffix = query.isEmpty ? "" : "?\(query.joined(separator: "&"))"
        guard let url = try? server.appending(path: path + suffix) else { return nil }
        var request = WebRequest(url)
        request.method = method
        request.headers = headers
        request.followsRedirects = false
        if let body = operation.requestBody, method != .get, method != .head {
            guard let content = body["content"]?.members.first(where: { MediaType.isJSON($0.name) }) else {
                return body["required"]?.bool == true ? nil : request
            }
            let told = content.value["example"] ?? content.value["examples"]?.members.first?.value["value"]
            let value = told?.asJSON ?? content.value["schema"].flatMap { document.sample(of: $0) }
            guard let value, let bytes = try? AgentJSON.encode(value) else { return nil }
            request.headers.append(HTTPHeader("Content-Type", content.name))
            request.body = bytes
        }
        return request
    }

    /// Keeps the first element of a list, so that the operations on one element have one that exists.
    mutating func learn(from body: JSONValue, of operation: APIOperation) {
        let lists =
            [body.arrayValue].compactMap(\.self)
            + (body.objectValue ?? [:]).sorted { $0.key < $1.key }.compactMap(\.value.arrayValue)
        elements[operation.path] = lists.first { $0.first?.objectValue != nil }?.first
    }

    private func value(ofPathName name: String, of operation: APIOperation, before: Substring) -> String? {
        let list = before.hasSuffix("/") ? String(before.dropLast()) : String(before)
        if let element = elements[list], let value = element[name] ?? element["id"], let text = Self.text(value) {
            return text
        }
        return operation.parameters.first { $0.place == "path" && $0.name == name }.flatMap(sample)
    }

    private func sample(of parameter: APIParameter) -> String? {
        let node = parameter.node
        let told = node["example"] ?? node["examples"]?.members.first.flatMap { document.resolved($0.value)?["value"] }
        return (told?.asJSON ?? parameter.schema.flatMap { document.sample(of: $0) }).flatMap(Self.text)
    }

    private static func text(_ value: JSONValue) -> String? {
        switch value {
        case .string(let text): text.isEmpty ? nil : text
        case .integer(let number): String(number)
        case .number(let number): String(number)
        case .bool(let flag): flag ? "true" : "false"
        case .array(let elements): elements.isEmpty ? nil : elements.compactMap(text).joined(separator: ",")
        case .null, .object: nil
        }
    }

    private func accepted(by operation: APIOperation) -> String {
        let types = operation.responses.flatMap { $0.node["content"]?.members.map(\.name) ?? [] }
        var seen: Set<String> = []
        let unique = types.filter { seen.insert($0).inserted && $0.utf8.allSatisfy { $0 > 32 && $0 < 127 } }.prefix(8)
        return unique.isEmpty ? "*/*" : unique.joined(separator: ", ")
    }
}
