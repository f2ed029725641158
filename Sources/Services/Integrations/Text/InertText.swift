/// Breaks up what platforms recognize in rendered text, where no escape reaches: mentions, URLs and issue references.
enum InertText {
    /// A zero-width space.
    static let separator: Unicode.Scalar = "\u{200B}"

    /// Leaves e-mail addresses as they are.
    static func withoutMentions(_ text: String) -> String {
        separating(text) { before, _ in before.last == "@" && before.dropLast().last?.isAlphanumeric != true }
    }

    /// Also covers a pattern that the following text could complete.
    static func withoutReferences(_ text: String) -> String {
        separating(text) { before, next in
            let mayPrecedeNumber = next.map { $0 >= "0" && $0 <= "9" } ?? true
            switch before.last {
            case "@": return true
            case "#": return mayPrecedeNumber
            // Gitea's reference to a pull request.
            case "!": return mayPrecedeNumber && next != nil
            case "-": return mayPrecedeNumber && ends(before, with: "gh-")
            case ":": return next == nil || next == "/" || ends(before, with: "mailto:")
            case "w", "W":
                if ends(before, with: "www") { return next == nil || next == "." }
                return next == "." && before.count < 3 && before.allSatisfy { $0 == "w" || $0 == "W" }
            default: return false
            }
        }
    }

    private static func ends(_ scalars: ArraySlice<Unicode.Scalar>, with suffix: String) -> Bool {
        String(String.UnicodeScalarView(scalars.suffix(suffix.utf8.count))).lowercased() == suffix
    }

    private static func separating(
        _ text: String, where isNeeded: (ArraySlice<Unicode.Scalar>, Unicode.Scalar?) -> Bool
    ) -> String {
        let scalars = Array(text.unicodeScalars)
        var result = ""
        for index in scalars.indices {
            result.unicodeScalars.append(scalars[index])
            let next = index + 1 < scalars.count ? scalars[index + 1] : nil
            if next != separator, next != " ", isNeeded(scalars[...index], next) {
                result.unicodeScalars.append(separator)
            }
        }
        return result
    }
}
