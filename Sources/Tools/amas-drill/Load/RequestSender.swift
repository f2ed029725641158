import Foundation
import LoopbackClient

/// Sends a planned request, once, and says what became of it.
struct RequestSender: Sendable {
    let endpoint: Endpoint
    let clock: DrillClock
    /// Begins the titles and idempotency keys of one drill, which tells them from everything else in the cluster.
    let prefix = "drill-\(String(UInt64.random(in: 0 ... .max), radix: 36))-"

    /// - Parameter due: seconds since the drill began.
    func send(_ request: RequestPlan.Request, due: Double, timeoutSeconds: Int64) async -> Operation {
        let (method, path, body) = form(of: request)
        let name = "\(prefix)\(request.kind)-\(request.key)"
        let sent = clock.now
        let reply = try? await endpoint.request(
            method, path, headers: method == "POST" ? ["Idempotency-Key": name] : [:], body: body,
            timeoutSeconds: timeoutSeconds)
        var operation = Operation(
            kind: request.kind, key: request.key, due: due, sent: sent, ended: clock.now, status: reply?.status,
            task: request.task)
        if let reply { Self.read(reply, into: &operation) } else { operation.failure = "connection failed" }
        if operation.latency >= Double(timeoutSeconds) { operation.failure = "timeout" }
        return operation
    }

    /// The body of a task with one step of a few milliseconds.
    static func task(titled title: String, isExecuted: Bool = true) -> String {
        """
        {"title":"\(title)","task_type":"code_analysis","auto_execute":\(isExecuted),\
        "parameters":{"code":"func half(_ x: Int) -> Int { x / 2 }"}}
        """
    }

    private func form(of request: RequestPlan.Request) -> (method: String, path: String, body: String?) {
        let (title, task) = ("\(prefix)\(request.key)", "/api/v1/tasks/\(request.task ?? "")")
        return switch request.kind {
        case .submit, .create: ("POST", "/api/v1/tasks", Self.task(titled: title, isExecuted: request.kind == .submit))
        case .cancel: ("POST", task + "/cancel", "{}")
        case .read: ("GET", task + "?consistency=strong", nil)
        case .chat:
            ("POST", "/v1/chat/completions", #"{"model":"auto","messages":[{"role":"user","content":"\#(title)"}]}"#)
        }
    }

    private static func read(_ reply: HTTPReply, into operation: inout Operation) {
        struct Problem: Decodable { var type: String }
        guard operation.isAcknowledged else {
            let problem = (try? JSON.decode(Problem.self, from: Data(reply.body)))?.type.split(separator: "/").last
            operation.failure = "\(reply.status)" + (problem.map { " \($0)" } ?? "")
            return
        }
        guard operation.kind != .chat else { return }
        // Generation and index; no drill changes the generation.
        operation.index = reply.headers["x-amas-index"]?.split(separator: ".").last.flatMap { UInt64($0) }
        guard let task = try? JSON.decode(TaskView.self, from: Data(reply.body)) else {
            operation.failure = "malformed response"
            return
        }
        (operation.task, operation.taskStatus) = (task.taskId, task.status)
    }
}
