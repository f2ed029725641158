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

    private var isAddress: Bool {
        guard case .address = self else { return false }
        return true
    }
}

extension ToolContext {
    private var apiDocuments: RunCache<APIDocumentOrigin, APIDocument> { caches.cache() }

    /// A document with the files that it refers to, read once per run.
    /// - Throws: `unreadable` for what is no OpenAPI 3 document; what reading and fetching throw.
    func apiDocument(_ origin: APIDocumentOrigin) async throws(AgentError) -> APIDocument {
        if let known = apiDocuments[origin] { return known }
        var assembly = APIDocumentAssembly(origin: origin, limits: limits)
        while let file = assembly.nextFile {
            do throws(AgentError) {
                let bytes = try await bytes(of: file, at: origin)
                let before = assembly
                assembly = try await threads.run(deadline: deadline) { _ throws(AgentError) in
                    var after = before
                    try after.add(bytes, as: file)
                    return after
                }
            } catch {
                let isOver = [AgentError.cancelled, .deadlineExceeded, .shutDown].contains(error)
                guard !file.isEmpty, !isOver else { throw error }
                assembly.leaveOut(file, for: error)
            }
        }
        let complete = assembly
        let document = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            try complete.document(interrupt)
        }
        apiDocuments[origin] = document
        return document
    }

    private func bytes(of file: String, at origin: APIDocumentOrigin) async throws(AgentError) -> [UInt8] {
        switch origin {
        case .text(let text, _): return Array(text.utf8)
        case .path(let path):
            let (workspace, limit) = (workspace, limits.web.apiDocumentBytes)
            return try await threads.run(deadline: deadline) { _ throws(AgentError) in
                try workspace.read(file.isEmpty ? path : file, limit: limit)
            }
        case .address(let url):
            let other = file.isEmpty ? nil : try? EgressURL(file)
            let page = try await fetch(other ?? url)
            if page.status == 404, !file.isEmpty { throw .targetNotFound(path: file) }
            guard page.status == 200 else {
                throw .unreachable(page.url.description, reason: "returned \(page.status) instead of a document")
            }
            return page.body
        }
    }
}
