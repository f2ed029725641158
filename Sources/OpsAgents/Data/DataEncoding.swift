import AnalysisKit

/// The text of data files, whatever their program has written it in. Excel writes UTF-16.
enum DataEncoding {
    /// The same text in UTF-8, without the mark that tells its encoding.
    /// - Throws: `unreadable` for what is no text, or has such a mark missing.
    static func utf8(_ bytes: [UInt8], named name: String) throws(AgentError) -> [UInt8] {
        let isLittleEndian = bytes.starts(with: [0xFF, 0xFE])
        var text = bytes
        if isLittleEndian || bytes.starts(with: [0xFE, 0xFF]) {
            let units = stride(from: 2, to: bytes.count - 1, by: 2).map { place -> UInt16 in
                let (first, second) = (UInt16(bytes[place]), UInt16(bytes[place + 1]))
                return isLittleEndian ? second << 8 | first : first << 8 | second
            }
            text = Array(String(decoding: units, as: UTF16.self).utf8)
        } else if bytes.starts(with: [0xEF, 0xBB, 0xBF]) {
            text.removeFirst(3)
        }
        guard !text.prefix(8_192).contains(0) else {
            throw .unreadable(path: name, reason: "is not text, or its encoding cannot be detected: save it as UTF-8")
        }
        return text
    }
}
