import ClusterState
import Egress
import Integrations
import JSON
import SwiftProtobuf
import Synchronization

/// Access tokens that any node may obtain at any time, by integration.
final class TokenCache: Sendable {
    let tokens = Mutex<[String: (secretRevision: UInt64, token: Credentials.Token)]>([:])
}

extension PlatformSession {
    /// A token that has not expired and is not the rejected one.
    mutating func token(
        _ request: TokenRequest, of integration: Integration, rejected: String?
    ) async throws(Setback) -> Credentials.Token {
        if request.spendsRefreshToken { return try await refreshedToken(of: integration, rejected: rejected) }
        let revision = automation.log.state.secret(tenant: tenant, name: integration.secretName)?.revision ?? 0
        if let known = automation.tokens.tokens.withLock({ $0[integration.id] }), known.secretRevision == revision,
            isUsable(known.token, rejected)
        {
            return known.token
        }
        let token = try await obtain(request, of: integration).token
        automation.tokens.tokens.withLock { $0[integration.id] = (revision, token) }
        return token
    }

    private func isUsable(_ token: Credentials.Token, _ rejected: String?) -> Bool {
        token.value != rejected && token.expiresWall ?? .max > automation.now
    }

    private mutating func obtain(
        _ request: TokenRequest, of integration: Integration, before deadline: ContinuousClock.Instant? = nil
    ) async throws(Setback) -> (token: Credentials.Token, refreshToken: Secret?) {
        let response = try await post(request, before: deadline)
        guard let grant = request.grant(response) else {
            let reason = response.json["error_description"] ?? response.json["error"] ?? response.json["message"]
            let text = masked("the token request failed: \(reason?.stringValue ?? "status \(response.status)")")
            let verdict = integration.platform.connector.verdict(on: response, now: automation.now.seconds)
            if case .limited(let seconds) = verdict { throw .limited(seconds: seconds) }
            throw response.status >= 500 ? .notSent(text) : .refused(text)
        }
        secrets += [grant.accessToken] + (grant.refreshToken.map { [$0] } ?? [])
        // Renewed early, so that it does not expire in flight.
        let expiry = grant.lifetimeSeconds.map { min(max(0, $0), 1 << 30) }.map {
            automation.now.adding(.seconds($0 - min(120, $0 / 4)))
        }
        return (
            .init(value: grant.accessToken.reveal(), expiresWall: expiry, baseURL: grant.baseURL), grant.refreshToken
        )
    }

    /// A refresh token works once, and a platform may revoke all tokens if it is used again. So one node at a time
    /// refreshes, under a lease in the log, and commits the new tokens before anything uses them.
    private mutating func refreshedToken(
        of integration: Integration, rejected: String?
    ) async throws(Setback) -> Credentials.Token {
        let (log, lease, end) = (automation.log, "refresh/\(integration.id)", ContinuousClock.now + timeout)
        while true {
            let state = log.state
            if let token = try await stored(integration, in: state).token, isUsable(token, rejected) { return token }
            guard !state.isPaused else { throw .notSent("token refresh is paused; resume automation") }
            // The refresh token must not be spent if its successor cannot be stored.
            try await Setback.catching { [automation] () throws(AutomationError) in
                try await automation.checkSealing()
            }
            let (held, deadline) = (state.document(.status, lease), ContinuousClock.now + timeout)
            if held?.record.dueWall ?? 0 <= automation.now {
                var transaction = Transaction()
                let record = DocumentRecord("", due: automation.now.adding(timeout + Self.margin(after: timeout)))
                transaction.put(record, in: .status, lease, if: .as(held), lifetime: .seconds(3_600))
                transaction.requireRunning()
                if try await Setback.catching({ () throws(AutomationError) in try await log.commit(transaction) }) {
                    return try await refresh(integration, rejected: rejected, lease: lease, before: deadline)
                }
            }
            guard ContinuousClock.now < end, (try? await Task.sleep(for: .milliseconds(100))) != nil else {
                throw .notSent("another node is refreshing the token")
            }
        }
    }

    private mutating func refresh(
        _ integration: Integration, rejected: String?, lease: String, before deadline: ContinuousClock.Instant
    ) async throws(Setback) -> Credentials.Token {
        let (log, state) = (automation.log, automation.log.state)
        var release = Transaction()
        release.remove(.status, lease, if: .as(state.document(.status, lease)))
        // The previous holder may have finished since the first look.
        let current = try await stored(integration, in: state)
        if let token = current.token, isUsable(token, rejected) {
            _ = try? await log.commit(release)
            return token
        }
        guard
            case .token(let request) = integration.platform.connector.authorization(
                for: current.account(of: integration), now: automation.now.seconds)
        else { throw .notSent("the credentials have changed") }
        let granted: (token: Credentials.Token, refreshToken: Secret?)
        do throws(Setback) {
            granted = try await obtain(request, of: integration, before: deadline)
        } catch {
            // Otherwise the request may still be on its way, and the lease has to run out.
            if case .refused = error { _ = try? await log.commit(release) }
            throw error
        }
        let spent = current.values["refresh_token"]
        let isStored = await Task { [automation] in await automation.store(granted, of: integration, spent: spent) }
            .value
        _ = try? await log.commit(release)
        guard isStored else { throw .notSent("the refreshed token could not be stored") }
        return granted.token
    }

    private mutating func stored(_ integration: Integration, in state: ClusterState) async throws(Setback)
        -> Credentials
    {
        guard Integration.registry.find(integration.id, in: state)?.value.addresses == integration.addresses else {
            throw .notSent("the integration has changed")
        }
        let credentials = try await Setback.catching { [automation] () throws(AutomationError) in
            try await automation.credentials(of: integration, in: state)
        }
        secrets += credentials.values.values.map(Secret.init)
        return credentials
    }
}

extension Automation {
    /// Keeps trying through an election, because the new refresh token exists nowhere else.
    /// - Returns: false if a user has replaced the credentials meanwhile, or the cluster stays unavailable.
    fileprivate func store(
        _ granted: (token: Credentials.Token, refreshToken: Secret?), of integration: Integration, spent: String?
    ) async -> Bool {
        let end = ContinuousClock.now + .seconds(120)
        while ContinuousClock.now < end {
            do throws(AutomationError) {
                let state = try await log.current()
                var credentials = try await credentials(of: integration, in: state)
                if credentials.token?.value == granted.token.value { return true }
                guard credentials.values["refresh_token"] == spent else { return false }
                credentials.token = granted.token
                if let next = granted.refreshToken { credentials.values["refresh_token"] = next.reveal() }
                var transaction = Transaction()
                transaction.command.secret = try await sealing(credentials, of: integration, in: state)
                if try await log.commit(transaction) { return true }
            } catch {
                guard error.isTemporary else { return false }
                try? await Task.sleep(for: .milliseconds(200))
            }
        }
        return false
    }
}
