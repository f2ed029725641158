import NIOCore

/// A client message.
struct BoltRequest {
    let tag: UInt8
    var fields: [BoltValue] = []

    static let commit = BoltRequest(tag: 0x12)
    static let pullAll = BoltRequest(tag: 0x3F, fields: [["n": -1]])

    static func begin(_ options: BoltValue) -> BoltRequest { BoltRequest(tag: 0x11, fields: [options]) }

    static func run(_ statement: BoltStatement, _ options: BoltValue = [:]) -> BoltRequest {
        BoltRequest(tag: 0x10, fields: [.string(statement.cypher), .map(statement.parameters), options])
    }

    /// `HELLO`, and from version 5.1 `LOGON`, which then carries the credentials.
    static func logIn(_ configuration: BoltConfiguration, version: BoltVersion) -> [BoltRequest] {
        var hello: [String: BoltValue] = ["user_agent": "amas/1"]
        if version >= BoltVersion(5, 3) { hello["bolt_agent"] = ["product": "amas/1"] }
        if configuration.usesRouting { hello["routing"] = ["address": .string(configuration.address)] }
        var credentials: [String: BoltValue] = ["scheme": "none"]
        if !configuration.user.isEmpty {
            credentials = [
                "scheme": "basic", "principal": .string(configuration.user),
                "credentials": .string(configuration.password),
            ]
        }
        guard version >= BoltVersion(5, 1) else {
            return [BoltRequest(tag: 0x01, fields: [.map(hello.merging(credentials) { $1 })])]
        }
        return [BoltRequest(tag: 0x01, fields: [.map(hello)]), BoltRequest(tag: 0x6A, fields: [.map(credentials)])]
    }

    /// Appends the message as chunks.
    func write(to output: inout ByteBuffer) {
        var message = ByteBuffer()
        message.writePackStream(.structure(tag: tag, fields: fields))
        while var chunk = message.readSlice(length: min(message.readableBytes, Int(UInt16.max))) {
            let size = chunk.readableBytes
            output.writeInteger(UInt16(size))
            output.writeBuffer(&chunk)
            if size == 0 { return }
        }
    }
}
