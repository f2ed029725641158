import AWS
import FoundationEssentials
import JSON

/// Converts the binary stream of the Bedrock runtime to the server-sent events that Anthropic's own API sends.
struct BedrockStream: Sendable {
    private var frames: AWSEventStream

    /// Returns nil for a provider that streams text.
    init?(_ access: ProviderAccess, limits: ProviderLimits) {
        guard access.envelope == .bedrock else { return nil }
        // Base64 and the headers make a frame larger than its event.
        frames = AWSEventStream(limitBytes: 2 * limits.streamLineBytes)
    }

    /// Returns the events that these bytes complete.
    mutating func events(from bytes: [UInt8]) throws(ProviderFailure) -> [UInt8] {
        frames.append(bytes)
        var text: [UInt8] = []
        do throws(AWSEventStream.Failure) {
            while let message = try frames.next() {
                guard let event = try Self.event(in: message), let type = event["type"]?.stringValue else { continue }
                guard !type.contains(where: \.isNewline) else { throw .malformed }
                text += "event: \(type)\ndata: ".utf8
                text += event.written()
                text += "\n\n".utf8
            }
        } catch {
            switch error {
            case .malformed: throw .retryable(.malformedResponse, "the response is not a valid AWS event stream")
            case .tooLarge(let limit): throw .retryable(.tooLarge, "a stream message is longer than \(limit) bytes")
            }
        }
        return text
    }

    private static func event(in message: AWSEventStream.Message) throws(AWSEventStream.Failure) -> JSONValue? {
        let payload = JSONValue.read(message.payload)
        if let name = message.headers[":exception-type"] ?? message.headers[":error-code"] {
            // A `modelStreamErrorException` passes on the error of the model.
            let original = payload?["originalStatusCode"]?.integer
            let status = VendorError.status(ofAWSException: name) ?? original ?? 500
            let stated = payload?["originalMessage"]?.stringValue ?? payload?["message"]?.stringValue
            let text = stated ?? message.headers[":error-message"] ?? name
            return ["type": "error", "error": ["message": .string(text), "code": .whole(status)]]
        }
        guard message.headers[":event-type"] == "chunk" else { return nil }
        guard let encoded = payload?["bytes"]?.stringValue, let data = Data(base64Encoded: encoded),
            let event = JSONValue.read(Array(data))
        else { throw .malformed }
        return event
    }
}
