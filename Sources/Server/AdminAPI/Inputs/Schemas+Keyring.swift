import APICore
import JSON
import Orchestration

extension Schemas {
    static let keyring: [NamedSchema] = [
        ("SealedCounts", record(Dictionary(uniqueKeysWithValues: SealedKind.allCases.map { ($0.rawValue, integer) }))),
        (
            "Keyring",
            record([
                "keys": list(of: keyringKey), "unsealed": reference("SealedCounts"), "nodes": list(of: keyringNode),
                "unchecked": [
                    "type": "array", "items": string,
                    "description": "What could not be checked. No key is reported as unused unless this is empty.",
                ],
            ])
        ),
        ("ResealRequest", object(["cursor": resealCursor], isClosed: true)),
        (
            "ResealResult",
            record([
                "key_id": string, "resealed": reference("SealedCounts"), "failures": list(of: resealFailure),
                "next_cursor": nullable(string),
            ])
        ),
    ]

    private static let keyringKey = record([
        "key_id": string, "status": word(KeyringReport.Status.allCases.map(\.rawValue)),
        "seals": reference("SealedCounts"),
    ])
    private static let keyringNode = record(["name": string, "key_ids": nullable(list(of: string))])
    private static let resealCursor = text(
        matching: "^(secrets|state|database|conversations|files)/.{0,128}$", example: "secrets/")
    private static let resealFailure = record([
        "kind": word(SealedKind.allCases.map(\.rawValue)), "name": string, "reason": string,
    ])
}
