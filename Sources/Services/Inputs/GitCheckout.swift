import AgentRuntime
import AnalysisKit
import Egress
import FoundationEssentials
import Glibc
import TextEncoding

/// Fetches one commit of a repository with `git`. All functions block.
///
/// Git gets its whole configuration from the environment: it connects only to the checked addresses, follows no redirect,
/// and has no hook, filter, helper or submodule. So the credential is in no argument and no file.
struct GitCheckout: Sendable {
    /// Commits of history, for change hot spots and changelogs.
    static let depth: Int = 100
    /// To git, the last depth means the whole history.
    private static let mergeBaseDepths = [depth, 1_000, 10_000, Int(Int32.max)]
    private static let sha256Bytes = 32
    /// Older versions ignore `http.curloptResolve`, and would resolve the host again.
    private static let oldestVersion: [Int] = [2, 37]
    private static let listingBytes: Int = 64 << 20
    private static let messageBytes: Int = 1 << 20

    let url: EgressURL
    let destination: CheckedDestination
    let credential: Credential?
    /// Empty, and to become the work tree.
    let directory: String
    let limits: FetchLimits
    let deadline: ContinuousClock.Instant

    /// - Returns: the ID of the commit that `ref` names. `BASE...HEAD` names their merge base.
    func fetch(_ ref: String, _ interrupt: Interrupt) throws(AgentError) -> String {
        // "git version 2.39.5"
        let version = try git(["version"], interrupt).split(separator: " ").dropFirst(2).first ?? ""
        guard !version.split(separator: ".").compactMap({ Int($0) }).lexicographicallyPrecedes(Self.oldestVersion)
        else {
            throw .childProcess(program: "git", reason: "version \(version) is too old; git targets need 2.37 or later")
        }
        let refs = ref.split(separator: "...").map(String.init)
        let namesSHA256 = refs.contains { Hexadecimal.bytes($0)?.count == Self.sha256Bytes }
        do throws(AgentError) {
            return try resolve(refs, objectFormat: namesSHA256 ? "sha256" : "sha1", interrupt)
        } catch {
            // Only a clone adopts the server's object format, and a clone cannot fetch a commit by its ID.
            guard case .unreachable(_, let reason, _) = error, reason.contains("mismatched algorithms") else {
                throw error
            }
            ScratchDirectory.remove("\(directory)/.git")
            return try resolve(refs, objectFormat: namesSHA256 ? "sha1" : "sha256", interrupt)
        }
    }

    /// Fetches one ref, or the merge base of two.
    private func resolve(_ refs: [String], objectFormat: String, _ interrupt: Interrupt) throws(AgentError) -> String {
        _ = try git(["init", "--quiet", "--template=", "--object-format=\(objectFormat)"], interrupt)
        let ref = try refs.count == 2 ? mergeBase(refs[0], refs[1], interrupt) : refs[0]
        try download([ref], depth: Self.depth, interrupt)
        let commit = try git(["rev-parse", "--verify", "FETCH_HEAD^{commit}"], interrupt).trimmed
        guard Hexadecimal.bytes(commit) != nil else { throw failure("\(ref) is not a commit") }
        return commit
    }

    private func mergeBase(_ base: String, _ head: String, _ interrupt: Interrupt) throws(AgentError) -> String {
        let range = "refs/amas/base...refs/amas/head"
        for depth in Self.mergeBaseDepths {
            try download(["+\(base):refs/amas/base", "+\(head):refs/amas/head"], depth: depth, interrupt)
            // Where the history of only one side is cut off, a better merge base may lie beyond the cut.
            if try git(["rev-list", "--max-parents=0", "--max-count=1", range], interrupt).isEmpty { break }
        }
        let lines = try git(["rev-parse", range], interrupt).split(separator: "\n")
        guard let excluded = lines.first(where: { $0.hasPrefix("^") }) else {
            throw failure("\(base) and \(head) have no common ancestor")
        }
        return String(excluded.dropFirst())
    }

    private func download(_ refspecs: [String], depth: Int, _ interrupt: Interrupt) throws(AgentError) {
        let options = ["--quiet", "--no-tags", "--no-recurse-submodules", "--depth=\(depth)"]
        _ = try git(["fetch"] + options + ["--", url.text] + refspecs, interrupt)
        try checkPackSize()
    }

    /// - Returns: what the work tree lacks.
    func checkOut(_ commit: String, _ interrupt: Interrupt) throws(AgentError) -> (notes: [String], unchecked: [String])
    {
        let listing = try git(
            ["ls-tree", "-r", "-t", "--format=%(objectsize) %(objecttype)", commit], interrupt, limit: Self.listingBytes
        )
        let entries = listing.utf8.split(separator: UInt8(ascii: "\n")).map { Substring($0) }
        // A small pack can describe a huge tree.
        guard entries.count <= limits.entries else {
            throw failure("the commit has more than \(Grouped.count(limits.entries)) files")
        }
        let bytes = entries.reduce(0.0) { $0 + (Double($1.prefix { $0 != " " }) ?? 0) }
        guard bytes <= Double(limits.unpackedBytes) else {
            throw failure(
                "the commit has more than \(limits.unpackedBytes >> 20) MiB of files (inputs.unpacked_megabytes)")
        }
        _ = try git(["checkout", "--quiet", "--detach", commit], interrupt)
        var notes: [String] = []
        if access("\(directory)/.git/shallow", F_OK) == 0 {
            notes.append("The git history was fetched to a depth of \(Self.depth) commits.")
        }
        let submodules = entries.count { $0.hasSuffix(" commit") }
        return (notes, submodules > 0 ? ["\(Grouped.many(submodules, "git submodule")) (not fetched)"] : [])
    }

