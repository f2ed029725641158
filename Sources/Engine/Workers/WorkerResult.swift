package import AgentRuntime
import JSON
import TextEncoding

/// What a worker has returned, after redaction, and the forms in which a step's result can hold it.
package struct WorkerResult: Sendable {
    /// How much of a string also serves as the task's output.
    package static let copiedOutputBytes = 16 << 10
    /// The encoded bytes of a result that leave room for the rest of its command.
    package static let commandBytes = 1_000 << 10
    private static let shortOutputBytes = 1 << 10
    private static let inlineBytes: UInt64 = 1 << 20

    /// JSON.
    package let data: [UInt8]
    let summary: String?
    let output: String?
    /// The start of the value, if that is a string.
    private let text: String?
    let quality: Double
    /// Nil unless redaction has changed the value, the summary or the output.
    package var unredacted: UnredactedResult?

    package init(data: [UInt8], summary: String?, output: String?, text: String?, quality: Double) {
        self.data = data
        self.summary = summary
        self.output = output
        self.text = text
        self.quality = quality
    }

    /// The forms with the value in `data`, the fullest first. None if the value alone is too large.
    package func inline(within limit: UInt64) -> [WorkerOutcome] {
        data.count <= min(limit, Self.inlineBytes) ? outcomes(file: nil) : []
    }

    /// The fullest first: an output that only repeats the value gives way to the value.
    var outputs: [String] {
        if let output { return [output] }
        return text.map { [$0, $0.cut(toBytes: Self.shortOutputBytes), ""] } ?? [""]
    }

    var headline: String {
        let headline = summary ?? AgentResult.summary(of: output ?? text ?? "")
        return headline.isEmpty ? "Completed by a worker." : headline
    }

    /// One for each of `outputs`.
    package func outcomes(file: AgentResult.DataFile?) -> [WorkerOutcome] {
        let headline = headline
        return outputs.map { output in
            .result(
                data: file == nil ? data : Array("null".utf8), file: file, summary: headline, output: output,
                quality: quality)
        }
    }
}

extension AgentResult.DataFile {
    /// Nil unless the value of this result is in the file store.
    package init?(inResult result: [UInt8]) {
        guard let member = RawJSON.member("data_file", of: result),
            let file = try? AgentJSON.decode(Self.self, from: member)
        else { return nil }
        self = file
    }
}
