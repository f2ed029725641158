/// Removes the identifiers of the operator's vendor account from an error text, because callers see the text.
enum AccountMask {
    private static let replacement = "***"
    private static let awsAccountDigits = 12
    private static let shortestPrefixedID = 12
    private static let prefixes = ["org-", "org_", "proj_"]
    private static let labels = ["projects/", "project_number:", "subscriptions/"]

    static func apply(to text: String) -> String {
        var result = ""
        var rest = text[...]
        while !rest.isEmpty {
            let word = rest.prefix(while: isWordCharacter)
            let separator = rest[word.endIndex...].prefix { !isWordCharacter($0) }
            result += isIdentifier(word, after: result) ? replacement : String(word)
            result += separator
            rest = rest[separator.endIndex...]
        }
        return result
    }

    private static func isWordCharacter(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || character == "-" || character == "_"
    }

    private static func isIdentifier(_ word: Substring, after text: String) -> Bool {
        if labels.contains(where: { text.hasSuffix($0) }) { return true }
        if word.count >= shortestPrefixedID, prefixes.contains(where: { word.hasPrefix($0) }) { return true }
        return text.hasSuffix(":") && word.count == awsAccountDigits && word.allSatisfy(\.isNumber)
    }
}
