import AgentRuntime
import AnalysisKit
import Egress
import JSON

extension ToolContext {
    /// Each round reads the files that the one before referred to, and walks the whole document again.
    private static let referenceRounds: Int = 32

    private var apiDocuments: RunCache<APIDocumentOrigin, APIDocument> { caches.cache() }

    /// A document with the files that it refers to, read once per run.
    /// - Throws: `unreadable` for what is no OpenAPI or Swagger document; what reading and fetching throw.
    func apiDocument(_ origin: APIDocumentOrigin) async throws(AgentError) -> APIDocument {
        if let known = apiDocuments[origin] { return known }
        let document: APIDocument
        switch origin {
        case .address(let url): document = try await fetchedDocument(at: url)
        case .text(let text, _):
            document = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
                try assemble(origin, interrupt) { _ throws(AgentError) in Array(text.utf8) }
            }
        case .path(let path): document = try await workspaceDocument(at: path)
        }
        apiDocuments[origin] = document
        return document
    }

    private func workspaceDocument(at path: String) async throws(AgentError) -> APIDocument {
        let file: APIDocument? = try await threads.run(deadline: deadline) { interrupt throws(AgentError) in
            let opened: OpenedPath = try workspace.open(path)
            guard opened.kind == .file, !SourceReader.isArchive(path) else { return nil }
            var document: APIDocument = try assemble(.path(path), interrupt) { name throws(AgentError) in
                try workspace.read(name, limit: limits.web.apiDocumentBytes)
            }
            let directory: String = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
            document.suppressions.addIgnoreFile(in: directory) { try? workspace.read($0, limit: limits.fileBytes) }
            return document
        }
        if let file { return file }
        return try await examine(["target": .string(path)]) { tree, interrupt throws(AgentError) in
            let candidates: [SourceFile] = Self.apiDocuments(in: tree)
            guard let first = candidates.first else {
                throw .unreadable(path: path, reason: "has no OpenAPI 3 or Swagger 2.0 document")
            }
            let files: [String: SourceFile] = Dictionary(tree.files.map { ($0.path, $0) }) { first, _ in first }
            var document: APIDocument = try assemble(.path(first.path), interrupt) { name throws(AgentError) in
                if let file = files[name] { return file.bytes }
                guard tree.path != nil else { throw .targetNotFound(path: name) }
                return try workspace.read(name, limit: limits.web.apiDocumentBytes)
            }
            let root: String = tree.path.map { $0.shown == "." ? "" : $0.shown + "/" } ?? tree.wrapper
            document.suppressions.addIgnoreFile(in: root) { files[$0]?.bytes }
            let read: Set<String> = Set(document.files.map(\.name))
            let others: [SourceFile] = candidates.filter { !read.contains($0.path) }
            document.notes.insert("Reviewed \(first.path).", at: 0)
            if let other = others.first {
                document.uncheckedParts.append(
                    "\(Grouped.many(others.count, "other API document")), such as \(other.path)")
            }
            return document
        }
    }

    /// The files that declare a version. The likeliest main document comes first: no test or example, near the root, large.
    private static func apiDocuments(in tree: SourceTree) -> [SourceFile] {
        func rank(_ file: SourceFile) -> (Int, Int, Int) {
            (file.isTest || file.role == .vendored ? 1 : 0, file.path.utf8.count { $0 == Ascii.slash }, -file.size)
        }
        let marks: [[UInt8]] = [
            "\nopenapi:3", "\nswagger:2", "{openapi:3.", ",openapi:3.", "{swagger:2.0", ",swagger:2.0",
        ]
        .map { Array($0.utf8) }
        return tree.files.filter { file in
            guard file.language == .yaml || file.language == .json else { return false }
            let dropped: [UInt8] = Array((file.language == .json ? " \t\r\n\"" : " \t\"'").utf8)
            let text: [UInt8] = [Ascii.newline] + file.bytes.filter { !dropped.contains($0) }
            return marks.contains { ByteSearch.first($0, in: text) != nil }
        }.sorted { rank($0) < rank($1) }
    }

    /// Blocks.
    private func assemble(
        _ origin: APIDocumentOrigin, _ interrupt: Interrupt, read: (String) throws(AgentError) -> [UInt8]
    ) throws(AgentError) -> APIDocument {
        var assembly: APIDocumentAssembly = APIDocumentAssembly(origin: origin, limits: limits)
        var suppressions: APISuppressions = APISuppressions()
        func load(_ path: String) throws(AgentError) -> [UInt8] {
            let bytes: [UInt8] = try read(path)
            suppressions.addComments(of: path, bytes)
            return bytes
        }
        try assembly.add(try load(origin.name), as: "")
        for _ in 0..<Self.referenceRounds {
            let missing: [String] = assembly.missingFiles
            if missing.isEmpty { break }
            for file in missing {
                try interrupt.check()
                do throws(AgentError) {
                    try assembly.add(try load(file), as: file)
                } catch {
                    assembly.leaveOut(file, for: error)
                }
            }
        }
        var document: APIDocument = try assembly.document(interrupt)
        document.suppressions = suppressions
        return document
    }

    private func fetchedDocument(at url: EgressURL) async throws(AgentError) -> APIDocument {
        var assembly: APIDocumentAssembly = APIDocumentAssembly(origin: .address(url), limits: limits)
        var missing: [String] = [""]
        while !missing.isEmpty {
            for file in missing {
                do throws(AgentError) {
                    let bytes: [UInt8] = try await body(of: file, beside: url)
                    assembly = try await threads.run(deadline: deadline) { [assembly] _ throws(AgentError) in
                        var after: APIDocumentAssembly = assembly
                        try after.add(bytes, as: file)
                        return after
                    }
                } catch {
                    let isOver: Bool = [AgentError.cancelled, .deadlineExceeded, .shutDown].contains(error)
                    guard !file.isEmpty, !isOver else { throw error }
                    assembly.leaveOut(file, for: error)
                }
            }
            missing = try await threads.run(deadline: deadline) { [assembly] _ throws(AgentError) in
                assembly.missingFiles
            }
        }
        return try await threads.run(deadline: deadline) { [assembly] interrupt throws(AgentError) in
            try assembly.document(interrupt)
        }
    }

    private func body(of file: String, beside url: EgressURL) async throws(AgentError) -> [UInt8] {
        let other: EgressURL? = file.isEmpty ? nil : try? EgressURL(file)
        let page: WebPage = try await fetch(other ?? url)
        if page.status == 404, !file.isEmpty { throw .targetNotFound(path: file) }
        guard page.status == 200 else {
            throw .unreachable(page.url.description, reason: "returned \(page.status) instead of a document")
        }
        return page.body
    }
}
