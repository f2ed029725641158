import Access
import AgentRuntime
import AnalysisKit
import Inputs
import Storage

/// The settings under `inputs`, `agents` and `secrets`.
struct InputSettings: SettingGroup {
    private static let microUSDPerCent: Int64 = 10_000
    private static let numbers: [(key: String, range: ClosedRange<Int>, standard: Int, meaning: String)] = [
        (
            "inputs.upload_megabytes", 1...1 << 20, FileLimits().uploadBytes >> 20,
            "Maximum size of an upload, a downloaded file or a fetched repository."
        ),
        (
            "inputs.file_megabytes", 1...1 << 10, FileLimits().attachmentBytes >> 20,
            "Maximum size of one file of a task or a conversation."
        ),
        (
            "inputs.directory_megabytes", 1...1 << 20, FileLimits().packBytes >> 20,
            "Maximum compressed size of what one checkpoint stores of an agent's directory."
        ),
        (
            "inputs.quota_megabytes", 1...1 << 30, FileLimits().quotaBytes >> 20,
            "Maximum total size of one user's uploads, files, large checkpoints and large results."
        ),
        (
            "inputs.upload_hours", 1...87_600, Int(FileLimits().uploadLifetime / .seconds(3_600)),
            "How long an upload is kept after it was stored or last named in a task. Unfinished tasks keep it longer."
        ),
        (
            "inputs.findings_days", 1...3_650, Int(FileLimits().findingsLifetime / .seconds(86_400)),
            "How long findings that did not fit in a task's result are kept."
        ),
        (
            "inputs.unpacked_megabytes", 1...1 << 20, FetchLimits().unpackedBytes >> 20,
            "Maximum total size of the files in an uploaded or downloaded archive, or in a git commit."
        ),
        (
            "inputs.fetch_seconds", 1...86_400, Int(FetchLimits().time / .seconds(1)),
            "Time limit for one download or git fetch."
        ),
        (
            "agents.files", 1...100_000_000, Limits().files,
            "Maximum number of files that one step reads. The rest are reported as skipped."
        ),
        (
            "agents.file_megabytes", 1...1_024, Limits().fileBytes >> 20,
            "Maximum size of one source file. Larger files are reported as skipped."
        ),
        (
            "agents.total_megabytes", 1...1 << 20, Limits().totalBytes >> 20,
            "Maximum total size of the source files that one step reads."
        ),
        ("agents.data_megabytes", 1...1 << 20, Limits().dataBytes >> 20, "Maximum size of one table or log file."),
        ("agents.tool_seconds", 1...86_400, Int(WorkerLimits().toolTime / .seconds(1)), "Time limit for one tool."),
        ("agents.tool_cpu_seconds", 1...86_400, Int(WorkerLimits().processorSeconds), "CPU time limit for one tool."),
        (
            "agents.tool_megabytes", 256...1 << 20, Int(WorkerLimits().memoryBytes >> 20),
            "Memory limit for one tool process."
        ),
        (
            "agents.turns", 2...500, SourcePolicy().turns,
            "Maximum number of model calls of a step whose model reads files."
        ),
        (
            "agents.budget_cents", 1...1_000_000, Int(SourcePolicy().budgetMicroUSD / microUSDPerCent),
            "Budget of such a step in US cents, if its task has no budget_usd."
        ),
    ]

    static let all: [Setting] =
        numbers.map { Setting(key: $0.key, kind: .integer($0.range), standard: "\($0.standard)", meaning: $0.meaning) }
        + [
            Setting(
                key: "agents.send_source", kind: .flag, standard: "false",
                meaning: "Let models read the files of a task's input, with secrets masked, and write patches."),
            Setting(
                key: "inputs.scratch_directory", kind: .text, standard: "",
                meaning: "Where fetched input is kept while a step runs. Empty: $TMPDIR or /tmp."),
            Setting(
                key: "secrets.keyring_file", kind: .text, standard: "",
                meaning: "Keys that encrypt secrets, files, large checkpoints and resume data; the same on every node. "
                    + "Empty: the file `keyring` beside http.api_key_file. Without it, secrets are unavailable and "
                    + "the rest is stored unencrypted."),
        ]

