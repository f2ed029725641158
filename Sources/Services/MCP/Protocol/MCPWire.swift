import FoundationEssentials
public import JSON

/// What the client and the server of the Model Context Protocol share.
public enum MCPWire {
    /// The stateless revision: each request carries its version.
    public static let stateless: String = "2026-07-28"
    /// The revisions that start with `initialize`, the newest first.
    public static let handshakes: [String] = ["2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"]

    public static let versionKey: String = "io.modelcontextprotocol/protocolVersion"
    public static let capabilitiesKey: String = "io.modelcontextprotocol/clientCapabilities"
    public static let serverInfoKey: String = "io.modelcontextprotocol/serverInfo"

    public enum ErrorCode: Int64, Sendable {
        case parse = -32700
        case invalidRequest = -32600
        case unknownMethod = -32601
        case invalidParameters = -32602
        case headerMismatch = -32020
        case missingCapability = -32021
        case unsupportedVersion = -32022
    }

    /// - Parameter id: nil if the request's ID cannot be read.
    public static func error(_ code: ErrorCode, _ message: String, id: JSONValue?, data: JSONValue? = nil) -> JSONValue
    {
        var error: [String: JSONValue] = ["code": .integer(code.rawValue), "message": .string(message)]
        error["data"] = data
        var response: [String: JSONValue] = ["jsonrpc": "2.0", "error": JSONValue(members: error)]
        response["id"] = id
        return JSONValue(members: response)
    }

    public static func result(_ result: JSONValue, id: JSONValue) -> JSONValue {
        ["jsonrpc": "2.0", "id": id, "result": result]
    }

    private static let encodedStart: String = "=?base64?"
    private static let encodedEnd: String = "?="

    /// A text as the value of an `Mcp-` header: in Base64 unless it is plain ASCII.
    public static func headerValue(_ text: String) -> String {
        let isPlain =
            text.utf8.allSatisfy { (0x20...0x7E).contains($0) } && text.first != " " && text.last != " "
            && !(text.hasPrefix(encodedStart) && text.hasSuffix(encodedEnd))
        return isPlain ? text : encodedStart + Data(text.utf8).base64EncodedString() + encodedEnd
    }

    public static func text(ofHeader value: String) -> String? {
        guard value.hasPrefix(encodedStart), value.hasSuffix(encodedEnd) else { return value }
        return Data(base64Encoded: String(value.dropFirst(encodedStart.count).dropLast(encodedEnd.count)))
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
