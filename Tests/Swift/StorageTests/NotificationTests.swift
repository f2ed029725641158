import ClusterState
import SwiftProtobuf
import Testing

@testable import Storage

@Suite("What users should know of")
struct NotificationTests {
    /// Of alice: one done, one failed, one that waits, one that waited. Of bob: one that waits.
    private func log() throws -> LoggedState {
        var log = try LoggedState()
        try log.submit("done")
        try log.run("done")
        try log.submit("failed")
        try log.fail("failed")
        for id in ["waits", "waited"] { try log.submit(id) { $0.steps[0].requiresApproval = true } }
        try log.request(
            .stepDecided(
                .with {
                    $0.taskID = "waited"; $0.stepID = "s0"; $0.isApproved = true; $0.decidedBy = "bob"
                }))
        try log.submit("other") {
            $0.createdBy = "bob"
            $0.steps[0].requiresApproval = true
        }
        return log
    }

    private func query(_ reader: String, decides: Bool = false, unread: Bool = false) -> NotificationQuery {
        var query = NotificationQuery(tenant: "default", reader: reader, decidesForOthers: decides)
        query.isUnreadOnly = unread
        return query
    }

    @Test("own tasks that have ended or wait, and what waits for whoever decides; what is answered is gone")
    func whose() async throws {
        var log = try log()
        try await Database.with { database in
            try await database.project(log)
            try await database.projectHistory(&log)
            let cluster = try #require(ClusterIdentity(log.state))
            func tasks(_ query: NotificationQuery) async throws -> [String] {
                let list = try await database.notifications.list(query, of: cluster)
                #expect(list.total == UInt64(list.notifications.count) && list.next == nil)
                #expect(list.notifications.allSatisfy { $0.title == "Look at the code" && $0.readAt == nil })
                return list.notifications.map(\.event.record.taskID)
            }
            #expect(try await tasks(query("alice")) == ["waits", "failed", "done"])
            #expect(try await tasks(query("alice", decides: true)) == ["other", "waits", "failed", "done"])
            #expect(try await tasks(query("bob")) == ["other"])
            #expect(try await tasks(query("carl")) == [])
            #expect(try await tasks(query("carl", decides: true)) == ["other", "waits"])
            var blind = query("alice", decides: true)
            blind.hiddenCreators = ["bob", "carl"]
            #expect(try await tasks(blind) == ["waits", "failed", "done"])
            blind.hiddenCreators = ["alice"]
            #expect(try await tasks(blind) == ["other"])
        }
    }

    @Test("each user's own reading is remembered, and only of what is theirs to read")
    func reading() async throws {
        var log = try log()
        try await Database.with { database in
            try await database.project(log)
            try await database.projectHistory(&log)
            let cluster = try #require(ClusterIdentity(log.state))
            let store = database.notifications
            let all = try await store.list(query("alice", decides: true), of: cluster).notifications
            let foreign = try #require(all.first?.id)
            #expect(try await store.markRead(foreign, by: query("alice"), of: cluster) == false)
            for _ in 0..<2 { #expect(try await store.markRead(all[1].id, by: query("alice"), of: cluster)) }
            let unread = try await store.list(query("alice", decides: true, unread: true), of: cluster)
            #expect(unread.notifications.map(\.id) == [all[0].id, all[2].id, all[3].id] && unread.total == 3)
            let after = try await store.list(query("alice", decides: true), of: cluster).notifications
            #expect(after.map { $0.readAt != nil } == [false, true, false, false])
            #expect(try await store.list(query("carl", decides: true, unread: true), of: cluster).total == 2)
        }
    }

    @Test("page after page gives each once, by offset and by cursor")
    func paging() async throws {
        var log = try log()
        try await Database.with { database in
            try await database.project(log)
            try await database.projectHistory(&log)
            let cluster = try #require(ClusterIdentity(log.state))
            var query = query("alice", decides: true)
            let all = try await database.notifications.list(query, of: cluster).notifications.map(\.id)
            query.limit = 1
            var found: [NotificationID] = []
            while true {
                let page = try await database.notifications.list(query, of: cluster)
                found += page.notifications.map(\.id)
                #expect(page.total == 4)
                guard let next = page.next else { break }
                query.start = .after(try #require(NotificationID("\(next)")))
            }
            #expect(found == all)
            query.start = .offset(2)
            #expect(try await database.notifications.list(query, of: cluster).notifications.map(\.id) == [all[2]])
        }
    }
}
