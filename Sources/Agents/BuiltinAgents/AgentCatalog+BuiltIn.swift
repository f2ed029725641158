public import AgentRuntime
public import AnalysisKit
import CodeAgents
import OpsAgents
public import SecurityAgents
import WebAgents

extension AgentCatalog {
    /// The agents that AMAS ships.
    /// - Parameter sources: whom they ask about domains.
    public static func builtIn(limits: Limits = Limits(), sources: DomainSources = DomainSources()) -> AgentCatalog {
        AgentCatalog([
            .security(limits: limits), .codeAnalysis(limits: limits), .performance(limits: limits),
            .documentation(limits: limits), .testing(limits: limits), .deployment(limits: limits),
            .monitoring(limits: limits), .data(limits: limits), .api(limits: limits), .research(limits: limits),
            .intelligence(sources: sources), .integration(limits: limits),
        ])
    }
}
