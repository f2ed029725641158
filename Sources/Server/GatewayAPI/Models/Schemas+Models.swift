import APICore
import JSON

extension Schemas {
    static let models: [NamedSchema] = [
        ("ChatCompletion", chatCompletion),
        ("ChatRequest", chatRequest),
        ("CompactedResponse", record(["id": string, "object": string, "output": list(of: typed)])),
        ("CompactionRequest", compactionRequest),
        ("EmbeddingRequest", embeddingRequest),
        ("Embeddings", object(["object": string, "data": list(of: vector), "model": string, "usage": usage])),
        ("Model", model),
        ("MessageRequest", messageRequest),
        ("ModelMessage", record(["id": string, "model": string, "content": list(of: typed), "stop_reason": string])),
        ("ModelResponse", record(["id": string, "model": string, "output": list(of: typed), "status": string])),
        ("ResponseRequest", responseRequest),
        ("TextCompletion", textCompletion),
        ("TextCompletionRequest", textCompletionRequest),
        ("TokenCount", record(["input_tokens": integer])),
        ("ModelList", object(["object": string, "data": list(of: reference("Model"))])),
    ]

    private static let chatRequest: JSONValue = [
        "type": "object", "required": ["messages"],
        "description": """
        Compatible with OpenAI chat completions. A provider of the openai dialect receives the request as it is; \
        X-Amas-Dropped-Parameters names the parameters that had no effect. Rejected: n above 1, audio and functions.
        """,
        "properties": JSONValue(
            members: chatOptions.mapValues(nullable).merging([
                "messages": ["type": "array", "minItems": 1, "items": chatMessage]
            ]) { $1 }),
    ]

    private static let typed = record(["type": string])

    private static let responseRequest = object(
        ["model": nullable(modelName), "stream": nullable(boolean), "input": ["type": ["string", "array"]]],
        required: ["input"],
        others: [
            "description":
                "As in OpenAI's Responses API. Rejected: previous_response_id, conversation, prompt, background and item references."
        ])

    private static let compactionRequest = object(
        ["model": nullable(modelName), "input": ["type": ["string", "array"]]], required: ["input"],
        others: ["description": "As in OpenAI's Responses API. Rejected: previous_response_id and item references."])

    private static let textCompletionRequest = object(
        [
            "model": nullable(modelName), "stream": nullable(boolean), "prompt": texts(1),
            "max_tokens": nullable(outputTokens),
        ], required: ["prompt"],
        others: ["description": "As in OpenAI's completions. Rejected: token arrays, and n or best_of above 1."])

    private static let textCompletion = object([
        "id": string, "object": string, "created": integer, "model": string,
        "choices": list(of: record(["index": integer, "text": string, "finish_reason": string])), "usage": usage,
    ])

    private static let messageRequest = object(
        [
            "model": nullable(modelName), "stream": nullable(boolean),
            "messages": list(of: record(["role": string, "content": ["type": ["string", "array"]]])),
        ],
        required: ["messages"], others: ["description": "As in Anthropic's Messages API."])

    private static let chatMessage: JSONValue = [
        "anyOf": [
            object(
                ["role": word(["system", "developer", "user", "assistant"]), "content": content],
                required: ["role", "content"]),
            object(
                ["role": ["const": "assistant"], "content": nullable(content), "tool_calls": list(of: toolCall)],
                required: ["role", "tool_calls"]),
            object(
                ["role": ["const": "tool"], "content": content, "tool_call_id": string],
                required: ["role", "content", "tool_call_id"]),
        ]
    ]

    private static let content: JSONValue = [
        "anyOf": [
            string,
            list(of: ["anyOf": [record(["text": string]), record(["image_url": record(["url": string])]), typed]]),
        ]
    ]

    private static let toolCall = object(
        ["id": string, "function": object(["name": string, "arguments": string], required: ["name", "arguments"])],
        required: ["id", "function"])

    private static let chatOptions: [String: JSONValue] = [
        "model": modelName, "stream": boolean,
        "stream_options": object(["include_usage": nullable(boolean)]), "max_tokens": outputTokens,
        "max_completion_tokens": outputTokens, "temperature": ["type": "number", "minimum": 0, "maximum": 2],
        "top_p": ["type": "number", "minimum": 0, "maximum": 1], "stop": texts(4), "seed": integer,
        "tools": ["type": "array", "items": tool, "maxItems": 2_048], "tool_choice": toolChoice,
        "parallel_tool_calls": boolean, "response_format": responseFormat, "n": ["const": 1],
        "logprobs": boolean, "modalities": ["const": ["text"]], "audio": false, "web_search_options": anything,
        "functions": false, "function_call": false,
    ]

    private static let outputTokens = whole(1...1_000_000)

    private static let tool = object(
        [
            "type": ["const": "function"],
            "function": object(
                [
                    "name": string, "description": nullable(string), "parameters": anything,
                    "strict": nullable(boolean),
                ], required: ["name"]),
        ], required: ["type", "function"])

    private static let toolChoice: JSONValue = [
        "anyOf": [
            word(["auto", "none", "required"]),
            object(["function": object(["name": string], required: ["name"])], required: ["function"]),
            record(["type": ["const": "allowed_tools"], "allowed_tools": record(["tools": ["type": "array"]])]),
        ]
    ]

    private static let responseFormat: JSONValue = [
        "anyOf": [
            object(["type": word(["text", "json_object"])], required: ["type"]),
            object(
                [
                    "type": ["const": "json_schema"],
                    "json_schema": object(
                        ["name": string, "schema": anything, "strict": nullable(boolean)], required: ["name"]),
                ], required: ["type", "json_schema"]),
        ]
    ]

    private static let chatCompletion = object([
        "id": string, "object": string, "created": integer, "model": string,
        "choices": list(
            of: object([
                "index": integer, "finish_reason": string,
                "message": object(["role": string, "content": nullable(string), "tool_calls": ["type": "array"]]),
            ])), "usage": usage,
    ])

    private static let embeddingRequest = object(
        [
            "input": ["anyOf": [texts(2_048), list(of: integer), list(of: list(of: integer))]],
            "model": nullable(modelName), "dimensions": nullable(positive),
            "encoding_format": nullable(["type": "string", "enum": ["float", "base64"], "default": "float"]),
        ], required: ["input"])

    private static let vector = object([
        "object": string, "index": integer,
        "embedding": ["description": "An array of numbers, or little-endian 32-bit floats in base64."],
    ])

    private static let model = object(["id": string, "object": string, "created": integer, "owned_by": string])
    private static let usage = object(["prompt_tokens": integer, "completion_tokens": integer, "total_tokens": integer])
    private static let modelName: JSONValue = [
        "type": "string", "default": "auto", "description": "A name from GET /v1/models.",
    ]

    /// One, or some.
    private static func texts(_ limit: Int64) -> JSONValue {
        ["anyOf": [string, ["type": "array", "items": string, "maxItems": .integer(limit)]]]
    }
}
