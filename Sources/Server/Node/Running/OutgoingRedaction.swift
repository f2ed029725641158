import Access
import JSON
import Providers

extension PrivacyPolicy {
    /// Makes of each request what its provider may see.
    /// - Parameter placeholderKey: must be the same on all nodes, so that providers' prompt caches hit.
    func outgoing(placeholderKey: [UInt8]) -> @Sendable (ChatRequest, ProviderID) throws(ProviderFailure) -> ChatRequest
    {
        let redactor = redactor(for: .providerEgress)
        return { (request, provider) throws(ProviderFailure) in
            if trustedProviders.contains(provider.text) { return request }
            guard maySend(to: provider.text) else {
                throw .refused(
                    .contentPolicy, "privacy.class is \(dataClass.rawValue), and the provider is not trusted")
            }
            guard let owner = request.placeholderOwner else {
                return request.redacted(text: redactor.redactText(orJSON:), arguments: redactor.redactJSON)
            }
            let reversible = ReversibleRedactor(redactor, key: placeholderKey, owner: owner)
            var numbers: [String: String] = [:]
            func redactText(_ text: String) -> String {
                let redacted = reversible.redact(text)
                guard redacted != text, Self.isJSON(text), !Self.isJSON(redacted) else { return redacted }
                let quoted = Self.quotingPlaceholders(in: redacted) { numbers[$1] = reversible.values[$0] }
                return Self.isJSON(quoted) ? quoted : reversible.redactJSON(text) { $0 }
            }
            var redacted = request.redacted(text: redactText) {
                reversible.redactJSON($0, unescape: Self.unescaped)
            }
            redacted.redactedValues = reversible.values.merging(numbers) { $1 }
            // A trusted provider has seen the values, and may have quoted them in its reasoning.
            if !trustedProviders.isEmpty {
                redacted.original?.removeSignedReasoning { !redactor.findings(in: $0).isEmpty }
            }
            return redacted
        }
    }
}

extension PrivacyPolicy {
    private static func isJSON(_ text: String) -> Bool {
        text.contains { "{[".contains($0) } && JSONValue.read(Array(text.utf8)) != nil
    }

    /// Turns each placeholder that has replaced a number into a string. Its suffix `:N` lets the gateway remove the
    /// quotes again.
    private static func quotingPlaceholders(in json: String, renamed: (_ old: String, _ new: String) -> Void) -> String
    {
        var output: [UInt8] = []
        var rest = Array(json.utf8)[...]
        var isInString = false
        while let byte = rest.first {
            if !isInString, byte == UInt8(ascii: "<"), let end = rest.firstIndex(of: UInt8(ascii: ">")) {
                let opening = String(decoding: rest[..<end], as: UTF8.self)
                renamed("\(opening)>", "\(opening):N>")
                output += "\"\(opening):N>\"".utf8
                rest = rest[(end + 1)...]
                continue
            }
            if byte == UInt8(ascii: "\"") { isInString.toggle() }
            let count = byte == UInt8(ascii: "\\") ? 2 : 1
            output += rest.prefix(count)
            rest = rest.dropFirst(count)
        }
        return String(decoding: output, as: UTF8.self)
    }

    private static func unescaped(_ part: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let quote = [UInt8(ascii: "\"")]
        return JSONValue.read(quote + part + quote)?.stringValue.map { Array($0.utf8)[...] } ?? part
    }

    /// Images and token arrays cannot be redacted, so confidential data goes only to trusted providers in those forms.
    var acceptsOpaqueContent: @Sendable (ProviderID) -> Bool {
        { dataClass < .confidential || trustedProviders.contains($0.text) }
    }
}

extension Redactor {
    fileprivate func redactText(orJSON text: String) -> String {
        let redacted = redact(text)
        guard redacted != text, JSONValue.read(Array(text.utf8)) != nil, text.contains(where: { "{[".contains($0) })
        else { return redacted }
        return redactJSON(text)
    }
}

extension ChatRequest {
    /// Everything that people, tools and models have written, schemas too. Names and settings stay.
    fileprivate func redacted(text redact: @escaping (String) -> String, arguments: @escaping (String) -> String)
        -> ChatRequest
    {
        var request = self
        // The router leaves the client's body in a request only if that body is all that it sends.
        guard original == nil else {
            request.original?.rewrite(text: redact, arguments: arguments)
            return request
        }

        for place in request.tools.indices {
            request.tools[place].description = redact(tools[place].description)
            request.tools[place].parameters = tools[place].parameters.redacted(by: redact)
        }
        if case .jsonSchema(let name, let schema, let isStrict) = format {
            request.format = .jsonSchema(name: name, schema: schema.redacted(by: redact), isStrict: isStrict)
        }
        request.messages = messages.map { message in
            var message = message
            message.parts = message.parts.map { $0.redacted(by: redact) }
            message.reasoning = message.reasoning.map { redact($0) }
            message.toolCalls = message.toolCalls.map { call in
                ToolCall(id: call.id, name: call.name, arguments: arguments(call.arguments))
            }
            return message
        }
        request.extras?.members =
            extras?.members.map { .init(name: $0.name, value: $0.value.redacted(by: redact)) } ?? []
        request.stop = stop.map { redact($0) }
        return request
    }
}

extension JSONValue {
    /// All strings but the names of members.
    fileprivate func redacted(by redact: (String) -> String) -> JSONValue {
        switch self {
        case .string(let text): .string(redact(text))
        case .array(let elements): .array(elements.map { $0.redacted(by: redact) })
        case .object(let object):
            .object(
                JSONObject(
                    object.members.map { member in
                        JSONObject.Member(name: member.name, value: member.value.redacted(by: redact))
                    }))
        case .null, .bool, .integer, .number: self
        }
    }
}
