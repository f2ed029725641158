import APICore
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Raft
import Telemetry

extension AccountRoutes {
    /// `POST /api/v1/auth/login`
    func logIn(_ call: Call) async throws(Problem) -> Answer {
        answer(try await accounts.logIn(call, limits))
    }

    /// `POST /api/v1/auth/refresh`
    func refreshLogin(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["refresh_token"])
        let token = fields.requiredText("refresh_token", 1...limits.tokenBytes)
        try fields.check()
        do throws(AccessFailure) {
            return answer(try await accounts.refresh(token, from: call.origin))
        } catch {
            if case .refused = error { note(.refused, "", call) }
            throw Problem(error)
        }
    }

    /// `POST /api/v1/auth/logout`: the tokens of this login are worth nothing from now on, on any node.
    func logOut(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["everywhere"])
        let isEverywhere = fields.flag("everywhere") ?? false
        try fields.check()
        do throws(AccessFailure) {
            try await accounts.logOut(call.caller, everywhere: isEverywhere, act: call.act("user/\(call.caller.name)"))
        } catch {
            throw Problem(error)
        }
        return nothing()
    }

    /// `POST /api/v1/auth/ws-ticket`
    func createTicket(_ call: Call) async throws(Problem) -> Answer {
        _ = try fields(of: call, known: [])
        let ticket: String
        do throws(AccessFailure) {
            ticket = try accounts.issueTicket(for: call.caller)
        } catch {
            throw Problem(error)
        }
        return secret(.json(status: 201) { $0.field("ticket", ticket) })
    }

    /// `GET /.well-known/jwks.json`
    func readKeySet(_ call: Call) async throws(Problem) -> Answer {
        var answer = Answer.json(Array(accounts.publicKeys.utf8))
        answer.headers[.cacheControl] = "public, max-age=\(limits.keySetSeconds)"
        return answer
    }

    func answer(_ tokens: TokenPair) -> Answer {
        // The names are those of OAuth 2.0 (RFC 6749 §5.1).
        secret(
            .json { json in
                json.field("access_token", tokens.accessToken)
                json.field("token_type", "Bearer")
                json.field("expires_in", tokens.expiresInSeconds)
                json.field("refresh_token", tokens.refreshToken)
                json.field("user", object: tokens.user.write)
            })
    }

    /// Nobody on the way may keep it.
    func secret(_ answer: Answer) -> Answer {
        var answer = answer
        answer.headers[.cacheControl] = "no-store"
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}

extension AccessControl {
    /// Logs in with the name and password in the request's body.
    func logIn(_ call: Call, _ limits: APILimits) async throws(Problem) -> TokenPair {
        var fields = try BodyFields(of: call, known: ["name", "password"], limits)
        let name = fields.requiredText("name", 1...limits.userNameBytes)
        let password = fields.requiredText("password", 1...limits.passwordBytes)
        try fields.check()
        do throws(AccessFailure) {
            return try await logIn(name: name, password: password, from: call.origin)
        } catch {
            var problem = Problem(error)
            if case .refused(.invalid) = error { problem.detail = "wrong user name or password" }
            throw problem
        }
    }
}
