import APICore
import AgentRuntime
import AnalysisKit
import JSON

extension Schemas {
    static let findings: [NamedSchema] = [
        (
            "FindingList",
            page(
                "findings", of: listedFinding,
                [
                    "complete": [
                        "type": "boolean",
                        "description":
                            "False if the full list has expired or could not be stored; the highest-ranked findings remain.",
                    ]
                ])
        )
    ]

    private static let listedFinding: JSONValue = object(
        (Finding.schema["properties"]?.objectValue ?? [:]).merging(["step": string]) { $1 },
        required: (Finding.schema["required"]?.arrayValue ?? []).compactMap(\.stringValue) + ["step"])
}