    private let values: [String: Int]
    private let sendsSource: Bool
    let scratchDirectory: String
    private let keyring: String

    init(_ reader: inout SettingReader, files: SettingFiles) {
        values = Dictionary(uniqueKeysWithValues: Self.numbers.map { ($0.key, reader.integer($0.key)) })
        let (scratch, keyring) = (reader.text("inputs.scratch_directory"), reader.text("secrets.keyring_file"))
        for (key, path) in [("inputs.scratch_directory", scratch), ("secrets.keyring_file", keyring)]
        where !path.isEmpty && !files.canRead(path) {
            reader.report(key, "cannot be read: \(path)")
        }
        sendsSource = reader.flag("agents.send_source")
        scratchDirectory = scratch
        self.keyring = keyring
    }

    func keyringFile(beside apiKeyFile: String) -> String {
        keyring.isEmpty ? (apiKeyFile.lastIndex(of: "/").map { apiKeyFile[...$0] } ?? "") + "keyring" : keyring
    }

    private subscript(key: String) -> Int { values[key] ?? 0 }

    var files: FileLimits {
        var limits = FileLimits()
        (limits.uploadBytes, limits.quotaBytes) = (
            self["inputs.upload_megabytes"] << 20, self["inputs.quota_megabytes"] << 20
        )
        limits.attachmentBytes = self["inputs.file_megabytes"] << 20
        limits.packBytes = self["inputs.directory_megabytes"] << 20
        limits.uploadLifetime = .seconds(self["inputs.upload_hours"] * 3_600)
        limits.findingsLifetime = .seconds(self["inputs.findings_days"] * 86_400)
        return limits
    }

    var fetches: FetchLimits {
        var limits = FetchLimits()
        (limits.downloadBytes, limits.unpackedBytes) = (files.uploadBytes, self["inputs.unpacked_megabytes"] << 20)
        (limits.time, limits.entries) = (.seconds(self["inputs.fetch_seconds"]), reading.limits.entries)
        return limits
    }

    var reading: ReadingLimits {
        ReadingLimits(
            files: self["agents.files"], fileBytes: self["agents.file_megabytes"] << 20,
            totalBytes: self["agents.total_megabytes"] << 20, dataBytes: self["agents.data_megabytes"] << 20)
    }

    func sourcePolicy(under privacy: PrivacyPolicy) -> SourcePolicy {
        var policy = SourcePolicy()
        policy.sendsSource = sendsSource
        policy.turns = self["agents.turns"]
        policy.budgetMicroUSD = Int64(self["agents.budget_cents"]) * Self.microUSDPerCent
        let hidden = PIIKind.allCases.filter { kind in
            [TextDestination.providerEgress, .storedOutput].contains { privacy.redaction(of: kind, in: $0) != .keep }
        }
        let redactor = Redactor { hidden.contains($0) ? .replace : .keep }
        policy.redact = { redactor.redact($0) }
        policy.placeholders = hidden.map { $0.rawValue.uppercased() }.flatMap { ["<\($0)>", "<\($0):"] }
        return policy
    }

    var workers: WorkerLimits {
        var limits = WorkerLimits()
        limits.toolTime = .seconds(self["agents.tool_seconds"])
        limits.processorSeconds = UInt32(self["agents.tool_cpu_seconds"])
        limits.memoryBytes = UInt(self["agents.tool_megabytes"]) << 20
        return limits
    }
}

/// The agents' limits that are settings, in a form that tool processes can be sent.
struct ReadingLimits: Codable, Sendable {
    var files: Int
    var fileBytes: Int
    var totalBytes: Int
    var dataBytes: Int

    var limits: Limits {
        var limits = Limits()
        (limits.files, limits.fileBytes, limits.totalBytes, limits.dataBytes) = (
            files, fileBytes, totalBytes, dataBytes
        )
        limits.entries = max(limits.entries, 5 * files)
        return limits
    }
}

extension NodeConfiguration {
    var inputs: InputSettings { self[InputSettings.self] }
}
