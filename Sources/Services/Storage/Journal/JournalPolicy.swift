import JSON
public import Secrets
import TextEncoding

/// What a node stores in journals, and how.
public struct JournalPolicy: Sendable {
    /// A larger value is shown by its beginning.
    static let valueBytes = 64 << 10
    private static let previewBytes = 4 << 10

    /// Removes from a text what the privacy policy does not let the cluster store.
    public var redact: @Sendable (String) -> String = { $0 }
    public var recordsPrompts = false
    /// For the log lines of all tasks of one user.
    public var logQuotaBytes: Int = FileLimits().quotaBytes
    /// How long a task can be resumed after it failed.
    public var resumeDays = 14
    public var resumePeriod: Duration { .seconds(resumeDays * 86_400) }
    /// Seals unredacted values. Nil: they are stored as they are.
    public var vault: SecretVault?

    public init() {}

    public func redacted(json: [UInt8]) -> [UInt8] { RawJSON.replacingStrings(in: json, with: redact) }

    /// Redacts before it cuts, because the privacy policy would not recognise half a credential.
    public func redacted(_ text: String, cutTo bytes: Int) -> String {
        redact(text.cut(toBytes: bytes + Self.previewBytes)).cut(toBytes: bytes)
    }

    /// The content of a checkpoint with this value: `value`, or `value_preview` for a large one.
    public func content(ofValue value: some Collection<UInt8>) -> [UInt8] {
        JSONWriter.document(capacity: min(value.count, Self.valueBytes) + 32) { json in
            json.object { json in
                guard value.count > Self.valueBytes else {
                    return json.field("value", raw: redacted(json: Array(value)))
                }
                var cut = Array(value.prefix(Self.valueBytes))
                // The cut must not split an escape, and the quote closes a string that it has left open.
                while cut.suffix(6).contains(UInt8(ascii: "\\")) { cut.removeLast() }
                let start = redacted(json: cut + [UInt8(ascii: "\"")])
                json.field("value_preview", String(decoding: start.prefix(Self.previewBytes), as: UTF8.self))
            }
        }
    }
}
