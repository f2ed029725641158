import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Where an OpenAPI document is read.
enum APIDocumentOrigin: Hashable, Sendable {
    case path(String)
    case address(EgressURL)
    case text(String, name: String)

    /// What the arguments name as the document to look at; nil where they name none.
    /// - Throws: `invalidInput`, naming the argument.
    init?(_ arguments: JSONValue, limits: Limits) throws(AgentError) {
        if let target = arguments["target"]?.stringValue {
            try self.init(target, for: "target", limits: limits)
        } else if let text = arguments["document"]?.stringValue {
            self = .text(text, name: "document")
        } else {
            return nil
        }
    }

    /// - Parameter field: of the arguments, for the refusal.
    init(_ target: String, for field: String, limits: Limits) throws(AgentError) {
        do throws(AgentError) {
            switch try AgentTarget(target, as: [.workspacePath, .webAddress], limits: limits) {
            case .path(let path): self = .path(path)
            case .address(let url): self = .address(url)
            case .host(let host): self = .path("\(host)")
            }
        } catch {
            guard case .invalidInput(let problems) = error else { throw error }
            throw .invalidInput(problems.map { FieldError(field: field, message: $0.message) })
        }
    }

    var name: String {
        switch self {
        case .path(let path): path
        case .address(let url): url.description
        case .text(_, let name): name
        }
    }

    /// Another file of the document, by the name that `fetch` takes; nil for what is not looked at, such as other
    /// servers.
    /// - Parameter file: in which the reference stands; empty for the document itself, and so is the answer.
    func file(_ reference: String, from file: String) -> String? {
        guard !reference.contains("://") || self.isAddress else { return nil }
        switch self {
        case .path(let path):
            let folder = (file.isEmpty ? path : file).split(separator: "/", omittingEmptySubsequences: false).dropLast()
            var parts = folder.map(String.init)
            for part in JSONPointer.percentDecoded(reference).split(separator: "/") where part != "." {
                // What leads out of the workspace is refused when it is read.
                if part == "..", let last = parts.last, last != "..", !last.isEmpty {
                    parts.removeLast()
                } else {
                    parts.append(String(part))
                }
            }
            let name = parts.joined(separator: "/")
            return name == path ? "" : name
        case .address(let url):
            let base = file.isEmpty ? url : (try? EgressURL(file)) ?? url
            guard let other = try? base.resolving(reference), other.endpoint == url.endpoint else { return nil }
            return other == url ? "" : other.text
        case .text: return nil
        }
    }

    var isAddress: Bool {
        guard case .address = self else { return false }
        return true
    }
}
