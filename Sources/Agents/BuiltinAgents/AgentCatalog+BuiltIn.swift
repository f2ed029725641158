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
        let review = FileTool.reviewing
        let fixes =
            "Fix the faults that you are sure of with edit_file. Keep each change small, and suppress no finding."
        let documentation = """
            Write the missing doc comments and pages that matter most, and correct wrong ones, with edit_file and \
            write_file. Read the code first, follow the project's style, and change no behaviour.
            """
        let tests = """
            Write tests for the most dangerous gaps with write_file, in the project's framework and style. Each has real \
            inputs and asserts a result. Do not change the code under test.
            """
        let deployment = """
            Fix the deployment files with edit_file, and write a missing one with write_file. Keep all volumes, ports and \
            names, and invent no versions or digests.
            """
        return AgentCatalog([
            .security(limits: limits).using(review).writing(byDefault: false, fixes).importingFindings(limits: limits),
            .codeAnalysis(limits: limits).using(review).writing(byDefault: false, fixes).importingFindings(
                limits: limits),
            .performance(limits: limits).using(review).writing(byDefault: false, fixes),
            .documentation(limits: limits).using(review).writing(byDefault: true, documentation),
            .testing(limits: limits).using(review).writing(byDefault: true, tests),
            .deployment(limits: limits).using(review).writing(byDefault: true, deployment),
            .monitoring(limits: limits).using(review).writing(byDefault: false, fixes),
            .data(limits: limits).using(review),
            .api(limits: limits).using(review).writing(byDefault: false, fixes),
            .research(limits: limits).using(FileTool.reading + [.cite]),
            .intelligence(sources: sources),
            .integration(limits: limits).using(review),
        ])
    }
}
