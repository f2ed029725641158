extension ProviderSim {
    /// In lines that a narrow terminal does not break.
    static let manual = """
        Prints `listening on http://HOST:PORT tls-fault https://HOST:PORT2` when
        it is ready; exits on SIGTERM or SIGINT. The second port accepts connections
        and responds to a TLS handshake with invalid data.

        BASE URLS
          /cerebras/v1     /nvidia/v1               /groq/openai/v1
          /deepseek        /codestral/v1            /glm/api/paas/v4
          /gemini/v1beta   /grok/v1                 /cohere
          /kimi/v1         /qwen/compatible-mode/v1 /gpt-oss/api/v1
          /chutes/v1       /openai/v1               /anthropic/v1
          /mistral/v1      /ollama
        Any other first path segment is a provider too. The rest of the path
        selects the dialect:
          OpenAI     …/chat/completions, …/embeddings
          Gemini     …/models/{m}:generateContent, :embedContent,
                     :streamGenerateContent?alt=sse, :batchEmbedContents
          Cohere     /v2/chat, /v2/embed
          Anthropic  …/messages
          Ollama     /api/chat, /api/embed

        ANSWERS
        The same request gets the same text. A key is required in the vendor's
        usual header (except for Ollama); missing fields are rejected as the
        vendor does. With tools, the reply to a user message is a call to
        the tool that `tool_choice` names, or the first; when JSON is requested,
        it is an object that matches the schema (strings are "example text",
        arrays have `minItems` items). With both, the JSON follows a tool result
        or `tool_choice` none. OpenAI embeddings support base64 and token arrays.

        VENDOR RULES, by first path segment; these requests get status 400
          openai     gpt-5*: stop; gpt-5.6*: tools unless reasoning_effort is none
          grok       stop
          kimi       temperature other than 1; a named tool_choice; tool_calls
                     without reasoning_content
          deepseek   a required or named tool_choice unless thinking is disabled;
                     tool_calls without reasoning_content
          cohere     p outside 0.01 to 0.99; response_format with tools; more
                     than 96 texts to embed
          gemini     more than 100 embedding requests; $ref in a functionResponse;
                     a functionCall without its thoughtSignature or
                     skip_thought_signature_validator
          anthropic  blank text or stop sequences; an output schema with minimum,
                     maximum, or an object without additionalProperties false
          ollama     phi3*: tools

        CONTROL, on the same port, in JSON; {provider} may be * in PUT and DELETE
          PUT    /control/{provider}        set its behaviour
          DELETE /control/{provider}        reset to healthy, clear counters
          GET    /control                   the counters of all providers
          GET    /control/{provider}        its counters
          GET    /control/{provider}/calls  the last 1,000 calls
          GET    /control/{provider}/last   the last request as it was received
        A call is completed, refused (the client's fault), faulted, or cancelled
        (the client disconnected); with a fault it can be cancelled as well.

        BEHAVIOUR, all fields are optional
          {"latency_ms": 0, "first_chunk_ms": 0, "chunk_ms": 0, "tokens": 16,
           "key": "the only one accepted", "replies": [], "faults": []}

        REPLIES, the model output for the first calls, in order
          {"text": "…"} or {"tool": "name", "arguments": {}}

        FAULTS, the first one that matches a call is injected
          {"kind": "status", "share": 1.0, "skip": 0, "first": 10, …}
          share        fraction of calls affected, drawn from --seed
          skip, first  skip this many calls, then affect this many
        Kinds:
          status        an error in the vendor's format, with
                        "status": 429
                        "body": rate, quota, concurrency, capacity, context, policy
                        "retry_after": "5" in seconds, or date, ms, x-ms, reset,
                        these alone or as "date:60", "ms:250"; Gemini sends it in
                        the body
          hang          no response headers are sent
          reset         closed before any byte
          stall         the body stops, the connection stays open
          cut           closed in the middle of the body
          slow          byte by byte, one per chunk_ms (default 20 ms)
          malformed     truncated JSON
          huge          an endless body
          content_type  a web page with status 200
          in_band       an error after status 200, with "status" and "body"
          empty         a valid response without text
        stall, cut, malformed and in_band come after "after_chunks": 1 chunks of a
        stream.
        """
}
