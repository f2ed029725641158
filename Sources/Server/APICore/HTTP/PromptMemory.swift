import Orchestration
import Telemetry

/// What a model request holds besides its body. It is free again when this object is released.
package final class PromptMemory: Sendable {
    private let context: APIContext
    private let owner: String
    private let bytes: Int

    package init(_ bytes: Int, for call: Call, in context: APIContext) throws(Problem) {
        let limit = context.configuration.limits.promptBytesInFlight
        let owner = call.shareOwner
        let fits = context.condition.withBodyBytes(isProxied: true) {
            $0.take(bytes, for: owner, limit: limit, reserve: limit / 4)
        }
        guard fits else {
            context.metrics.refusals.with("in_flight").increment()
            throw Problem(
                .overloaded, "this node holds \(limit >> 20) MiB of model requests (http.model_in_flight_megabytes)")
        }
        self.context = context
        self.owner = owner
        self.bytes = bytes
    }

    deinit {
        context.condition.withBodyBytes(isProxied: true) { [bytes, owner] in $0.release(bytes, of: owner) }
    }
}
