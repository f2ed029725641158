import Access
import JSON
import Providers

extension PrivacyPolicy {
    /// Makes of each request what its provider may see.
    var outgoing: @Sendable (ChatRequest, ProviderID) throws(ProviderFailure) -> ChatRequest {
        let redactor = redactor(for: .providerEgress)
        return { (request, provider) throws(ProviderFailure) in
            if trustedProviders.contains(provider.text) { return request }
            guard maySend(to: provider.text) else {
                throw .refused(
                    .contentPolicy, "privacy.class is \(dataClass.rawValue), and the provider is not trusted")
            }
            return request.redacted(by: redactor)
        }
    }
}

extension PrivacyPolicy {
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
    fileprivate func redacted(by redactor: Redactor) -> ChatRequest {
        var request = self
        request.messages = messages.map { message in
            var message = message
            message.parts = message.parts.map { part in part.text.map { .text(redactor.redactText(orJSON: $0)) } ?? part
            }
            message.reasoning = message.reasoning.map { redactor.redact($0) }
            message.toolCalls = message.toolCalls.map { call in
                ToolCall(id: call.id, name: call.name, arguments: redactor.redactJSON(call.arguments))
            }
            return message
        }
        for place in request.tools.indices {
            request.tools[place].description = redactor.redact(tools[place].description)
            request.tools[place].parameters = tools[place].parameters.redacted(by: redactor)
        }
        if case .jsonSchema(let name, let schema, let isStrict) = format {
            request.format = .jsonSchema(name: name, schema: schema.redacted(by: redactor), isStrict: isStrict)
        }
        request.extras?.members =
            extras?.members.map { .init(name: $0.name, value: $0.value.redacted(by: redactor)) } ?? []
        request.stop = stop.map { redactor.redact($0) }
        return request
    }
}

extension JSONValue {
    /// All strings but the names of members.
    fileprivate func redacted(by redactor: Redactor) -> JSONValue {
        switch self {
        case .string(let text): .string(redactor.redact(text))
        case .array(let elements): .array(elements.map { $0.redacted(by: redactor) })
        case .object(let object):
            .object(
                JSONObject(
                    object.members.map { member in
                        JSONObject.Member(name: member.name, value: member.value.redacted(by: redactor))
                    }))
        case .null, .bool, .integer, .number: self
        }
    }
}
