public import AnalysisKit
public import Egress
public import JSON

/// Runs tools in this process.
public struct LocalTools: ToolHost {
    private let workspace: Workspace
    let threads: ToolThreads
    private let client: EgressClient
    private let limits: Limits

    public init(workspace: Workspace, threads: ToolThreads, client: EgressClient, limits: Limits = Limits()) {
        self.workspace = workspace
        self.threads = threads
        self.client = client
        self.limits = limits
    }

    public func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome] {
        var outcomes: [ToolOutcome] = []
        try await run(tools, arguments, in: session) { outcomes.append($0) }
        return outcomes
    }

    /// - Parameter ended: called with each outcome as it comes.
    func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession, ended: (ToolOutcome) -> Void
    ) async throws(AgentError) {
        // One for all of them: what the first has read the others need not read again.
        let context = ToolContext(
            workspace: workspace.adding(session.fetched), threads: threads, client: client, limits: limits,
            deadline: session.deadline, effects: session.effects)
        for (place, tool) in tools.enumerated() {
            try Agent.checkTime(session.deadline)
            session.begins(place)
            let started = ContinuousClock.now
            do {
                let evidence = try await tool.run(arguments, in: context)
                ended(ToolOutcome(evidence, of: tool.name, durationSeconds: (ContinuousClock.now - started).seconds))
            } catch let error as AgentError where error.endsRun {
                throw error
            } catch is CancellationError {
                throw .cancelled
            } catch {
                ended(
                    ToolOutcome(
                        tool.name, failure: String(describing: error),
                        isTemporary: (error as? AgentError)?.mayPass ?? false,
                        durationSeconds: (ContinuousClock.now - started).seconds))
            }
        }
        try Agent.checkTime(session.deadline)
    }
}
