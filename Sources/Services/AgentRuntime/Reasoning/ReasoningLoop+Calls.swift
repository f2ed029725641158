import AnalysisKit
import JSON
import TextEncoding

// The tool calls of the model loop. Each result is a checkpoint.
extension ReasoningLoop {
    /// What a call has brought. Its JSON is a stored format.
    struct CallResult: Codable {
        /// What the model is told. Whatever it requests, it gets a text back.
        var text: String
        var run: ToolRun?
        var findings: [Finding] = []
        var flag: String?
        var change: FileWork.Change?
    }

    var callableTools: [any Tool] { input.target == nil ? [] : declaration.tools.filter { !$0.hasEffects } }

    var offeredTools: [ReasoningTool] {
        let schema = narrowedArguments.schema
        let reruns = callableTools.map {
            ReasoningTool(
                name: $0.name.rawValue, summary: $0.summary, schema: schema, isOptional: !declaration.needsModel)
        }
        let remote = context.remoteTools.tools.map {
            ReasoningTool(name: $0.modelName, summary: $0.summary, schema: $0.schema)
        }
        return reruns + remote + (files?.definitions ?? [])
    }

    /// - Parameter name: of the call's checkpoint.
    func result(of call: ReasoningCall, named name: String, after course: Course) async throws(AgentError) -> CallResult
    {
        let fileTool = FileTool(rawValue: call.tool)
        if let saved = try await context.checkpoints?.read(name, as: CallResult.self) {
            guard files != nil || fileTool == nil || saved.run == nil else {
                throw .unavailable(
                    reason: "the model has read the input, which it cannot do on this node", mayPass: true)
            }
            return saved
        }
        let start = ContinuousClock.now
        let result: CallResult
        if let tool = context.remoteTools.tools.first(where: { $0.modelName == call.tool }) {
            result = try await self.result(of: call, to: tool, named: name)
        } else if let files, let fileTool, files.tools.contains(fileTool) {
            result = try await self.result(of: call, to: fileTool, in: files, after: course)
        } else if let tool = callableTools.first(where: { $0.name.rawValue == call.tool }) {
            result = try await self.result(of: call, to: tool)
        } else {
            let names = offeredTools.map(\.name)
            result = CallResult(
                text: "There is no such tool. There are: \(names.joined(separator: ", ")).",
                flag: "unknown_tool_requested")
        }
        context.recordToolCall(
            FinishedToolCall(
                name: result.run?.name.rawValue ?? call.tool, arguments: call.arguments, result: result.text,
                error: result.run.map(\.error) ?? result.text, duration: ContinuousClock.now - start))
        try await save(name, result)
        return result
    }

    /// A model that only reads can safely repeat its calls, so it continues without a checkpoint that is refused.
    func save(_ name: String, _ value: some Encodable) async throws(AgentError) {
        do throws(AgentError) {
            try await context.checkpoints?.save(name, encoding: value)
        } catch {
            if error.endsWork || declaration.needsModel || files?.canWrite == true { throw error }
        }
    }

    private func result(of call: ReasoningCall, to tool: RemoteTool, named name: String) async throws(AgentError)
        -> CallResult
    {
        guard let log = context.checkpoints else {
            throw .unavailable(reason: "MCP tools need a running cluster", mayPass: false)
        }
        guard let arguments = JSONValue.read(Array((call.arguments.trimmed.isEmpty ? "{}" : call.arguments).utf8)),
            arguments.objectValue != nil
        else { return CallResult(text: "The tool was not called: its arguments must be a JSON object.") }
        let start = ContinuousClock.now
        let result = try await RemoteCall(tool: tool, arguments: arguments, name: name, log: log).run()
        let text = result.text.shortened(toBytes: context.limits.toolResultBytes)
        return CallResult(
            text: ReasoningPrompt.quoted(result: text, isError: result.isError),
            run: ToolRun(
                name: ToolName(rawValue: tool.name), ok: !result.isError,
                durationSeconds: (ContinuousClock.now - start).seconds,
                error: result.isError ? text.shortened(toBytes: 500) : nil),
            flag: ReasoningPrompt.looksSteering(text) ? "prompt_injection_suspected" : nil)
    }

    private func result(of call: ReasoningCall, to tool: any Tool) async throws(AgentError) -> CallResult {
        guard let narrowed = narrowedArguments.read(call.arguments) else {
            return CallResult(
                text: "Refused: a tool may look closer at what the task names, and at nothing else.",
                flag: "refused_tool_arguments")
        }
        let outcome: ToolOutcome
        do throws(AgentError) {
            let session = ToolSession(deadline: context.deadline, effects: context.effects)
            outcome = try await context.tools.run([tool], narrowed, in: session)[0]
        } catch {
            // What the model requests need not exist.
            guard !error.endsWork else { throw error }
            outcome = ToolOutcome(tool.name, failure: error.description, durationSeconds: 0)
        }
        guard let evidence = outcome.evidence else {
            let reason = (outcome.run.error ?? "no reason given").shortened(toBytes: 500)
            return CallResult(text: "The tool failed: \(reason)", run: outcome.run)
        }
        return CallResult(
            text: ReasoningPrompt.closer(evidence, limits: context.limits), run: outcome.run,
            findings: evidence.findings)
    }
}
