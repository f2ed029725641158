/// The reading task's end of a transfer. Letting go of it ends the transfer, if it has not ended.
final class TransferHandle: Sendable {
    private let id: TransferID
    private let channel: ResponseChannel
    private let mailbox: DriverMailbox
    private let begun = ContinuousClock.now

    init(_ plan: TransferPlan, mailbox: DriverMailbox) throws(EgressError) {
        channel = ResponseChannel(capacity: plan.limits.bufferedBodyBytes)
        self.mailbox = mailbox
        id = try mailbox.submit(plan, to: channel)
    }

    deinit {
        if !channel.isEnded { cancel() }
    }

    /// - Parameter isWhole: wait for the body as well, so that it can be read without a pause.
    func head(isWhole: Bool) async throws(EgressError) -> ResponseHead {
        let result = await withTaskCancellationHandler {
            if isWhole { await channel.whole() }
            return await channel.head()
        } onCancel: {
            cancel()
        }
        return try result.get()
    }

    func nextChunk() async throws(EgressError) -> [UInt8]? {
        let result = await withTaskCancellationHandler {
            await channel.next { mailbox.release(id) }
        } onCancel: {
            cancel()
        }
        return try result.get()
    }

    /// Until the last byte came, or until now. What the reader had to wait for a thread does not count.
    var elapsed: Duration { (channel.endedAt ?? .now) - begun }

    /// The reader is answered at once; libcurl's thread closes the socket or resets the stream when it wakes up.
    func cancel() {
        channel.finish(.failure(.cancelled))
        mailbox.cancel(id)
    }
}
