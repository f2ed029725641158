import Egress
import JSON

/// A repository that the integration's settings allow.
struct GitHubRepository: Sendable {
    static let parameter: Field = Field("repository", .text, "`owner/name`. Optional if just one is configured.")

    /// `owner/name`, safe in a URL.
    let name: String
    let config: Config

    /// Nil if the name is malformed or not allowed.
    init?(_ name: String, _ config: Config) {
        guard Self.isPattern(name), !name.hasSuffix("*") else { return nil }
        (self.name, self.config) = (name, config)
        let allowed = Self.patterns(config).map { $0.lowercased() }
        guard allowed.contains(name.lowercased()) || allowed.contains("\(owner.lowercased())/*") else { return nil }
    }

    init(_ input: ActionInput) throws {
        let patterns = Self.patterns(input.config)
        let only = patterns.count == 1 && !patterns[0].hasSuffix("*") ? patterns[0] : nil
        guard let name = input.text("repository") ?? only else {
            throw Refusal("parameters.repository is required unless config.repositories names just one")
        }
        guard let repository = GitHubRepository(name, input.config) else {
            throw Refusal("repository \(name.line(limitedTo: 140)) is not in config.repositories")
        }
        self = repository
    }

    static func patterns(_ config: Config) -> [String] { config.values.list("repositories").compactMap(\.stringValue) }

    static func isPattern(_ text: String) -> Bool {
        func isName(_ part: String) -> Bool {
            part.isWord(allowing: "._-") && part.utf8.count <= 100 && part != "." && part != ".."
        }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        return parts.count == 2 && isName(parts[0]) && (parts[1] == "*" || isName(parts[1]))
    }

    /// A full SHA-1 or SHA-256 commit id. All zeros mean that there is no commit.
    static func commit(_ text: String?) -> String? {
        guard let text, text.isHexadecimal(digits: 40, 64), text.contains(where: { $0 != "0" }) else { return nil }
        return text.lowercased()
    }

    var owner: String { String(name.prefix { $0 != "/" }) }

    func gitTarget(commit: String) -> String { "git+\(config.gitURL)/\(name).git#\(commit)" }

    func get(_ path: String, expecting: Set<Int> = []) -> PlatformRequest {
        PlatformRequest(.get, "/repos/\(name)\(path)", headers: config.githubHeaders, expecting: expecting)
    }

    func send(_ method: HTTPMethod, _ path: String, _ json: JSONValue, expecting: Set<Int> = []) -> PlatformRequest {
        PlatformRequest(
            method, "/repos/\(name)\(path)", headers: config.githubHeaders, json: json, expecting: expecting)
    }

    /// Reads a list page by page until `match` returns a step. Only a list that was read to its end proves absence.
    /// - Parameter member: the member of the response that holds the list, if it is an object.
    func find(
        in path: String, member: String? = nil, page: Int = 1, seen: Int = 0,
        match: @escaping @Sendable (JSONValue) -> Step?
    ) -> Step {
        .read(get(Self.paged(path, page))) { response in
            guard let items = (member.flatMap { response.json[$0] } ?? response.json).arrayValue else {
                return .unreadableList
            }
            for item in items { if let step = match(item) { return step } }
            guard Self.hasMore(response, count: items.count, before: seen) else { return .absent }
            guard page < Stage.maximumPages else { return .tooManyPages }
            return find(in: path, member: member, page: page + 1, seen: seen + items.count, match: match)
        }
    }

    /// Reads a list of at most 30 pages.
    func list(
        _ path: String, page: Int = 1, before: [JSONValue] = [], then: @escaping @Sendable ([JSONValue]) -> Step
    ) -> Step {
        .read(get(Self.paged(path, page))) { response in
            let items = response.json.arrayValue ?? []
            return page < 30 && Self.hasMore(response, count: items.count, before: before.count)
                ? list(path, page: page + 1, before: before + items, then: then) : then(before + items)
        }
    }

    /// Gitea's name for `per_page` is `limit`.
    private static func paged(_ path: String, _ page: Int) -> String {
        path.withQuery(["per_page": "100", "limit": "100", "page": String(page)])
    }

    /// Gitea may use smaller pages than requested, and reports only a total for some lists.
    private static func hasMore(_ response: PlatformResponse, count: Int, before: Int) -> Bool {
        if response.headers["Link"]?.contains("rel=\"next\"") == true { return true }
        let total = (response.headers["X-Total-Count"] ?? response.json.text("total_count")).flatMap { Int($0) }
        return count > 0 && before + count < total ?? 0
    }
}
