import HummingbirdCore
import NIOCore

/// A request body that the handler reads as it arrives.
package struct StreamedBody: Sendable {
    /// For `RequestGuard`.
    package enum Event {
        /// The request's time limit now starts again with each piece of the body.
        case began
        /// Fails unless the whole body has arrived. Hummingbird ends a broken body like a complete one.
        case ended
    }

    private let body: RequestBody
    private let channel: any Channel

    init(_ body: RequestBody, on channel: any Channel) {
        (self.body, self.channel) = (body, channel)
        channel.triggerUserOutboundEvent(Event.began, promise: nil)
    }

    /// Can be called once. The function that `consume` gets returns nil after the last piece.
    package func read<Value>(_ consume: (_ next: () async throws -> [UInt8]?) async throws -> Value) async throws
        -> Value
    {
        var pieces = body.makeAsyncIterator()
        return try await consume {
            do {
                if let piece = try await pieces.next() { return Array(buffer: piece) }
                try await channel.triggerUserOutboundEvent(Event.ended).get()
                return nil
            } catch {
                throw Problem(.badRequest, "the body ended early")
            }
        }
    }
}
