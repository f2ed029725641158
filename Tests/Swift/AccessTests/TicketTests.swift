import ClusterState
import Testing

@testable import Access

@Suite("Tickets for WebSockets")
struct TicketTests {
    private let log: TestLog
    private let here: AccessControl
    private let there: AccessControl
    private let olga: Principal

    init() async throws {
        log = try TestLog()
        here = await AccessControl.node(1, of: log, operatorKey: "the operator's key")
        there = await AccessControl.node(2, of: log, operatorKey: "the operator's key")
        try await here.add("olga", .user)
        olga = try here.caller(with: try await here.logIn("olga").accessToken)
    }

    @Test("a ticket brings its caller to any node, once")
    func once() async throws {
        let callers = [olga, try here.caller(with: "the operator's key")]
        for caller in callers {
            let ticket = try here.issueTicket(for: caller)
            #expect(here.result(of: ticket) == .failure(.invalid))
            let redeemed = try await there.redeemTicket(ticket, from: home)
            #expect(redeemed.name == caller.name && redeemed.permissions == caller.permissions)
            #expect(redeemed.credential == caller.credential && redeemed.expiresAt == caller.expiresAt)
            for node in [here, there] {
                #expect(await failure { try await node.redeemTicket(ticket, from: home) } == .refused(.invalid))
            }
        }
    }

    @Test("a ticket is worth nothing after its time, and after the end of the login that asked for it")
    func end() async throws {
        let late = try here.issueTicket(for: olga)
        try log.pass(seconds: 61)
        #expect(await failure { try await there.redeemTicket(late, from: home) } == .refused(.expired))
        let orphan = try here.issueTicket(for: olga)
        try await here.logOut(olga, everywhere: false, act: .test("auth.logout"))
        #expect(await failure { try await there.redeemTicket(orphan, from: home) } == .refused(.invalid))
    }

    @Test("an access token is no ticket")
    func otherToken() async throws {
        let token = try await here.logIn("olga").accessToken
        #expect(await failure { try await here.redeemTicket(token, from: home) } == .refused(.invalid))
    }
}
