import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import Orchestration
import Providers
import TextEncoding

/// The headers with which a client attributes a model call.
enum UsageHeaders {
    static let tags = HTTPField.Name.known("X-Amas-Tags")
    static let team = HTTPField.Name.known("X-Amas-Team")
    private static let mostTags = 8
    private static let tagBytes = 64

    static var descriptions: [ParameterDescription] {
        let tag = "[A-Za-z0-9._:=/@+-]{1,\(tagBytes)}"
        return [
            .init(
                tags.rawName, "Tags for the usage ledger, separated by commas.",
                Schemas.text(matching: "^\(tag)([ \\t]*,[ \\t]*\(tag)){0,\(mostTags - 1)}$", example: "ci,project:web")),
            .init(team.rawName, "Which of the caller's teams pays for the call.", Schemas.teamName),
        ]
    }

    fileprivate static func tags(of call: Call) throws(Problem) -> [String] {
        guard let text = call.header(tags) else { return [] }
        let list = text.split(separator: ",", omittingEmptySubsequences: false).map { String($0.trimmed) }
        let areValid = list.allSatisfy { tag in
            (1...tagBytes).contains(tag.utf8.count)
                && tag.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._:=/@+-".contains($0)) }
        }
        guard areValid, list.count <= mostTags else {
            throw .badRequest(
                tags.rawName,
                "must be 1 to \(mostTags) tags separated by commas, each 1 to \(tagBytes) letters, digits and . _ : = / @ + -"
            )
        }
        return Set(list).sorted()
    }
}

extension RequestHandler {
    /// Who pays for the model calls of a request.
    func account(of call: Call) throws(Problem) -> SpendingAccount {
        let caller = call.caller
        let tags = try UsageHeaders.tags(of: call)
        let team = call.header(UsageHeaders.team)
        do throws(TeamRefusal) {
            try caller.checkBinding(to: team)
        } catch {
            throw Problem(.forbidden, error.reason)
        }
        if let team, !caller.teams.contains(team) {
            throw Problem(.forbidden, "X-Amas-Team must name a team that the caller is a member of")
        }
        var account = SpendingAccount(tenant: caller.tenant, principal: caller.name)
        switch caller.credential {
        case .operatorKey:
            account.keyID = "operator"
            if !tags.isEmpty { account.attribution = Attribution(tags: tags) }
            return account
        case .lease(_, let step):
            let state = cluster.state
            let job = LeaseToken(authorization: call.modelCredential)?.readableJob(in: state)
            if let place = job?.backtestPlace, let backtest = state.backtest(place.backtest) {
                return state.account(of: backtest, tags: tags)
            }
            guard let account = job.flatMap({ state.account(ofStep: step, of: $0.task.key, tags: tags) }) else {
                throw Problem(.unauthenticated, "the lease has ended")
            }
            return account
        case .apiKey(let id): account.keyID = id
        case .login, .identityProvider: break
        }
        account.attribution = cluster.state.attribution(
            tenant: caller.tenant, keyID: account.keyID, teams: caller.teams, requestedTeam: team, tags: tags)
        return account
    }
}

extension Principal {
    var seesAllUsage: Bool { roles.contains(.admin) || may(.readUsers) }
}

extension Problem {
    init(_ refusal: QuotaRefusal) {
        switch refusal {
        case .budget(let text):
            self.init(.insufficientQuota, text)
            // The OpenAI and Anthropic SDKs would repeat a 429.
            headers[.known("X-Should-Retry")] = "false"
        case .model(let text): self.init(.forbidden, text)
        case .throttled(let text, let wait):
            self.init(.rateLimited, text)
            retryAfterSeconds = UInt64((wait / .seconds(1)).rounded(.up))
        }
    }
}
