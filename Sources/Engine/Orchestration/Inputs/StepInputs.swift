import AgentRuntime
import AnalysisKit
import ClusterState
import Egress
public import Inputs
import JSON
import Logging
import Raft
public import Secrets
public import Storage
import SwiftProtobuf

/// What a node needs to run tasks on uploads, repositories and file URLs.
public struct InputServices: Sendable {
    let fetcher: InputFetcher
    let files: FileStore
    let vault: SecretVault

    public init(fetcher: InputFetcher, files: FileStore, vault: SecretVault) {
        (self.fetcher, self.files, self.vault) = (fetcher, files, vault)
    }
}

/// One step's access to its task's secret, pinned commits, baseline and file store.
struct StepInputs: InputOwner {
    let run: TaskRun
    let spec: TaskSpec
    let services: InputServices

    var tenant: String { run.key.tenant }
    var user: String { spec.createdBy }

    /// Runs the agent on a local copy of its input, and stores the findings that its result has no room for.
    func run(_ agent: Agent, _ input: AgentInput, in context: AgentContext) async throws(AgentError) -> AgentResult {
        var (input, context) = (input, context)
        if !spec.baselineTaskID.isEmpty { try await addBaseline(to: &input) }
        context.limits.resultBytes -= AgentResult.StoredList.encodedBytes
        var result = try await services.fetcher.withLocalCopy(
            of: input, for: agent.declaration.target, owner: self, deadline: context.deadline
        ) { input, roots throws(AgentError) in
            context.workspace = context.workspace.adding(roots)
            context.tools = FetchedTools(host: context.tools, roots: roots)
            return try await agent.run(input, in: context)
        }
        guard result.allFindings.count > result.findings.count else { return result }
        do {
            result.storedList = try await TaskFindings.store(
                result.allFindings, in: services.files, tenant: tenant, owner: user)
        } catch {
            // The result is still valid, and tasks must finish while PostgreSQL is down.
            run.logger.info("cannot store the full list of findings", metadata: ["error": "\(error)"])
        }
        return result
    }

    func credential(for endpoint: Endpoint) async throws(AgentError) -> Credential? {
        guard !spec.secret.isEmpty else { return nil }
        guard let record = run.cluster.state.secret(tenant: tenant, name: spec.secret), record.isUsable(by: user) else {
            throw .invalidInput([
                FieldError(field: "secret", message: "was deleted, or is no longer shared with \(user)")
            ])
        }
        guard record.origin == endpoint.description else { return nil }
        do throws(SecretError) {
            let value = try await services.vault.open(record, tenant: tenant, name: spec.secret)
            return Credential(username: record.username, value: value)
        } catch {
            // Another node may have the key.
            throw .unreachable("secret \(spec.secret)", reason: error.description, mayPass: error != .damaged)
        }
    }

    func pinnedCommit(of target: String) -> String? { run.cluster.state.task(run.key)?.record.pinnedCommit(of: target) }

    func pin(_ commit: String, of target: String) async throws(AgentError) -> String {
        if let pinned = pinnedCommit(of: target) { return pinned }
        let command = CommitPinned.with {
            ($0.taskID, $0.epoch, $0.pin) = (run.key.id, run.epoch.rawValue, PinnedCommit(commit, of: target))
        }
        if case .refused(let reason) = await run.commit(.commitPinned(command)) {
            throw .childProcess(program: "git", reason: "cannot record the commit: \(reason)")
        }
        guard let pinned = pinnedCommit(of: target) else { throw .cancelled }
        return pinned
    }

    private func addBaseline(to input: inout AgentInput) async throws(AgentError) {
        let name = "baseline \(spec.baselineTaskID)"
        do {
            guard let key = TaskKey(tenant: tenant, id: spec.baselineTaskID),
                let task = try await EarlierResults(state: run.cluster.state, archive: run.archive).task(key)
            else { throw AgentError.unreadable(path: name, reason: "the task no longer exists") }
            let findings = try await TaskFindings(of: task, in: services.files)
            var fingerprints: Set<String> = []
            try await findings.read {
                if let text = $0.finding["fingerprint"]?.stringValue { fingerprints.insert(text) }
            }
            input.baseline = fingerprints.subtracting([""])
            if !findings.isComplete || task.status != .completed {
                input.notes.append("Not all findings of the \(name) are available, so known findings may be listed.")
            }
        } catch let error as FileStoreError {
            throw AgentError(error, reading: name)
        } catch {
            throw error as? AgentError ?? .storeUnavailable(reason: "\(error)")
        }
    }
}

private struct FetchedTools: ToolHost {
    let host: any ToolHost
    let roots: FetchedRoots

    func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome] {
        var session = session
        session.fetched = roots
        return try await host.run(tools, arguments, in: session)
    }
}
