import JSON

/// Extracts the free text for a custom tool from the arguments `{"input": "…"}` while they arrive.
struct CustomToolInput {
    private static let opening = Array(#"{"input":""#.utf8)
    private static let quote = [UInt8(ascii: "\"")]
    private static let limits = JSONLimits(stringBytes: .max, takesNUL: true)
    /// A cut escape is shorter. More undecodable text means that the string has ended.
    private static let undecodedBytes = 4_096

    private var head: [UInt8] = []
    private var pending: [UInt8] = []
    private var returnedBytes = 0

    /// Returns the text that this piece completes, which may be empty.
    mutating func append(_ piece: String) -> String {
        var bytes = Array(piece.utf8)[...]
        while head.count < Self.opening.count, let byte = bytes.popFirst() {
            if byte > UInt8(ascii: " ") { head.append(byte) }
        }
        guard head == Self.opening, pending.count < Self.undecodedBytes else { return "" }
        pending += bytes
        guard let text = (try? JSONReader.read(Self.quote + pending + Self.quote, limits: Self.limits))?.stringValue
        else { return "" }
        pending = []
        returnedBytes += text.utf8.count
        return text
    }

    func rest(of whole: String) -> String { String(decoding: whole.utf8.dropFirst(returnedBytes), as: UTF8.self) }
}
