import AgentRuntime
import AnalysisKit
import TextEncoding

/// The commits of a work tree, each with the version in which it was first released.
struct ReleaseHistory {
    struct Commit {
        var hash: Substring
        var parents: [Substring]
        /// Seconds since 1970.
        var time: Int64
        /// Its version tag, if it has one.
        var version: String?
        var subject: String
        var body: Substring
    }

    struct Release {
        /// As tagged; nil for what is not released.
        var version: String?
        /// The time of the tagged commit, or of the newest one.
        var time: Int64
        /// The newest first.
        var commits: [Commit]
    }

    /// The newest first.
    var releases: [Release] = []
    var isCut = false

    /// Blocks. `path` is relative to `top`; `.` is all of it.
    static func read(
        top: String, path: String, program: String, limits: Limits, interrupt: Interrupt
    ) throws(AgentError) -> ReleaseHistory {
        let format = "--format=%x00%H%x01%P%x01%ct%x01%D%x01%s%x01%b"
        let output = try GitLog.run(
            [
                "log", "--no-show-signature", "--no-color", "--max-count=\(limits.code.gitCommits)", "--decorate=full",
                "--decorate-refs=refs/tags/*", format, "HEAD",
            ], top: top, program: program, limits: limits, interrupt: interrupt)
        var history = ReleaseHistory()
        // A branch without a commit has no history.
        if let status = output.status, status != 0 { return history }
        history.isCut = output.status == nil
        var wanted: Set<Substring>?
        if path != "." {
            let below = try GitLog.run(
                ["log", "--max-count=\(limits.code.gitCommits)", "--format=%H", "HEAD", "--", path], top: top,
                program: program, limits: limits, interrupt: interrupt)
            wanted = Set(String(decoding: below.bytes, as: UTF8.self).split(separator: "\n"))
        }
        history.releases = releases(of: parse(output.bytes), wanted: wanted)
        return history
    }

    static func parse(_ bytes: [UInt8]) -> [Commit] {
        String(decoding: bytes, as: UTF8.self).split(separator: "\0").compactMap { record in
            let fields = record.split(separator: "\u{1}", maxSplits: 5, omittingEmptySubsequences: false)
            guard fields.count == 6, let time = Int64(fields[2]) else { return nil }
            return Commit(
                hash: fields[0], parents: fields[1].split(separator: " "), time: time, version: version(in: fields[3]),
                subject: String(fields[4]), body: fields[5])
        }
    }

    /// `tag: refs/tags/v1.2.0` as `v1.2.0`; other tags are no versions.
    private static func version(in decoration: Substring) -> String? {
        decoration.split(separator: ",").lazy.map(\.trimmed).compactMap { reference -> String? in
            guard reference.hasPrefix("tag: ") else { return nil }
            let tag = String(reference.dropFirst("tag: ".count)).replacing("refs/tags/", with: "")
            // `package@1.2.0`, `release-1.2`
            let number = tag.drop { !$0.isNumber }
            let isVersion = number.first?.isNumber == true && number.contains(".")
            return isVersion ? tag : nil
        }.first
    }

    /// A commit belongs to the oldest version that contains it, as `git log old..new` would say, merges or not.
    private static func releases(of commits: [Commit], wanted: Set<Substring>?) -> [Release] {
        var places: [Substring: Int] = [:]
        for (place, commit) in commits.enumerated() { places[commit.hash] = place }
        var owner = [Int?](repeating: nil, count: commits.count)
        for tagged in commits.indices.reversed() where commits[tagged].version != nil {
            var open = [tagged]
            while let place = open.popLast() {
                guard owner[place] == nil else { continue }
                owner[place] = tagged
                open += commits[place].parents.compactMap { places[$0] }
            }
        }
        var members: [Int: [Commit]] = [:]
        for (place, commit) in commits.enumerated() {
            guard wanted?.contains(commit.hash) ?? true else { continue }
            members[owner[place] ?? -1, default: []].append(commit)
        }
        // The commits stand newest first, and with them the tagged ones; what has no version comes before all.
        return members.sorted { $0.key < $1.key }.map { place, members in
            Release(
                version: place < 0 ? nil : commits[place].version,
                time: place < 0 ? members.first?.time ?? 0 : commits[place].time, commits: members)
        }
    }
}
