package import APICore
package import ClusterState
package import JSON
import SwiftProtobuf
import Workers

extension BodyFields {
    package mutating func workerVersion(_ field: String = "version") -> String? {
        guard let version = text(field, WorkerVersion.bytes) else { return nil }
        if !WorkerVersion.isValid(version) { refuse(field, "must be \(WorkerVersion.expectation)") }
        return version
    }

    package mutating func queues(allowingAll: Bool = false) -> [String]? {
        guard let names = texts("queues", 1...64, atMost: QueueName.limit) else { return nil }
        if names.isEmpty { refuse("queues", "must name at least one queue") }
        if !names.allSatisfy({ QueueName.isValid($0) || allowingAll && $0 == "*" }) {
            refuse("queues", "each must be \(QueueName.expectation)")
        }
        return Set(names).sorted()
    }
}

extension ClusterState {
    package func requireWorkers(for subject: String) throws(Problem) {
        try require(version: Self.workersSince, for: subject)
    }

    package func require(version: UInt32, for subject: String) throws(Problem) {
        guard machineVersion < version else { return }
        throw Problem(
            .wrongState,
            "\(subject) needs state machine version \(version), which starts once all nodes have been upgraded")
    }
}

extension Schemas {
    package static let workerVersion = text(matching: "^\(WorkerVersion.pattern)$", example: "2027-01-04")
}

extension JobView {
    package var plan: PlanStep { task.spec.steps[Int(record.step)] }
}

extension ClusterState {
    package func bytes(of payload: Payload) async throws(Problem) -> [UInt8] {
        try await Problem.reporting { try await load(payload) }
    }
}
