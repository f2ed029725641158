import AnalysisKit
import JSON
import Patches

extension ReasoningLoop {
    private static let errorBytes = 500

    func result(
        of call: ReasoningCall, to tool: FileTool, in files: FileSession, after course: Course
    ) async throws(AgentError) -> CallResult {
        let start = ContinuousClock.now
        let response = try await ToolRefusal.catching {
            try await files.call(
                tool, FileToolArguments(call.arguments), work: course.work, knownFindings: course.knownFindings)
        }
        var run = ToolRun(
            name: ToolName(rawValue: call.tool), ok: true, durationSeconds: (ContinuousClock.now - start).seconds)
        switch response {
        case .success(let response):
            let flag = ReasoningPrompt.looksSteering(response.text) ? "prompt_injection_suspected" : nil
            return CallResult(text: response.text, run: run, flag: flag, change: response.change)
        case .failure(let refusal):
            let reason = refusal.description.shortened(toBytes: Self.errorBytes)
            run.ok = false
            run.error = reason
            var result = CallResult(text: "Refused: \(reason)", run: run)
            let arguments = try? FileToolArguments(call.arguments)
            if tool == .runCommand, let name = arguments?["name"], testCommands.contains(name) {
                result.change = .tests(TestRun(name, error: reason))
            } else if tool == .writeFile || tool == .editFile, let path = arguments?["path"] {
                result.change = .refusedWrite(path: (try? PatchPath.normalized(path)) ?? path, reason: reason)
            }
            return result
        }
    }

    private var testCommands: [String] { files?.commands.filter { $0.output == .tests }.map(\.name) ?? [] }

    /// The test commands that have not run since the model's last write.
    func pendingTests(of work: FileWork) -> [String] {
        work.patch.files.isEmpty ? [] : testCommands.filter { work.testRuns[$0] == nil }
    }

    /// Runs the pending tests, and returns the output of those that speak against the patch.
    func runPendingTests(_ course: inout Course, after turn: String) async throws(AgentError) -> [String] {
        var failures: [String] = []
        for name in pendingTests(of: course.work) {
            let arguments = String(decoding: JSONValue(members: ["name": .string(name)]).written(), as: UTF8.self)
            let call = ReasoningCall(id: name, tool: FileTool.runCommand.rawValue, arguments: arguments)
            let result = try await result(of: call, named: "\(turn).tests.\(name)", after: course)
            try course.add(result)
            if let run = course.work.testRuns[name], run.status != nil, !run.acceptsPatch {
                failures.append("\(name): \(result.text)")
            }
        }
        return failures
    }
}
