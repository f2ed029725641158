import AgentRuntime
import AnalysisKit
import Egress
import TextEncoding

/// Software or a service that a site gives away. Only what names itself, or leaves a sign that nothing else leaves.
struct Technology: Sendable, Hashable {
    var name: String
    /// As far as the site tells.
    var version: String?
    /// What it was seen in.
    var sign: String
    /// The server itself says so, in a header or the page's description: it could as well be silent.
    var isDeclared = false

    /// Each once, with a version if any sign has one.
    static func all(in site: SitePage) -> [Technology] {
        var found = declared(in: site) + headers(of: site.page) + cookies(of: site.page) + parts(of: site)
        var places: [String: Int] = [:]
        found = found.reduce(into: []) { kept, technology in
            guard let place = places[technology.name.lowercased()] else {
                places[technology.name.lowercased()] = kept.count
                return kept.append(technology)
            }
            if kept[place].version == nil, technology.version != nil { kept[place] = technology }
        }
        return found
    }

    // MARK: What names itself

    private static func declared(in site: SitePage) -> [Technology] {
        var found: [Technology] = []
        for name in ["server", "x-powered-by", "x-generator"] {
            for header in site.page.headers where header.name.lowercased() == name {
                found += products(header.value).map {
                    Technology(name: $0.name, version: $0.version, sign: "\(name): \(header.value)", isDeclared: true)
                }
            }
        }
        if let generator = site.metadata["generator"], let product = products(generator).first {
            found.append(
                Technology(
                    name: product.name, version: product.version, sign: "generator: \(generator)", isDeclared: true))
        }
        return found
    }

    /// `Apache/2.4.57 (Debian) PHP/8.2` and `WordPress 6.4.2` as names with their versions.
    static func products(_ text: String) -> [(name: String, version: String?)] {
        var products: [(name: String, version: String?)] = []
        var (depth, isOpen) = (0, false)
        for word in text.split(whereSeparator: { " ,;".contains($0) }) {
            // What follows describes it.
            if word == "-" { break }
            let isComment = depth > 0 || word.hasPrefix("(")
            depth += word.count { $0 == "(" } - word.count { $0 == ")" }
            if isComment {
                isOpen = false
            } else if let (name, version) = word.halves(at: "/"), !name.isEmpty {
                products.append((name, version.isEmpty ? nil : version))
                isOpen = false
            } else if isOpen, isVersion(word) {
                products[products.count - 1].version = String(word.drop { $0 == "v" || $0 == "V" })
                isOpen = false
            } else if isOpen {
                // `Phusion Passenger 6.0.4` is one.
                products[products.count - 1].name += " \(word)"
            } else {
                products.append((String(word), nil))
                isOpen = true
            }
        }
        return products.map { ($0.name.shortened(toBytes: 60), $0.version?.shortened(toBytes: 40)) }
    }

    private static func isVersion(_ word: Substring) -> Bool {
        word.drop { $0 == "v" || $0 == "V" }.first?.isNumber ?? false
    }

    // MARK: What leaves signs

    private static func headers(of page: WebPage) -> [Technology] {
        TechnologySigns.headers.compactMap { header, name in
            page.headers[header].map { _ in Technology(name: name, sign: "header \(header)") }
        }
    }

    private static func cookies(of page: WebPage) -> [Technology] {
        page.headers.filter { $0.name.lowercased() == "set-cookie" }.compactMap { header in
            guard let cookie = header.value.halves(at: "=")?.0.trimmed, let name = TechnologySigns.cookies[cookie]
            else {
                return nil
            }
            return Technology(name: name, sign: "cookie \(cookie)")
        }
    }

    private static func parts(of site: SitePage) -> [Technology] {
        var found: [Technology] = []
        for part in site.parts {
            let plain = part.lowercased()
            for (mark, name) in TechnologySigns.parts where plain.contains(mark) {
                found.append(Technology(name: name, sign: part.shortened(toBytes: 120)))
            }
            for (mark, name) in TechnologySigns.libraries {
                guard let version = version(of: mark, in: plain) else { continue }
                found.append(Technology(name: name, version: version, sign: part.shortened(toBytes: 120)))
            }
        }
        return found
    }

    /// `3.7.1` of `jquery-3.7.1.min.js`, `jquery@3.7.1/dist/` and `jquery/3.7.1/`.
    static func version(of library: String, in path: String) -> String? {
        let pieces = path.split(separator: "/", omittingEmptySubsequences: false)
        for start in pieces.indices where pieces[start].hasPrefix(library) {
            let rest = pieces[start...].joined(separator: "/")
            guard let mark = rest.dropFirst(library.count).first, "-@/".contains(mark) else { continue }
            let version = rest.dropFirst(library.count + 1).prefix { $0.isNumber || $0 == "." }
            let numbers = version.split(separator: ".")
            if numbers.count >= 2 { return numbers.joined(separator: ".") }
        }
        return nil
    }
}
