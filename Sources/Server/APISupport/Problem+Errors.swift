package import APICore
import Automation
import ClusterState
import Storage
import Workers

extension Problem {
    /// Runs work in a task of its own, which leaves the event loop.
    package static func offLoop<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value
    ) async throws(Problem) -> Value {
        try await Task(operation: work).result.mapError(Problem.init(anyError:)).get()
    }

    /// Runs work that throws the errors of lower modules, and throws them as problems.
    package static func reporting<Value>(_ work: () async throws -> Value) async throws(Problem) -> Value {
        do {
            return try await work()
        } catch {
            throw Problem(anyError: error)
        }
    }

    private init(anyError error: any Error) {
        switch error {
        case let problem as Problem: self = problem
        case let error as WorkerError: self.init(error)
        case let error as PayloadError: self.init(error)
        case let error as ValueStore.Failure: self.init(error)
        case let error as FileStoreError: self.init(error)
        case let error as AttachmentError: self.init(error)
        case let error as AutomationError: self.init(error)
        default: self.init(.internal)
        }
    }
}
