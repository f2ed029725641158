import Access
import HTTPTypes

extension Handlers {
    /// For clients of the OpenAI API, whose base URL is this node's `/v1`.
    var models: [Route] {
        let options = ["X-Amas-Cache", "X-Amas-Budget-USD", "X-Amas-Timeout"]
        return [
            Route(
                method: .post, path: "/v1/chat/completions", access: .needs(.useProviders), asksModels: true,
                operation: "complete_chat",
                summary: "Create a chat completion, optionally streamed, with failover between providers.",
                headers: options, body: .json(schema: "ChatRequest", isOptional: false),
                responses: [.init(200, "The completion.", schema: "ChatCompletion", streams: true)],
                handler: completeChat),
            Route(
                method: .post, path: "/v1/embeddings", access: .needs(.useProviders), asksModels: true,
                operation: "create_embeddings",
                summary: "Create embeddings. Failover uses only providers with the same embedding model.",
                headers: options,
                body: .json(schema: "EmbeddingRequest", isOptional: false),
                responses: [.init(200, "One vector per input.", schema: "Embeddings")], handler: embed),
            Route(
                method: .get, path: "/v1/models", access: .needs(.useProviders), operation: "list_models",
                summary: "List valid model names: any provider, a routing strategy, one provider or one model.",
                responses: [.init(200, "The model names.", schema: "ModelList")], handler: listModels),
            Route(
                method: .get, path: "/v1/models/{model*}", access: .needs(.useProviders), operation: "read_model",
                summary: "Get a model by name.",
                responses: [.init(200, "The model.", schema: "Model")], handler: readModel),
        ]
    }
}
