package import APICore
package import APISupport
import Access
import HTTPTypes
package import Orchestration
package import Providers
package import Storage
import Telemetry
import Workers

/// The cluster as one model provider, for clients of the OpenAI and Anthropic APIs.
package struct GatewayRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let router: ProviderRouter
    let journal: JournalRecorder
    let replay: ModelReplay
    let fileAccess: FileAccess

    package init(
        _ context: APIContext, router: ProviderRouter, journal: JournalRecorder, files: FileStore?, access: FileAccess
    ) {
        fileAccess = access
        self.context = context
        self.router = router
        self.journal = journal
        replay = ModelReplay(cluster: context.cluster, journal: journal, files: files, registry: context.registry)
    }

    package var parameters: [ParameterDescription] {
        [
            .init(
                "X-Amas-Cache",
                "`max-age=SECONDS`: accept a cached response to the same request up to this age, at most one day.",
                Schemas.text(matching: "^max-age=[0-9]+$", example: "max-age=60")),
            .init("X-Amas-Budget-USD", "Skip providers whose estimated cost exceeds this amount.", Schemas.dollars),
            .init(
                "X-Amas-Timeout",
                "Total timeout in seconds for all attempts. Default: the setting `router.timeout_seconds`.",
                Schemas.whole(1...Int(Schemas.limits.modelSeconds))),
            .init(
                "X-Amas-Checkpoint",
                "With `replay_model_calls`: the percent-encoded name of the checkpoint whose function makes the call.",
                Schemas.string),
            .init(
                "X-Amas-Branch",
                "With `replay_model_calls`: identifies one of several parallel callers in every attempt.",
                Schemas.string),
        ] + UsageHeaders.descriptions
    }

    package var exposedHeaders: [String] {
        [HTTPField.Name.amasAttempts, .amasCost, .amasDropped, .amasProvider, .amasRedacted].map(\.rawName)
    }

    package var schemas: [NamedSchema] { Schemas.models }

    package var routes: [Route] {
        let options = [
            "X-Amas-Cache", "X-Amas-Budget-USD", "X-Amas-Timeout", "X-Amas-Tags", "X-Amas-Team", "X-Amas-Checkpoint",
            "X-Amas-Branch",
        ]
        let lookup = RouteTraits(dialect: .modelClients(of: cluster))
        var modelCall = RouteTraits.modelCall(limits)
        modelCall.dialect = lookup.dialect
        modelCall.log = .failures
        return [
            Route(
                method: .post, path: "/v1/chat/completions", access: .needs(.useProviders), traits: modelCall,
                operation: "complete_chat",
                summary: "Create a chat completion, optionally streamed, with failover between providers.",
                headers: options, body: .json(schema: "ChatRequest", isOptional: false),
                responses: [.init(200, "The completion.", schema: "ChatCompletion", streams: true)],
                handler: { call throws(Problem) in try await chat(call, as: ChatCompletionsFormat.self) }),
            Route(
                method: .post, path: "/v1/responses", access: .needs(.useProviders), traits: modelCall,
                operation: "create_response",
                summary: "Create a response of OpenAI's Responses API, optionally streamed. Nothing is stored.",
                headers: options, body: .json(schema: "ResponseRequest", isOptional: false),
                responses: [.init(200, "The response.", schema: "ModelResponse", streams: true)],
                handler: { call throws(Problem) in try await chat(call, as: ResponsesFormat.self) }),
            Route(
                method: .post, path: "/v1/responses/compact", access: .needs(.useProviders), traits: modelCall,
                operation: "compact_response",
                summary: "Compact a conversation of OpenAI's Responses API into the input for its next request.",
                headers: options, body: .json(schema: "CompactionRequest", isOptional: false),
                responses: [.init(200, "The compacted conversation.", schema: "CompactedResponse")],
                handler: { call throws(Problem) in try await chat(call, as: CompactionFormat.self) }),
            Route(
                method: .post, path: "/v1/completions", access: .needs(.useProviders), traits: modelCall,
                operation: "complete_text", summary: "Create a text completion for one prompt, optionally streamed.",
                headers: options, body: .json(schema: "TextCompletionRequest", isOptional: false),
                responses: [.init(200, "The completion.", schema: "TextCompletion", streams: true)],
                handler: { call throws(Problem) in try await chat(call, as: TextCompletionsFormat.self) }),
            // Anthropic's SDKs add ?beta=true to their beta calls.
            Route(
                method: .post, path: "/v1/messages", access: .needs(.useProviders), traits: modelCall,
                takesOtherQuery: true, operation: "create_message",
                summary: "Create a message of Anthropic's Messages API, optionally streamed.",
                headers: options, body: .json(schema: "MessageRequest", isOptional: false),
                responses: [.init(200, "The message.", schema: "ModelMessage", streams: true)],
                handler: { call throws(Problem) in try await chat(call, as: MessagesFormat.self) }),
            Route(
                method: .post, path: "/v1/messages/count_tokens", access: .needs(.useProviders), traits: modelCall,
                takesOtherQuery: true, operation: "count_tokens",
                summary: "Estimate the input tokens of a message request, at four bytes per token.",
                body: .json(schema: "MessageRequest", isOptional: false),
                responses: [.init(200, "The estimate.", schema: "TokenCount")], handler: countTokens),
            Route(
                method: .post, path: "/v1/embeddings", access: .needs(.useProviders), traits: modelCall,
                operation: "create_embeddings",
                summary: "Create embeddings. Failover uses only providers with the same embedding model.",
                headers: options,
                body: .json(schema: "EmbeddingRequest", isOptional: false),
                responses: [.init(200, "One vector per input.", schema: "Embeddings")], handler: embed),
            Route(
                method: .get, path: "/v1/models", access: .needs(.useProviders), traits: lookup,
                operation: "list_models",
                summary: "List valid model names: any provider, a routing strategy, one provider or one model.",
                responses: [.init(200, "The model names.", schema: "ModelList")], handler: listModels),
            Route(
                method: .get, path: "/v1/models/{model*}", access: .needs(.useProviders), traits: lookup,
                operation: "read_model",
                summary: "Get a model by name.",
                responses: [.init(200, "The model.", schema: "Model")], handler: readModel),
        ]
    }
}
