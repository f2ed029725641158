/// How links name the headings of a document.
///
/// Renderers make names alike but not equally: small letters, blanks as hyphens, signs left out, a number behind a name
/// that is taken. Names are compared without what they differ in, so that a link is only called dead where it is for
/// all.
enum MarkdownAnchor {
    /// The part of a name in which renderers agree.
    static func key(_ name: String) -> String {
        var key = ""
        for scalar in name.lowercased().unicodeScalars {
            if scalar == "-" || scalar == " " || scalar == "_" {
                if !key.isEmpty, key.last != "-" { key += "-" }
            } else if scalar.properties.isAlphabetic || scalar.properties.numericType != nil {
                key.unicodeScalars.append(scalar)
            }
        }
        return key.hasSuffix("-") ? String(key.dropLast()) : key
    }

    /// The names that were given so far.
    struct Names {
        private var counts: [String: Int] = [:]

        /// The names of one more heading. `{#name}` at its end gives it another.
        mutating func take(heading: String) -> [String] {
            var names: [String] = []
            var text = heading
            if heading.hasSuffix("}"), let mark = heading.lastIndex(of: "{") {
                names.append(MarkdownAnchor.key(String(heading[mark...])))
                text = String(heading[..<mark])
            }
            let key = MarkdownAnchor.key(text)
            let earlier = counts[key, default: 0]
            counts[key] = earlier + 1
            names.append(earlier == 0 ? key : "\(key)-\(earlier)")
            return names
        }
    }
}
