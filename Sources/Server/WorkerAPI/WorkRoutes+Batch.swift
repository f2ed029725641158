import APICore
import APISupport
import JSON
import Telemetry

extension WorkRoutes {
    static let callsPerBatch: Int = 256

    /// `POST /api/v1/work/batch`: runs the calls side by side, so that their commands share a log write.
    func batch(_ call: Call) async throws(Problem) -> Answer {
        let names = ["checkpoints", "completions"]
        let body = try JSONNode.object(call.body, fields: names, limits, opaque: names)
        let checkpoints = try bodies("checkpoints", of: body, call)
        let completions = try bodies("completions", of: body, call)
        var answers = [Answer](repeating: Answer(status: 204), count: checkpoints.count + completions.count)
        await withTaskGroup(of: (position: Int, answer: Answer).self) { group in
            for (position, body) in (checkpoints + completions).enumerated() {
                let isCheckpoint = position < checkpoints.count
                group.addTask { (position, await respond(to: body, isCheckpoint: isCheckpoint, in: call)) }
            }
            for await (position, answer) in group { answers[position] = answer }
        }
        return .json { json in
            json.name("checkpoints")
            json.array(of: answers.prefix(checkpoints.count)) { $1.write(to: &$0) }
            json.name("completions")
            json.array(of: answers.dropFirst(checkpoints.count)) { $1.write(to: &$0) }
        }
    }

    private func bodies(_ name: String, of body: JSONNode, _ call: Call) throws(Problem) -> [ArraySlice<UInt8>] {
        guard let member = body[name] else { return [] }
        if case .array = member.value {
            let elements = RawJSON.elements(of: call.body[member.range])
            if elements.count <= Self.callsPerBatch { return elements }
        }
        throw .invalid(name, "must be an array of at most \(Self.callsPerBatch) request bodies")
    }

    private func respond(to body: ArraySlice<UInt8>, isCheckpoint: Bool, in batch: Call) async -> Answer {
        var call = batch
        call.body = Array(body)
        do throws(Problem) {
            return isCheckpoint ? try await checkpoint(call, isBatched: true) : try await complete(call)
        } catch {
            return error.answer(instance: call.path, requestID: call.requestID.rawValue)
        }
    }
}

extension Answer {
    /// As one of several responses in a body.
    func write(to json: inout JSONWriter) {
        json.object { json in
            json.field("status", status)
            json.field("body", raw: body.isEmpty ? nil : body)
        }
    }
}
