public import AnalysisKit
public import Egress
import JSON
import TextEncoding

/// Files that a node fetches before an agent reads them as its workspace.
public enum RemoteInput: Sendable, Hashable {
    case upload(id: String)
    /// Without a ref, the default branch.
    case git(EgressURL, ref: String?)
    case file(EgressURL)

    private static let uploadPrefix = "upload:"
    /// Downloaded also for agents that otherwise examine the server at a URL.
    private static let fileSuffixes =
        UnpackTool.suffixes + [".gz", ".log", ".csv", ".tsv", ".ndjson", ".jsonl", ".xlsx"]

    /// Nil for a target that the agent reads by itself: a path, a server or a host.
    /// - Throws: `invalidInput` for a malformed one.
    public static func named(by target: String, for kinds: Set<TargetKind>) throws(AgentError) -> RemoteInput? {
        guard kinds.contains(.workspacePath) else { return nil }
        if target.hasPrefix(uploadPrefix) {
            guard let id = uploadID(in: target) else { throw invalid("must be upload: followed by an upload's ID") }
            return .upload(id: id)
        }
        guard target.contains("://") else {
            guard target.hasPrefix("git@"), target.contains(":") else { return nil }
            throw invalid("SSH is not supported; use git+https://HOST/REPOSITORY.git")
        }
        let path = target.prefix { $0 != "?" && $0 != "#" }.lowercased()
        if target.hasPrefix("git+") { return try git(target.dropFirst("git+".count)) }
        if path.hasSuffix(".git") { return try git(target[...]) }
        guard !kinds.contains(.webAddress) || fileSuffixes.contains(where: path.hasSuffix) else { return nil }
        let url = try url(target)
        // A suffix such as .zip can also end a host name.
        return kinds.contains(.webAddress) && url.pathAndQuery.prefix(2).allSatisfy { "/?".contains($0) }
            ? nil : .file(url)
    }

    /// The ID in `upload:ID`.
    public static func uploadID(in text: String) -> String? {
        guard text.hasPrefix(uploadPrefix), text.utf8.count <= 64 else { return nil }
        let id = text.dropFirst(uploadPrefix.count)
        let isID = id.utf8.allSatisfy { $0.isDigit || $0 == UInt8(ascii: "_") || (0x61...0x7A).contains($0) }
        return isID && !id.isEmpty ? String(id) : nil
    }

    public var url: EgressURL? {
        switch self {
        case .upload: nil
        case .git(let url, _), .file(let url): url
        }
    }

    private static func git(_ text: Substring) throws(AgentError) -> RemoteInput {
        let parts = text.split(separator: "#", maxSplits: 1).map(String.init)
        var address = parts.first ?? ""
        // Azure DevOps repeats the organization as the user name, which is then no credential.
        let segments = address.split(separator: "/")
        if segments.count > 2, segments[1].hasPrefix("\(segments[2])@"), !segments[2].contains(":") {
            address = address.replacing("//\(segments[2])@", with: "//", maxReplacements: 1)
        }
        let (url, ref) = (try url(address), parts.dropFirst().first)
        guard !url.pathAndQuery.contains("?") else { throw invalid("a git URL cannot have a query") }
        // `BASE...HEAD` names the merge base of two refs.
        for ref in ref?.split(separator: "...", maxSplits: 1, omittingEmptySubsequences: false) ?? [] {
            // Anything else would be an option or a refspec to git.
            let isName =
                !ref.isEmpty && ref.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F && !"~^:?*[\\".utf8.contains($0) }
            guard isName, !ref.hasPrefix("-"), !ref.hasPrefix("+"), !ref.contains(".."), ref.utf8.count <= 255 else {
                throw invalid("the part after # must be a branch, a tag or a full commit ID")
            }
        }
        return .git(url, ref: ref)
    }

    private static func url(_ text: String) throws(AgentError) -> EgressURL {
        do throws(PolicyDenial) {
            return try EgressURL(text)
        } catch .credentialsInURL {
            throw invalid("must not contain credentials; store them as a secret and name it in the task")
        } catch {
            throw invalid("is not a valid URL: \(error)")
        }
    }

    private static func invalid(_ message: String) -> AgentError {
        .invalidInput([FieldError(field: "target", message: message)])
    }
}

extension AgentInput {
    /// The IDs of the uploads that parameters name, by parameter.
    public var uploadParameters: [String: String] {
        parameters.compactMapValues { $0.stringValue.flatMap(RemoteInput.uploadID) }
    }
}
