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
        if context.reasoner == nil || !context.source.sendsSource { input.baseTarget = nil }
        context.scratch = services.fetcher
        context.limits.resultBytes -= AgentResult.StoredList.encodedBytes
        var result = try await services.fetcher.withLocalCopy(
            of: input, for: agent.declaration.target, owner: self, deadline: context.deadline
        ) { input, roots throws(AgentError) in
            context.workspace = context.workspace.adding(roots)
            context.tools = FetchedTools(host: context.tools, roots: roots)
            return try await agent.run(input, in: context).namingOnFailure(input.uncheckedParts)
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
        let user = run.cluster.state.task(run.key)?.grant.user ?? user
        guard let record = run.cluster.state.secret(tenant: tenant, name: spec.secret), record.isUsable(by: user) else {
            throw .invalidInput([
                FieldError(field: "secret", message: "was deleted, or is no longer shared with \(user)")
            ])
        }
        if let reason = run.cluster.state.revocation(of: record, tenant: tenant) {
            throw .invalidInput([
                FieldError(field: "secret", message: "no longer works, because \(reason); store it again")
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

    /// A target with the files that the baseline task has read; nil if its own may have changed since.
    private func earlierVersion(_ target: String, of task: TaskKey) -> String? {
        switch try? RemoteInput.named(by: target, for: [.workspacePath]) {
        case .upload: return target
        case .git(let url, let ref):
            let pinned = run.cluster.state.task(task)?.record.pinnedCommit(of: "\(url.text)#\(ref ?? "HEAD")")
            let commit = pinned ?? ref.flatMap { $0.count >= 40 && $0.allSatisfy(\.isHexDigit) ? $0 : nil }
            return commit.map { "git+\(url.text)#\($0)" }
        case .file, nil: return nil
        }
    }

    private func baselineFile(_ upload: String, named name: String) async throws -> BaselineFile {
        guard let file = try await services.files.file(upload, .upload, tenant: tenant) else {
            throw AgentError.unreadable(path: name, reason: "the upload has expired")
        }
        guard file.bytes <= BaselineFile.maximumBytes else {
            throw AgentError.tooLarge(name, limit: BaselineFile.maximumBytes)
        }
        return try BaselineFile(try await services.files.content(of: file), named: name)
    }

    @inline(never)
    private func addBaseline(to input: inout AgentInput) async throws(AgentError) {
        let name = "baseline \(spec.baselineTaskID)"
        do {
            if let upload = RemoteInput.uploadID(in: spec.baselineTaskID) {
                return input.setBaseline(try await baselineFile(upload, named: name).titles)
            }
            guard let key = TaskKey(tenant: tenant, id: spec.baselineTaskID),
                let task = try await EarlierResults(state: run.cluster.state, archive: run.archive).task(key)
            else { throw AgentError.unreadable(path: name, reason: "the task no longer exists") }
            guard !task.isLostInRecovery else {
                throw AgentError.unreadable(path: name, reason: "its result was lost with PostgreSQL's data")
            }
            let findings = try await TaskFindings(of: task, in: services.files)
            var titles: [String: String] = [:]
            try await findings.read {
                if let text = $0.finding["fingerprint"]?.stringValue {
                    titles[text] = $0.finding["title"]?.stringValue ?? ""
                }
            }
            input.setBaseline(titles)
            input.baseTarget = task.target.flatMap { earlierVersion($0, of: key) }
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

extension AgentResult {
    /// A failed step shows no coverage, although what its agent misses may be what was not fetched.
    @inline(never)
    fileprivate func namingOnFailure(_ notFetched: [String]) -> AgentResult {
        guard !success, !notFetched.isEmpty else { return self }
        let parts = notFetched.joined(separator: ", ")
        var result = self
        result.summary += " Left out: \(parts)."
        for index in tools.indices {
            result.tools[index].error = tools[index].error.map { "\($0); left out: \(parts)" }
        }
        return result
    }
}

private struct FetchedTools: ToolHost {
    let host: any ToolHost
    let roots: FetchedRoots

    func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome] {
        var session = session
        session.fetched.target = roots.target
        session.fetched.parameters += roots.parameters
        return try await host.run(tools, arguments, in: session)
    }
}
