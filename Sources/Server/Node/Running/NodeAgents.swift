import AgentRuntime
import BuiltinAgents
import Inputs
public import MCP
public import Orchestration
import Providers
import Telemetry

/// The agents of this build, and what they work with.
struct NodeAgents {
    let catalog: AgentCatalog
    let workspace: Workspace
    /// The processes in which tools run.
    let tools: ToolWorkers
    let sandbox: Sandbox?

    init(_ configuration: NodeConfiguration, registry: MetricsRegistry) throws(CommandFailure) {
        // First: only a directory that exists can be closed to agents.
        configuration.scratch.clear()
        workspace = try CommandFailure.reporting {
            try Workspace(roots: configuration.workspaceRoots, closed: configuration.closedPaths)
        }
        sandbox = try configuration[SandboxSettings.self].sandbox(
            hiding: configuration.closedPaths + workspace.roots, registry: registry)
        catalog = AgentCatalog.builtIn(sources: configuration.domainSources)
        var limits = configuration.inputs.workers
        limits.processes = configuration.toolThreads
        tools = ToolWorkers(ToolSettings(configuration).program, limits: limits)
    }

    /// Without providers agents compose their reports from the evidence alone.
    /// - Parameter redact: takes out of results what may not be kept.
    func runner(
        asking router: ProviderRouter, inputs: InputServices, redact: @escaping @Sendable (String) -> String
    ) -> StepRunner {
        StepRunner(
            catalog: catalog, workspace: workspace, tools: tools,
            reasoner: { account, model in
                router.providers.isEmpty ? nil : ProviderReasoner(router, for: account, model: model)
            }, redact: redact, inputs: inputs)
    }
}

extension MCPTools: RemoteToolSource {}
