import Digests
import Egress
import JSON
import TextEncoding

/// The HTML comments at the very start of a body that AMAS wrote, where no parameter's text can be.
///
/// Anyone can copy a published marker. So a second comment binds it to its object with the webhook secret, and an event
/// reports the marker only if that proof holds.
enum GitHubMarker {
    /// What a marker is bound to, as far as it is known before the object exists.
    enum Subject {
        case issue(title: String)
        case pullRequest(head: String)
        case comment(number: String)
        case review(number: String)

        fileprivate var text: String {
            switch self {
            case .issue(let title): "issue \(title)"
            case .pullRequest(let head): "pull \(head.lowercased())"
            case .comment(let number): "comment \(number)"
            case .review(let number): "review \(number)"
            }
        }
    }

    /// GitHub takes 65,536 characters.
    static let textBytes: Int = 65_000
    private static let opening: String = "<!-- amas:"

    static func body(
        _ markdown: String?, _ subject: Subject, in repository: GitHubRepository, _ input: ActionInput
    ) -> JSONValue {
        let text = MarkdownText.github(markdown ?? "", limitBytes: textBytes)
        return "\(head(input.marker, subject, repository, input.account))\n\n\(text)"
    }

    /// Whether an issue, comment or review was written by this delivery.
    static func isOn(_ item: JSONValue, _ input: ActionInput) -> Bool {
        let author = input.config.text("bot_user")?.lowercased()
        return item.text("body")?.hasPrefix("\(opening)\(input.marker) -->") == true
            && (author == nil || item.text("user.login")?.lowercased() == author)
    }

    static func proved(
        in body: String?, _ subject: Subject, in repository: GitHubRepository, _ account: Account
    ) -> String? {
        guard let body, body.hasPrefix(opening) else { return nil }
        let marker = String(body.dropFirst(opening.count).prefix(32))
        let expected = Array(head(marker, subject, repository, account).utf8)
        return KeyedHash.areEqual(Array(body.utf8.prefix(expected.count)), expected) ? marker : nil
    }

    private static func head(
        _ marker: String, _ subject: Subject, _ repository: GitHubRepository, _ account: Account?
    ) -> String {
        let comment = "\(opening)\(marker) -->"
        guard let secret = account?["webhook_secret"] else { return comment }
        let message = "amas marker \(marker) \(repository.name.lowercased()) \(subject.text)"
        let code = KeyedHash.code(key: Array(secret.reveal().utf8), Array(message.utf8))
        return "\(comment)<!-- proof:\(Hexadecimal.text(code.prefix(16))) -->"
    }
}
