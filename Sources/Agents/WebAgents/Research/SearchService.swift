import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// A public search that needs no account. Pure: makes the request, reads the answer.
enum SearchService: String, CaseIterable, Sendable {
    case arxiv, github, npm, crates

    /// The parameter that puts another address in its place, such as a mirror's.
    var parameter: String { "\(rawValue)_url" }

    var title: String {
        switch self {
        case .arxiv: "arXiv"
        case .github: "GitHub"
        case .npm: "npm"
        case .crates: "crates.io"
        }
    }

    private var base: String {
        switch self {
        case .arxiv: "https://export.arxiv.org"
        case .github: "https://api.github.com"
        case .npm: "https://registry.npmjs.org"
        case .crates: "https://crates.io"
        }
    }

    /// - Throws: `invalidInput` where the address in `arguments` is none.
    func request(_ question: String, _ arguments: JSONValue, limits: Limits) throws(AgentError) -> WebRequest {
        let words = Words.of(question).prefix(10).map(PercentEncoding.encode)
        let (all, limit) = (words.joined(separator: "+"), limits.web.searchHits)
        let path =
            switch self {
            case .arxiv:
                "/api/query?search_query=\(words.map { "all:\($0)" }.joined(separator: "+AND+"))&max_results=\(limit)"
            case .github: "/search/repositories?q=\(all)&per_page=\(limit)"
            case .npm: "/-/v1/search?text=\(all)&size=\(limit)"
            case .crates: "/api/v1/crates?q=\(all)&per_page=\(limit)"
            }
        var base = arguments[parameter]?.stringValue ?? base
        while base.hasSuffix("/") { base.removeLast() }
        do throws(PolicyDenial) {
            var request = WebRequest(try EgressURL(base + path))
            if self == .github { request.headers = [HTTPHeader("accept", "application/vnd.github+json")] }
            return request
        } catch {
            throw .invalidInput([
                FieldError(field: "parameters.\(parameter)", message: "is not a valid URL: \(error)")
            ])
        }
    }

    /// What was found, best first; nil for an answer that is not this service's.
    func hits(_ page: WebPage, limits: Limits) -> [ReadablePage]? {
        if self == .arxiv {
            guard let feed = MarkupElement.xml(page.body, limits: limits), feed.name == "feed" else { return nil }
            return feed.elements("entry").prefix(limits.web.searchHits).map { entry in
                func text(_ name: String) -> String { entry.elements(name).first?.text ?? "" }
                let year = text("published").prefix(4)
                return ReadablePage(title: "\(text("title")) (\(year))", address: text("id"), text: text("summary"))
            }
        }
        guard let answer = try? AgentJSON.decode(JSONValue.self, from: page.body) else { return nil }
        let list = (answer["items"] ?? answer["objects"] ?? answer["crates"])?.arrayValue
        return list?.prefix(limits.web.searchHits).compactMap { hit($0["package"] ?? $0) }
    }

    private func hit(_ item: JSONValue) -> ReadablePage? {
        guard let name = item["full_name"]?.stringValue ?? item["name"]?.stringValue else { return nil }
        let facts: String
        let address: String
        switch self {
        case .arxiv: return nil
        case .github:
            address = item["html_url"]?.stringValue ?? "https://github.com/\(name)"
            let isArchived = item["archived"] == true
            facts = "\(count(item["stargazers_count"])) stars\(isArchived ? ", archived" : "")"
        case .npm:
            address = item["links"]?["npm"]?.stringValue ?? "https://www.npmjs.com/package/\(name)"
            facts = item["version"]?.stringValue ?? ""
        case .crates:
            address = "https://crates.io/crates/\(name)"
            facts = "\(count(item["downloads"])) downloads"
        }
        let text = item["description"]?.stringValue?.split(whereSeparator: \.isWhitespace).joined(separator: " ") ?? ""
        return ReadablePage(title: facts.isEmpty ? name : "\(name) (\(facts))", address: address, text: text)
    }

    private func count(_ value: JSONValue?) -> String {
        Grouped.count(value?.integerValue.map { Int(clamping: $0) } ?? 0)
    }
}
