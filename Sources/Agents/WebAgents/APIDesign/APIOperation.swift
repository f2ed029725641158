import AnalysisKit
import TextEncoding

/// One method of one path, with what the path says for all of its methods.
struct APIOperation: Sendable {
    /// In capitals.
    let method: String
    let path: String
    let line: Int
    let node: DocumentNode
    /// The operation's own ones take the place of the path's.
    let parameters: [APIParameter]
    /// Those named twice in one list.
    let repeatedParameters: [APIParameter]
    /// Whether a parameter stands behind a reference that could not be followed.
    let hasUnknownParameters: Bool
    /// In the order of the document; those whose reference leads nowhere are left out.
    let responses: [APIResponse]
    let requestBody: DocumentNode?
    /// The ways to authenticate, one of which is enough; nil where the document says nothing.
    let security: [DocumentNode]?

    var name: String { "\(method) \(path)" }

    static let methods = ["get", "head", "post", "put", "patch", "delete", "options", "trace"]

    /// True where no request is answered without credentials.
    var isProtected: Bool {
        guard let security, !security.isEmpty else { return false }
        return security.allSatisfy { !$0.members.isEmpty }
    }

    /// The names in braces.
    var pathNames: [String] { Self.names(in: path) }

    static func names(in path: String) -> [String] {
        path.split(separator: "{", omittingEmptySubsequences: false).dropFirst().compactMap { part in
            part.firstIndex(of: "}").map { String(part[..<$0]) }
        }
    }

    /// The path with nothing in its braces: two paths that agree in it cannot be told apart.
    static func template(_ path: String) -> String {
        var template = ""
        var isName = false
        for character in path {
            if character == "}" { isName = false }
            if !isName { template.append(character) }
            if character == "{" { isName = true }
        }
        return template
    }
}

struct APIParameter: Sendable {
    let name: String
    /// `path`, `query`, `header` or `cookie`.
    let place: String
    let node: DocumentNode

    var isRequired: Bool { node["required"]?.bool == true }
    var schema: DocumentNode? { node["schema"] ?? node["content"]?.members.first?.value["schema"] }
}

struct APIResponse: Sendable {
    /// `200`, `4XX` or `default`.
    let status: String
    let line: Int
    let node: DocumentNode

    func covers(_ code: Int) -> Bool {
        status == String(code)
            || (status.count == 3 && status.lowercased().hasSuffix("xx") && status.first == String(code).first)
    }

    var isSuccess: Bool { ["1", "2", "3"].contains(status.prefix(1)) }
}

extension APIOperation {
    /// Those of a document, as far as `room` goes: references can repeat a long list for many operations.
    static func all(in document: APIDocument, room: Int) -> (operations: [APIOperation], isCut: Bool) {
        var operations: [APIOperation] = []
        var room = room
        for path in document.root["paths"]?.members ?? [] {
            guard let item = document.resolved(path.value) else { continue }
            for member in item.members where methods.contains(member.name) {
                // The walk has replaced every such reference that leads somewhere.
                guard member.value["$ref"] == nil else { continue }
                let operation = APIOperation(member, of: item, at: path.name, in: document)
                room -= 1 + operation.parameters.count + operation.responses.count
                guard room > 0 else { return (operations, true) }
                operations.append(operation)
            }
        }
        return (operations, false)
    }

    private init(_ member: DocumentNode.Member, of item: DocumentNode, at path: String, in document: APIDocument) {
        method = member.name.uppercased()
        self.path = path
        // An operation in another file is reported there.
        let isHere = document.location(of: member.line).path == document.location(of: member.value.line).path
        line = isHere ? member.line : member.value.line
        node = member.value
        var (merged, repeated): ([APIParameter], [APIParameter]) = ([], [])
        var positions: [String: Int] = [:]
        for list in [item["parameters"], node["parameters"]] {
            var seen: Set<String> = []
            for element in list?.elements ?? [] {
                guard let node = document.resolved(element), let name = node["name"]?.text, let place = node["in"]?.text
                else { continue }
                let parameter = APIParameter(name: name, place: place, node: node)
                let key = "\(place) \(name)"
                if !seen.insert(key).inserted { repeated.append(parameter) }
                if let position = positions[key] {
                    merged[position] = parameter
                } else {
                    positions[key] = merged.count
                    merged.append(parameter)
                }
            }
        }
        parameters = merged
        hasUnknownParameters = [item["parameters"], member.value["parameters"]].compactMap(\.self).contains { list in
            list["$ref"] != nil || list.elements.contains { document.resolved($0) == nil }
        }
        repeatedParameters = repeated
        responses = (node["responses"]?.members ?? []).compactMap { response in
            document.resolved(response.value).map { APIResponse(status: response.name, line: response.line, node: $0) }
        }
        requestBody = node["requestBody"].flatMap(document.resolved)
        security = (node["security"] ?? document.root["security"])?.elements
    }
}

/// What stands in `content` and in the header `Content-Type`.
enum MediaType {
    /// Without parameters, in lower case.
    static func plain(_ type: String) -> String { type.prefix { $0 != ";" }.lowercased().trimmed }

    static func isJSON(_ type: String) -> Bool {
        let type = plain(type)
        return type == "application/json" || type.hasSuffix("+json")
    }

    /// True where a range such as `text/*` covers a type.
    static func range(_ range: String, covers type: String) -> Bool {
        let (range, type) = (plain(range), plain(type))
        return range == "*/*" || range == type || (range.hasSuffix("/*") && type.hasPrefix(range.dropLast()))
    }
}

extension DocumentNode {
    /// The schema of the JSON form of a body or response.
    var jsonSchema: DocumentNode? {
        self["content"]?.members.first { MediaType.isJSON($0.name) }?.value["schema"]
    }
}
