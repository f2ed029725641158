import ClusterState
import Logging
import LoopbackServer
import Raft

@testable import Access

let home = Origin(address: "192.0.2.7", client: "a browser", requestID: "request-1")
let rightPassword = "correct horse battery"

extension AccessControl {
    /// One node, which has published its key. Passwords cost next to nothing.
    static func node(
        _ id: UInt64 = 1, of log: TestLog, operatorKey: String? = nil, identityProvider: IdentityProvider? = nil,
        refused: Journal<Act> = Journal(), silence: Duration? = .zero,
        _ configure: (inout AccessConfiguration) -> Void = { _ in }
    ) async -> AccessControl {
        var configuration = AccessConfiguration()
        configuration.passwordCost = .cheap
        configuration.waitingPasswords = 1_000
        configure(&configuration)
        let node = AccessControl(
            log: log, node: NodeID(id), operatorKey: operatorKey.map { OperatorKey($0) },
            identityProvider: identityProvider, configuration: configuration, clock: { log.time }, silence: { silence },
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, failed: { act, _ in refused.add(act) })
        await node.signer.renew()
        return node
    }

    /// A node that applies nothing after what the log has now.
    static func node(behind log: TestLog) -> AccessControl {
        AccessControl(
            log: LaggingLog(state: log.state), node: NodeID(9), operatorKey: nil, clock: { log.time },
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, failed: { _, _ in })
    }

    @discardableResult
    func add(_ name: String, _ roles: Role...) async throws -> UserView {
        var change = UserChange()
        change.password = rightPassword
        change.roles = roles
        return try await makeUser(name, change, by: .root, act: .test("user.create"))
    }

    func change(_ name: String, _ edit: (inout UserChange) -> Void) async throws {
        var change = UserChange()
        edit(&change)
        _ = try await changeUser(name, change, observed: nil, by: .root, act: .test("user.update"))
    }

    func logIn(_ name: String) async throws -> TokenPair {
        try await logIn(name: name, password: rightPassword, from: home)
    }

    func result(of token: String) -> Result<Principal, AccessRefusal> { authenticate("Bearer \(token)", from: home) }
    func caller(with token: String) throws -> Principal { try result(of: token).get() }
}

extension PasswordCost {
    static var cheap: PasswordCost {
        var cost = PasswordCost()
        (cost.iterationsLog2, cost.parallelism) = (4, 1)
        return cost
    }
}

extension Principal {
    static var root: Principal { Principal(name: "root", credential: .operatorKey, roles: [.admin]) }
}

extension Act {
    /// As the API makes one for a request.
    static func test(_ action: String) -> Act { Act(by: "tester", action, from: home) }
}

/// What a call ends with; nil if it succeeds.
func failure<Value>(of body: () async throws -> Value) async -> AccessFailure? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? AccessFailure
    }
}
