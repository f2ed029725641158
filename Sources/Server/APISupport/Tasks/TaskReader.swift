package import APICore
import Access
import AgentRuntime
import Automation
package import Cache
package import ClusterState
import Egress
import HTTPTypes
import Logging
import MCP
import Orchestration
import Providers
import Raft
import RaftServer
package import Storage
import Telemetry

/// Finds a task in the live state, the cache or PostgreSQL.
package struct TaskReader: RequestHandler {
    package let context: APIContext
    /// Nil: the node has no PostgreSQL.
    package let store: (any TaskStore)?
    package let cache: TieredCache?

    package var archive: ArchivedTasks? {
        guard let cache, let store else { return nil }
        return ArchivedTasks(cache: cache, store: store, version: version)
    }

    /// The state for an answer about one task. That a task has ended, or has left the live state, is told as the
    /// cluster has it now: it may have been run again a moment ago by way of another node, and whoever polls until the
    /// end would take the last run's for the new one's. Who names what was seen last has that at least, and needs no
    /// quorum for it.
    ///
    /// - Parameter waits: the answer is given when the task ends.
    package func state(
        for call: Call, about key: TaskKey, waits: Bool = false
    ) async throws(Problem) -> (state: ClusterState, isStrong: Bool) {
        let state = try await state(for: call)
        switch try call.consistency() {
        case .strong: return (state, true)
        case .stale: return (state, false)
        case .session(let seen):
            let tellsOfEnd = waits || state.task(key)?.status.isTerminal ?? true
            return seen == .zero && tellsOfEnd ? (try await newest(), true) : (state, false)
        }
    }

    /// A document, from the live state or from PostgreSQL. Says "there is none" only when both have been asked, the
    /// live state by a strong read.
    package func document(_ key: TaskKey, _ seen: ClusterState, isStrong: Bool) async throws(Problem) -> StoredTask {
        if let document = try await live(key, seen) { return document }
        let first = await stored(key)
        if case .success(let document?) = first { return document }
        if !isStrong {
            let fresh: ClusterState
            do throws(RequestError) {
                fresh = try await cluster.read(.strong)
            } catch {
                throw Problem(read: error)
            }
            if let document = try await live(key, fresh) { return document }
        }
        // Since the first look the task may have come, gone to PostgreSQL, and left the live state.
        let second = isStrong ? first : await stored(key)
        guard let document = try second.get() else {
            throw cluster.state.isDeleted(key) ? Problem(.notFound, "the task was deleted") : notFound
        }
        return document
    }

    /// A completed task whose result a step needs.
    package func dependency(_ key: TaskKey, in state: ClusterState) async throws(Problem) -> StoredTask {
        var task = try await live(key, state)
        if task == nil { task = try await stored(key).get() }
        do throws(DependencyFault) {
            return try DependencyFault.check(task, key)
        } catch {
            throw Problem(error.isTemporary ? .storeUnavailable : .valueLost, error.message)
        }
    }

    /// What PostgreSQL has. Without one nothing ever leaves the live state, so there is nothing else to find.
    package func stored(_ key: TaskKey) async -> Result<StoredTask?, Problem> {
        guard let store, let identity = ClusterIdentity(cluster.state), !cluster.state.isDeleted(key) else {
            return .success(nil)
        }
        do throws(StorageError) {
            let task = try await store.currentTask(key, of: identity, in: cluster.state)
            return .success(task.flatMap { $0.isExpired(in: cluster.state) ? nil : $0 })
        } catch {
            logger.debug("task store query failed", metadata: ["error": "\(error)"])
            return .failure(Problem(error))
        }
    }

    /// Nil for a task that is not in the state, or has left it since.
    package func live(_ key: TaskKey, _ state: ClusterState) async throws(Problem) -> StoredTask? {
        guard let view = state.task(key) else { return nil }
        let read = await state.reading { state in
            Result { () throws(PayloadError) in try StoredTask(view, in: state) }
        }
        do throws(PayloadError) {
            return try read.get()
        } catch .gone {
            return cluster.state.revision > state.revision ? try await live(key, cluster.state) : nil
        } catch {
            throw Problem(error)
        }
    }

    package func answer(_ document: StoredTask, _ state: ClusterState, status: Int = 200, isMinimal: Bool = false) -> Answer {
        answer(
            json: document.encoded(isMinimal: isMinimal), tag: document.entityTag, state, status: status,
            isMinimal: isMinimal)
    }

    /// - Parameter tag: the entity tag of the full form. The minimal form gets its own, so that no cache confuses them.
    package func answer(json: [UInt8], tag: String, _ state: ClusterState, status: Int = 200, isMinimal: Bool) -> Answer {
        var answer = Answer.json(json, status: status)
        answer.headers[.eTag] = isMinimal ? "\(tag.dropLast())-minimal\"" : tag
        if isMinimal {
            answer.headers[.vary] = "Prefer"
            answer.noteApplied("return=minimal")
        }
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    /// Waits for the end of a task as `Prefer: wait` asks. Returns whether the preference was followed. Callers keep no
    /// state meanwhile: it would keep what the cluster's has let go of since.
    package func waitUntilTerminal(_ key: TaskKey, seconds: UInt64) async -> Bool {
        await context.waits.run(limit: limits.waiters) { [cluster] in
            _ = await cluster.waitForTask(key, milliseconds: seconds * 1000) { $0?.status.isTerminal ?? true }
        } != nil
    }
}
