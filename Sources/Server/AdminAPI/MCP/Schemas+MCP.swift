import APICore
import APISupport
import JSON
import MCP

extension Schemas {
    static let mcpServers: [NamedSchema] = [
        (
            "MCPServer",
            record([
                "name": string, "transport": word(["http", "stdio"]),
                "url": ["type": ["string", "null"], "description": "Without its query."],
                "headers": [
                    "type": "array", "items": string, "description": "The names of the headers that are sent.",
                ],
                "team": nullable(string), "timeout_seconds": integer, "protocol_version": nullable(string),
                "listed_at": nullable(time),
                "tools": list(of: reference("MCPTool")),
            ])
        ),
        ("MCPServerList", page("servers", of: "MCPServer")),
        (
            "MCPTool",
            record([
                "name": string, "description": string, "status": word(MCPTool.Status.allCases.map(\.rawValue)),
                "policy": toolPolicy, "digest": string, "definition": ["type": "object"],
                "accepted_definition": [
                    "type": ["object", "null"], "description": "What was accepted, if the tool has changed since.",
                ],
            ])
        ),
        (
            "NewMCPServer",
            object(
                serverFields.merging([
                    "name": text(matching: MCPServer.namePattern, example: "tickets"), "team": newTeam,
                ]) { $1 },
                required: ["name", "url"], isClosed: true)
        ),
        ("MCPServerChange", object(serverFields, isClosed: true)),
        (
            "MCPToolChange",
            object(
                [
                    "policy": toolPolicy,
                    "accept": [
                        "type": "string", "minLength": 64, "maxLength": 64,
                        "description": "The digest that was reviewed.",
                    ],
                ], isClosed: true)
        ),
    ]

    static let mcpEndpoint: [NamedSchema] = [
        (
            "MCPRequest",
            object(
                [
                    "jsonrpc": ["const": "2.0"], "id": ["type": ["string", "integer"]], "method": string,
                    "params": ["type": "object"],
                ],
                required: ["jsonrpc", "method"])
        ),
        (
            "MCPResponse",
            record(
                ["jsonrpc": ["const": "2.0"]],
                optional: ["id": anything, "result": ["type": "object"], "error": ["type": "object"]])
        ),
    ]

    private static let toolPolicy: JSONValue = word(MCPTool.Policy.allCases.map(\.rawValue))

    private static let serverFields: [String: JSONValue] = [
        "url": ["type": "string", "minLength": 1, "maxLength": 2_048, "examples": ["https://mcp.example.com/mcp"]],
        "headers": [
            "type": "object", "additionalProperties": string,
            "description": "Sent with every request, such as Authorization. They are stored sealed.",
        ],
        "timeout_seconds": whole(MCPServerRoutes.timeoutSeconds),
    ]
}
