/// The labels that a task's creator gives it.
public enum TaskTags {
    public static let maximumCount = 16
    public static let maximumBytes = 64
    public static let pattern = "[A-Za-z0-9._:=/@+-]{1,\(maximumBytes)}"
    public static let expectation = "1 to \(maximumBytes) letters, digits and . _ : = / @ + -"

    private static let alphabet = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:=/@+-".utf8)

    public static func isValid(_ tag: String) -> Bool {
        (1...maximumBytes).contains(tag.utf8.count) && tag.utf8.allSatisfy(alphabet.contains)
    }

    public static func areValid(_ tags: [String]) -> Bool { tags.count <= maximumCount && tags.allSatisfy(isValid) }
}
