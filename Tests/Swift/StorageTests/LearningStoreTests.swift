import ClusterState
import Foundation
import Postgres
import SwiftProtobuf
import Testing

@testable import Storage

@Suite("Examples, feedback and models in PostgreSQL")
struct LearningStoreTests {
    @Test("what the state has is written once, read back unchanged, and written again if PostgreSQL loses it")
    func roundTrip() async throws {
        var log = try LoggedState()
        try log.submit("a") { ($0.conditions.inputBytes, $0.conditions.provider) = (77, "groq") }
        try log.run("a")
        var feedback = FeedbackGiven()
        (feedback.taskID, feedback.agents) = ("a", ["code_analysis"])
        (feedback.feedback.scorePpm, feedback.feedback.comment) = (250_000, "it's wrong")
        try log.request(.feedbackGiven(feedback))
        try log.propose(.modelCheckpoint(.with { ($0.through, $0.models) = (2, Data([0, 1])) }))
        try await Database.with { database in
            let (store, state) = (LearningStore(pool: database.pool), log.state)
            let cluster = try #require(ClusterIdentity(state))
            #expect(try await !store.write(state, through: state.revision), "no cluster has claimed the database")
            try await database.project(log)
            #expect(try await !store.write(state, through: .zero))
            #expect(try await database.count("SELECT count(*) FROM ml_training_data") == 0)
            for _ in 0..<2 { #expect(try await store.write(state, through: state.revision)) }
            _ = try await database.pool.query("DELETE FROM ml_training_data WHERE number = 2")
            #expect(try await store.write(state, through: state.revision))
            var expected = state.examples(after: 0).map(\.record)
            expected[1].conditions = TaskConditions()
            #expect(try await store.examples(before: nil, limit: 9, of: cluster) == expected)
            #expect(
                try await store.examples(before: state.examples(after: 1).first, limit: 9, of: cluster) == [expected[0]]
            )
            #expect(try await store.feedback(on: key("a"), of: cluster)?.comment == "it's wrong")
            #expect(try await database.count("SELECT count(*) FROM ml_models WHERE version = '0.2'") == 1)
        }
    }

    @Test("steps from before the upgrade are the same history in PostgreSQL and in the state")
    func earlierSteps() async throws {
        var log = try LoggedState(machineVersion: 7)
        try log.submit("a") { $0.target = "src" }
        try log.run("a")
        try await Database.with { database in
            try await database.project(log)
            let cluster = try #require(ClusterIdentity(log.state))
            var stored = try await LearningStore(pool: database.pool).steps(
                finishedBefore: 1 << 52, limit: 9, of: cluster)
            try #require(stored.count == 1 && stored[0].target == "src")
            stored[0].example.revision = 0
            #expect(stored.map(\.example) == log.state.steps(finishedBefore: .max, limit: 9).map(\.example))
        }
    }
}
