import NIOCore

/// Writes commands to one connection without waiting, and matches the replies to them in order.
final class CommandPipeline: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer
    typealias Completion = @Sendable (Result<Reply, RedisError>) -> Void

    private final class Pending {
        let bytes: Int
        /// Nil after a timeout. The entry stays in the queue, so that its late reply is not given to the next command.
        var completion: Completion?
        var timer: Scheduled<Void>?

        init(bytes: Int, completion: @escaping Completion) {
            self.bytes = bytes
            self.completion = completion
        }

        func complete(_ result: Result<Reply, RedisError>) {
            timer.take()?.cancel()
            completion.take()?(result)
        }
    }

    private let settings: RedisClient.Settings
    private let parser: ReplyParser
    private var context: ChannelHandlerContext?
    private var queue = CircularBuffer<Pending>()
    private var queuedBytes = 0
    private var consecutiveTimeouts = 0
    /// Why the connection was closed.
    private(set) var failure: RedisError?

    init(_ settings: RedisClient.Settings) {
        self.settings = settings
        parser = ReplyParser(maximumReplyBytes: settings.maximumReplyBytes)
    }

    static func encode(_ arguments: [[UInt8]]) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(arguments.reduce(16) { $0 + $1.count + 16 })
        buffer.writeString("*\(arguments.count)\r\n")
        for argument in arguments {
            buffer.writeString("$\(argument.count)\r\n")
            buffer.writeBytes(argument)
            buffer.writeStaticString("\r\n")
        }
        return buffer
    }

    func send(_ command: ByteBuffer, timeout: Duration, completion: @escaping Completion) {
        guard failure == nil, let context else { return completion(.failure(failure ?? .closed)) }
        guard queue.count < settings.maximumQueuedCommands,
            queuedBytes + command.readableBytes <= settings.maximumQueuedBytes
        else { return completion(.failure(.overloaded)) }
        let pending = Pending(bytes: command.readableBytes, completion: completion)
        pending.timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) {
            self.expire(pending)
        }
        queue.append(pending)
        queuedBytes += pending.bytes
        context.writeAndFlush(Self.wrapOutboundOut(command), promise: nil)
    }

    /// Fails every pending command and closes the connection.
    func close(because error: RedisError) {
        guard failure == nil else { return }
        failure = error
        while let pending = queue.popFirst() { pending.complete(.failure(error)) }
        context?.close(promise: nil)
    }

    private func expire(_ pending: Pending) {
        pending.timer = nil
        pending.complete(.failure(.timeout))
        consecutiveTimeouts += 1
        if consecutiveTimeouts >= settings.timeoutsToOpenBreaker { close(because: .timeout) }
    }

    private func receive(_ reply: Reply) {
        guard let pending = queue.popFirst() else { return close(because: .invalidReply("no command was pending")) }
        queuedBytes -= pending.bytes
        if pending.completion != nil { consecutiveTimeouts = 0 }
        pending.complete(.success(reply))
        if case .error(let text) = reply, let failure = RedisError(unusableServer: text) { close(because: failure) }
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        close(because: .closed)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard failure == nil else { return }
        do {
            for reply in try Self.unwrapInboundIn(data).withUnsafeReadableBytes({ try parser.parse($0) }) {
                receive(reply)
            }
        } catch {
            close(because: RedisError(network: error))
        }
    }

    func channelInactive(context: ChannelHandlerContext) { close(because: .closed) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(because: RedisError(network: error)) }
}
