import AnalysisKit
import Patches

extension FileSession {
    /// The patch is also stored in checkpoints and approval requests.
    private static let largestPatchBytes = 512 << 10

    /// A quarter of the result is left for the report.
    private var patchLimit: Int {
        min(Self.largestPatchBytes, context.limits.resultBytes * 3 / 4 + context.spareResultBytes)
    }

    func write(_ arguments: FileToolArguments, isEdit: Bool, to patch: Patch) async throws -> Response {
        let file = try await original(arguments)
        try checkPath(of: file, in: patch)
        let content =
            isEdit
            ? try Self.edited(lines(of: file, with: patch), arguments) : try arguments.text("content", mayBeEmpty: true)
        let revision = FileRevision(path: file.path, original: file.text, placeholders: context.source.placeholders)
        let changes = try revision.patch(to: content)
        let text = changes.text
        guard context.redact(text) == text else {
            throw ToolRefusal("the change has a credential or personal data, which the privacy policy does not store")
        }
        var whole = patch
        whole[file.path] = changes
        guard try AgentJSON.encode(whole.text).count <= patchLimit else {
            throw ToolRefusal("the patch would exceed \(Grouped.many(patchLimit, "byte")) (result_limit_bytes)")
        }
        return Response(
            text: "Wrote \(file.path): +\(changes.addedLines.count) -\(changes.removedLines.count) lines in total.",
            change: .file(path: file.path, patch: text))
    }

    private func checkPath(of file: ReadQuery.File, in patch: Patch) throws {
        guard try PatchPath.normalized(file.path) == file.path, !MaskedText.isCredentialFile(file.path) else {
            throw ToolRefusal("'\(file.path)' cannot be written")
        }
        guard !file.isUTF16 else { throw ToolRefusal("a patch cannot change a UTF-16 file") }
        let others = patch.files.map(\.path) + listing.paths.filter { !$0.hasSuffix("/") }
        if let other = others.first(where: { $0.hasPrefix(file.path + "/") || file.path.hasPrefix($0 + "/") }) {
            throw ToolRefusal("'\(file.path)' conflicts with the file \(other)")
        }
    }

    private static func edited(_ lines: [TextLine], _ arguments: FileToolArguments) throws -> String {
        var text = lines.flatMap(\.withUnixEnding)
        let old = Array(try arguments.text("old_text").utf8).textLines.flatMap(\.withUnixEnding)
        let ranges = text.occurrences(of: old)
        guard ranges.count == 1 else {
            let hint = ranges.isEmpty ? "copy it exactly, without line numbers" : "include more of its surroundings"
            throw ToolRefusal("'old_text' occurs \(ranges.count) times; \(hint)")
        }
        text.replaceSubrange(ranges[0], with: try arguments.text("new_text", mayBeEmpty: true).utf8)
        return String(decoding: text, as: UTF8.self)
    }
}
