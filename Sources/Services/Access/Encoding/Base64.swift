import FoundationEssentials

/// Base 64 without padding (RFC 4648). Of several texts for the same bytes, which other readers take, one is taken
/// here: a token that was changed is another token.
enum Base64 {
    static func text(_ bytes: some Collection<UInt8>) -> String {
        String(Data(bytes).base64EncodedString().prefix { $0 != "=" })
    }

    static func bytes(_ text: some Collection<UInt8>) -> [UInt8]? {
        let padding = repeatElement(UInt8(ascii: "="), count: (4 - text.count % 4) % 4)
        guard let data = Data(base64Encoded: Data(text) + padding), Self.text(data).utf8.elementsEqual(text) else {
            return nil
        }
        return [UInt8](data)
    }

    // MARK: With the alphabet for URLs

    static func urlText(_ bytes: some Collection<UInt8>) -> String {
        let characters = text(bytes).utf8.map { byte in
            switch byte {
            case UInt8(ascii: "+"): UInt8(ascii: "-")
            case UInt8(ascii: "/"): UInt8(ascii: "_")
            default: byte
            }
        }
        return String(decoding: characters, as: UTF8.self)
    }

    static func bytes(urlText text: some Collection<UInt8>) -> [UInt8]? {
        if text.contains(UInt8(ascii: "+")) || text.contains(UInt8(ascii: "/")) { return nil }
        return bytes(
            text.map { byte in
                switch byte {
                case UInt8(ascii: "-"): UInt8(ascii: "+")
                case UInt8(ascii: "_"): UInt8(ascii: "/")
                default: byte
                }
            })
    }
}
