import AnalysisKit

/// How links name the headings of a document.
///
/// GitHub, GitLab and MkDocs use lower case, turn spaces into hyphens, keep underscores, remove other punctuation and
/// number repeated headings. They differ in repeated and outer hyphens, so those are not compared.
enum MarkdownAnchor {
    /// Whether a link's fragment names one of the anchors.
    /// - Parameter ignoringPunctuation: for site generators, which each treat punctuation in their own way.
    static func matches(_ fragment: String, in anchors: Set<String>, ignoringPunctuation: Bool) -> Bool {
        if anchors.contains(fragment.lowercased()) { return true }
        let name = key(fragment)
        if ignoringPunctuation {
            let letters = name.filter { $0.isLetter || $0.isNumber }
            return anchors.contains { anchor in anchor.filter { $0.isLetter || $0.isNumber } == letters }
        }
        guard !fragment.utf8.contains(where: { Ascii.isSign($0) && !"-_".utf8.contains($0) }) else { return false }
        if anchors.contains(name) { return true }
        // MkDocs numbers a repeated heading as `name_1`.
        guard let mark = name.lastIndex(of: "_"), let number = Int(name[mark...].dropFirst()) else { return false }
        return anchors.contains(String(name[..<mark])) && anchors.contains("\(name[..<mark])-\(number)")
    }

    /// The part of a name in which renderers agree.
    static func key(_ name: String) -> String {
        var key = ""
        for scalar in name.lowercased().unicodeScalars {
            if scalar == "-" || scalar == " " {
                if !key.isEmpty, key.last != "-" { key += "-" }
            } else if scalar == "_" || scalar.properties.isAlphabetic || scalar.properties.numericType != nil {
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
            if heading.hasSuffix("}"), let mark = heading.lastIndex(of: "{"),
                heading[mark...].dropFirst().first.map({ "#:. /".contains($0) }) == true
            {
                let words = heading[mark...].split { "{} ".contains($0) }
                names += words.filter { $0.hasPrefix("#") }.map { $0.dropFirst().lowercased() }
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