    private func git(_ arguments: [String], _ interrupt: Interrupt, limit: Int = messageBytes) throws(AgentError)
        -> String
    {
        guard let program = ToolProgram.git else {
            throw .childProcess(program: "git", reason: "is not installed on this node")
        }
        let output = try ToolProgram.run(
            program, ["-C", directory] + arguments, environment: environment, timeLimit: limits.time,
            outputLimit: limit,
            interrupt: interrupt, mergesErrors: true
        ) { _ throws(AgentError) in
            guard ContinuousClock.now < deadline else {
                throw failure("the fetch took longer than \(limits.time.components.seconds) s (inputs.fetch_seconds)")
            }
            try checkPackSize()
        }
        let text = String(decoding: output.bytes, as: UTF8.self)
        guard let status = output.status else { throw failure("git \(arguments[0]) printed more than \(limit) bytes") }
        guard status == 0 else { throw explained(credential?.masked(in: text) ?? text, of: arguments[0]) }
        return text
    }

    private func checkPackSize() throws(AgentError) {
        let packs = "\(directory)/.git/objects/pack"
        let bytes = ((try? FileManager.default.contentsOfDirectory(atPath: packs)) ?? []).reduce(0) { total, name in
            var status = stat()
            return total + (lstat("\(packs)/\(name)", &status) == 0 ? Int(status.st_size) : 0)
        }
        guard bytes <= limits.downloadBytes else {
            throw failure("the repository is larger than \(limits.downloadBytes >> 20) MiB (inputs.upload_megabytes)")
        }
    }

    private var environment: [String] {
        let addresses = destination.addresses.map { Host.address($0).description }.joined(separator: ",")
        var settings: [(key: String, value: String)] = [
            ("http.followRedirects", "false"), ("http.proxy", ""), ("http.lowSpeedLimit", "1"),
            ("http.lowSpeedTime", "120"), ("credential.helper", ""), ("core.hooksPath", "/dev/null"),
            ("core.fsmonitor", "false"), ("fetch.unpackLimit", "1"), ("pack.threads", "1"), ("gc.auto", "0"),
            ("maintenance.auto", "false"), ("transfer.bundleURI", "false"), ("init.defaultBranch", "main"),
        ]
        if case .name(let name) = destination.host {
            settings.append(("http.curloptResolve", "\(name):\(destination.port):\(addresses)"))
        }
        if let credential { settings.append(("http.extraHeader", "Authorization: \(credential.basic.reveal())")) }
        let names: [(String, String)] = [("SSL_CERT_FILE", "GIT_SSL_CAINFO"), ("SSL_CERT_DIR", "GIT_SSL_CAPATH")]
        let authorities =
            names
            .compactMap { ours, theirs in getenv(ours).map { "\(theirs)=\(String(cString: $0))" } }
        return [
            "PATH=/usr/bin:/bin", "LC_ALL=C", "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null",
            "GIT_ATTR_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0", "HOME=/nonexistent",
            "GIT_ALLOW_PROTOCOL=\(url.endpoint.scheme.rawValue)", "GIT_CONFIG_COUNT=\(settings.count)",
        ] + authorities
            + settings.enumerated().flatMap {
                ["GIT_CONFIG_KEY_\($0)=\($1.key)", "GIT_CONFIG_VALUE_\($0)=\($1.value)"]
            }
    }

    private func failure(_ reason: String) -> AgentError { .unreadable(path: "\(url)", reason: reason) }

    private func explained(_ output: String, of command: String) -> AgentError {
        let lines = output.split(whereSeparator: \.isNewline)
        let cause = lines.first { $0.hasPrefix("fatal: ") }?.dropFirst("fatal: ".count) ?? lines.last ?? "git failed"
        let message = String(cause).cut(toBytes: 500)
        func says(_ phrases: String...) -> Bool { phrases.contains { output.contains($0) } }
        if says("No space left") { return .scratchUnusable(reason: "the disk is full") }
        if says("could not read Username", "Authentication failed", "error: 401", "error: 403") {
            return failure(
                credential == nil
                    ? "the repository is private or does not exist; for a private one, name a secret in the task"
                    : "the server rejected the secret")
        }
        if says("error: 30") { return failure("the server redirects; use the final URL, which usually ends in .git") }
        if says("couldn't find remote ref", "not our ref") {
            return failure("\(message); a ref is a branch, a tag or a full commit ID")
        }
        let isPermanent =
            command != "fetch" || says("not found", "is this a git repository", "dumb http", "certificate")
        return isPermanent ? failure(message) : .unreachable("\(url)", reason: message, mayPass: true)
    }
}
