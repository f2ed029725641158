/// The name of a version of a worker's code.
public enum WorkerVersion {
    public static let bytes = 1...128
    public static let pattern = "[A-Za-z0-9][A-Za-z0-9._+:@/-]{0,127}"
    public static let expectation =
        "1 to 128 characters of A-Z, a-z, 0-9 and . _ + - : @ /, starting with a letter or digit"

    public static func isValid(_ text: String) -> Bool {
        guard bytes.contains(text.utf8.count) else { return false }
        return text.utf8.enumerated().allSatisfy { place, byte in
            switch byte {
            case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "a")...UInt8(ascii: "z"):
                true
            default: place > 0 && "._+-:@/".utf8.contains(byte)
            }
        }
    }

    static func isValidOrEmpty(_ text: String) -> Bool { text.isEmpty || isValid(text) }
}
