package import ClusterState
import Digests
import FoundationEssentials
package import JSON
import SwiftProtobuf
import TextEncoding

/// What recognises a worker's model call in a later attempt of its step.
package struct ModelCallIdentity: Sendable {
    /// What a worker says about a call besides its body.
    package struct Origin: Sendable {
        /// The checkpoint whose function makes the call; empty for none.
        let checkpoint: String
        let branch: String?
        let idempotencyKey: String

        package init(checkpoint: String, branch: String?, idempotencyKey: String) {
            self.checkpoint = checkpoint
            self.branch = branch
            self.idempotencyKey = idempotencyKey
        }
    }

    /// Clients fill these with the IDs of their runs and sessions, and they do not affect the response.
    private static let ignoredFields: Set<String> = ["metadata", "prompt_cache_key"]
    private static let digestBytes = 16

    /// The start of `request` for all calls inside the same checkpoint.
    let prefix: String
    /// A replay skips the calls inside a finished checkpoint, so each checkpoint counts its own occurrences.
    let request: String
    let caller: ModelCaller

    /// Reads the whole body, so it must not run on an event loop.
    /// - Parameter source: the text that `body` was parsed from.
    package init(route: String, body: [JSONMember], source: [UInt8], origin: Origin, holder: StepHolder) {
        let checkpoint = origin.checkpoint
        let key = origin.idempotencyKey
        var caller = ModelCaller()
        caller.leaseSha256 = holder.leaseSha256
        caller.checkpoint = checkpoint
        caller.branch = origin.branch.map { Self.digest(Array($0.utf8)) } ?? ""
        caller.callID = key.isEmpty ? Hexadecimal.text(UInt64.random(in: .min ... .max)) : Self.digest(Array(key.utf8))
        self.caller = caller

        var text = Array(route.utf8)
        Self.append(body.filter { !Self.ignoredFields.contains($0.name) }, from: source, to: &text)
        let prefix = "(model) \(Self.digest(Array(checkpoint.utf8))) "
        self.prefix = prefix
        request = prefix + Self.digest(text)
    }

    private static func digest(_ bytes: [UInt8]) -> String {
        Hexadecimal.text(Digest.sha256(bytes).prefix(digestBytes))
    }

    /// Sorts the members, because some languages write a map in another order in each process.
    private static func append(_ members: [JSONMember], from source: [UInt8], to text: inout [UInt8]) {
        text.append(UInt8(ascii: "{"))
        for member in members.sorted(by: { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }) {
            text += "\(member.name.utf8.count):\(member.name)".utf8
            append(member.value, from: source, to: &text)
        }
        text.append(UInt8(ascii: "}"))
    }

    private static func append(_ node: JSONNode, from source: [UInt8], to text: inout [UInt8]) {
        switch node.value {
        case .object(let members): append(members, from: source, to: &text)
        case .array(let elements):
            text.append(UInt8(ascii: "["))
            for element in elements { append(element, from: source, to: &text) }
            text.append(UInt8(ascii: "]"))
        case .null, .bool, .integer, .number, .string: text += source[node.range]
        }
        text.append(UInt8(ascii: ","))
    }
}
