import Egress
import JSON
import Synchronization

/// A kind of call that `ProviderRouter.check` tries.
public enum CapabilityCheck: String, Sendable, CaseIterable {
    case chat, stream, tools, schema, embeddings
}

/// The result of one small real call.
public struct CheckResult: Sendable, Equatable {
    public enum Status: String, Sendable, CaseIterable {
        case ok, failed
        /// The configuration declares that the provider cannot do this.
        case unsupported
    }

    public var status: Status
    public var detail: String?
    /// What the operator can change.
    public var advice: String?
}

extension ProviderRouter {
    /// Calls one provider once, whatever the state of its breaker. The cost is booked; a failure does not count against it.
    public func check(
        _ kind: CapabilityCheck, of provider: ProviderConfiguration, for account: SpendingAccount, within time: Duration
    ) async -> CheckResult {
        let key = usableKey(of: provider)
        var deadlines = provider.deadlines
        (deadlines.firstByte, deadlines.idle, deadlines.total) = (time, time, time)
        let estimate = TokenUsage(input: limits.checkTokens, output: limits.checkTokens)
        var call = RoutedCall(
            options: RoutingOptions(account: account), kind: kind == .embeddings ? .embeddings : .unary,
            estimate: estimate)
        call.outputLimit = .answer(limits.checkTokens)
        var reserved: CallReservation?
        defer { release(reserved) }
        do throws(RoutingError) {
            guard call.isAllowed(at: provider, settings) else { throw call.modelRefusal(settings) }
            if !account.quotas.isEmpty {
                let worst = call.worstCase(at: provider)
                let spending = Spending(worst, cost: provider.price(of: call.kind).cost(of: worst))
                let now = ContinuousClock.now
                reserved = try await reserve(
                    spending, expected: spending, for: account, during: now...(now + time), until: now + time)
            }
        } catch {
            if case .quota(let refusal) = error { return CheckResult(status: .failed, detail: refusal.message) }
            return CheckResult(status: .failed, detail: "a daily spending limit is reached")
        }
        let start = ContinuousClock.now
        var wasCalled = false
        var usage: TokenUsage?
        var requestID: String?
        var failure: ProviderFailure?
        defer {
            if wasCalled {
                book(
                    usage, failure: failure, requestID: requestID, of: provider, kind: call.kind, since: start,
                    for: account)
            }
        }
        func booked<Value>(_ answer: ProviderCall.Answer<Value>) throws(ProviderFailure) -> Value {
            wasCalled = true
            usage = answer.usage
            requestID = answer.requestID
            if case .failure(let failure) = answer.result { usage = billedUsage(of: answer, failure, call) }
            return try answer.result.get()
        }
        func complete(_ request: ChatRequest) async throws(ProviderFailure) -> ChatCompletion {
            try booked(await ask(request, provider, key, deadlines))
        }
        var request = ChatRequest([ChatMessage(.user, "Say ok.")])
        request.answerTokens = limits.checkTokens
        do throws(ProviderFailure) {
            switch kind {
            case .chat: _ = try await complete(request)
            case .stream:
                let stream = try booked(
                    await open(request, provider, key, deadlines, until: .now + time))
                defer { usage = stream.usage(estimatedInput: request.estimatedTokens) }
                while try await stream.next() != nil {}
            case .tools:
                guard provider.quirks.takesTools else {
                    return CheckResult(status: .unsupported, detail: "tools is false")
                }
                request.messages[0].text = "What is the weather in Paris? Use the tool."
                request.tools = [
                    ToolDefinition(name: "weather", description: "Get a city's weather.", parameters: Self.city)
                ]
                request.toolChoice = .required
                guard try await complete(request).toolCalls.first?.name == "weather" else {
                    return CheckResult(status: .failed, detail: "the model did not call the tool", advice: Self.noTools)
                }
            case .schema:
                request.messages[0].text = "Name the capital of France."
                request.format = .jsonSchema(name: "capital", schema: Self.city)
                guard JSONValue.read(Array(try await complete(request).text.utf8))?["city"]?.stringValue != nil else {
                    return CheckResult(
                        status: .failed, detail: "the response does not match the schema", advice: Self.noSchema)
                }
            case .embeddings:
                guard provider.embeddingModel != nil else {
                    return CheckResult(status: .unsupported, detail: "embedding_model is not set")
                }
                _ = try booked(await ask(EmbeddingRequest(["ok"]), provider, key, deadlines))
            }
            return CheckResult(status: .ok)
        } catch {
            failure = error
            return CheckResult(status: .failed, detail: error.detail, advice: Self.advice(error, kind, provider))
        }
    }

    private static let city: JSONValue = [
        "type": "object", "properties": ["city": ["type": "string"]], "required": ["city"],
        "additionalProperties": false,
    ]
    private static let noTools = "set tools: false, or choose a model with tool support"
    private static let noSchema = "set json_schema: false (openai dialect), or choose a model with structured output"

    private static func advice(
        _ failure: ProviderFailure, _ kind: CapabilityCheck, _ provider: ProviderConfiguration
    ) -> String? {
        let field = kind == .embeddings ? "embedding_model" : "model"
        switch failure {
        case .credential(.exhausted, _): return "add credit to the account, or raise its limit"
        case .credential: return "check the key in api_key_file or api_key_env"
        case .unknownModel:
            return provider.dialect == .ollamaChat
                ? "check \(field), and run ollama pull for it" : "check \(field) and base_url"
        case .limited: return "retry later; set requests_per_minute or concurrent_requests to the account's limits"
        case .retryable(.tls, _): return "check the scheme of base_url, or set ca_file"
        case .retryable(.connect, _), .retryable(.resolution, _), .denied:
            return "check base_url and that the server is running"
        case .retryable(.timeout, _): return "retry: the server may still be loading the model"
        case .retryable(.cutAnswer, _): return "raise reasoning_tokens or max_output_tokens"
        case .retryable(.malformedResponse, _): return "check dialect and base_url"
        case .refused:
            switch kind {
            case .tools: return noTools
            case .schema: return noSchema
            case .stream: return "set stream_usage: false (openai dialect)"
            case .embeddings: return "check embedding_model, or set embedding_base64: false (openai dialect)"
            case .chat: return "check model, max_output_tokens and output_limit_field"
            }
        case .retryable, .cancelled: return nil
        }
    }
}
