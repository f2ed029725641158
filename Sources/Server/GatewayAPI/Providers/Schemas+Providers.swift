import APICore
import APISupport
import ClusterState
import JSON

extension Schemas {
    static let providers: [NamedSchema] = [
        ("Provider", provider),
        (
            "ProviderList",
            object(
                [
                    "providers": list(of: reference("Provider")), "total": integer, "next_cursor": nullable(string),
                    "strategy": string,
                ], required: ["providers", "total", "next_cursor", "strategy"])
        ),
        ("Reason", object(["reason": text(0...limits.providerReasonBytes)], isClosed: true)),
    ]

    private static let provider = object(
        [
            "provider_id": string, "tier": integer, "dialect": string, "model": string,
            "configured": [
                "type": "boolean",
                "description": "False if the provider is not configured; the other fields are then absent.",
            ],
            "enabled": boolean, "breaker": breaker, "keys": list(of: key), "requests_completed": integer,
            "requests_failed": integer, "error_rate": share, "in_flight": integer,
            "latency": record([
                "p50_seconds": nullable(number), "p95_seconds": nullable(number),
                "first_content_p50_seconds": nullable(number), "first_content_p95_seconds": nullable(number),
            ]), "tokens": tokens, "cost_usd": number, "cost_note": string,
            "prices": modelPrices, "platform": nullable(string), "models": list(of: providerModel),
            "paused_models": list(of: pausedModel),
            "limits": object([
                "requests_per_minute": nullable(integer), "tokens_per_minute": nullable(integer),
                "concurrent_requests": nullable(integer),
            ]), "deprecated_after": nullable(time), "deprecated": boolean, "priced": boolean,
        ], required: ["provider_id", "tier", "dialect", "model", "configured"])

    private static let modelPrices = object([
        "input_usd_per_million_tokens": number, "output_usd_per_million_tokens": number,
    ])

    private static let providerModel = record([
        "model": string, "model_name": string, "dialect": string, "weight": nullable(integer), "prices": modelPrices,
        "deprecated_after": nullable(time), "deprecated": boolean, "priced": boolean,
    ])

    private static let pausedModel = record(["model": string, "key": nullable(string), "limited_until": time])

    private static let breaker = record([
        "state": ["type": "string", "enum": .array(BreakerState.allCases.map { .string($0.name) })], "epoch": integer,
        "cause": nullable(string), "message": nullable(string), "changed_at": nullable(time),
        "requested_by": nullable(string),
        "due_at": [
            "type": ["string", "null"], "format": "date-time",
            "description": "Open: time of the next probe. Half-open: time at which the probe moves to another node.",
        ], "probe_node": nullable(string),
    ])

    private static let key = record([
        "key": [
            "type": "string", "description": "Prefix of the key's fingerprint. The key cannot be derived from it.",
        ],
        "state": ["type": "string", "enum": ["ok", "limited", "disabled"]], "limited_until": nullable(time),
        "problem": nullable(string),
    ])
}
