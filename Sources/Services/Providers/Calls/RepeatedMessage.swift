import Glibc

/// Most messages of a stream are the one before with another piece of text in it. Such a one is read by comparing bytes,
/// at a fraction of what its JSON costs.
struct RepeatedMessage: Sendable {
    private var message: [UInt8] = []
    /// Where the text stands, inside its quotes.
    private var place = 0..<0

    /// The text of a message that is the learned one but for its text; nil for any other.
    func text(of other: [UInt8]) -> String? {
        let tail = message.count - place.upperBound
        let end = other.count - tail
        guard end > place.lowerBound, !place.isEmpty else { return nil }
        return message.withUnsafeBytes { known in
            other.withUnsafeBytes { bytes in
                guard let known = known.baseAddress, let start = bytes.baseAddress,
                    memcmp(known, start, place.lowerBound) == 0,
                    memcmp(known + place.upperBound, start + end, tail) == 0
                else { return nil }
                let text = bytes[place.lowerBound..<end]
                return text.allSatisfy(RepeatedMessage.isPlain) ? String(decoding: text, as: UTF8.self) : nil
            }
        }
    }

    /// Keeps a message that added this text and nothing else, if the text stands in it as it is and only once: then that
    /// is where it came from. Else the one that is known stays.
    mutating func learn(_ message: [UInt8], _ text: String) {
        let quoted = Array("\"\(text)\"".utf8)
        guard !text.isEmpty, !message.contains(UInt8(ascii: "\\")) else { return }
        let starts = message.withUnsafeBufferPointer { bytes in
            (0...max(0, bytes.count - quoted.count)).filter { start in
                bytes[start] == quoted[0] && bytes[start...].starts(with: quoted)
            }
        }
        guard starts.count == 1 else { return }
        self.message = message
        place = (starts[0] + 1)..<(starts[0] + quoted.count - 1)
    }

    /// Whether a byte inside a JSON string stands for itself.
    private static func isPlain(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
    }
}
