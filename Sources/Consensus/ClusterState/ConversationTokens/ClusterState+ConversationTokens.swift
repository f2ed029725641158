import Raft
import SwiftProtobuf

/// Creates and ends conversation tokens, and holds their turns to their limits.
extension ClusterState {
    public var conversationTokenCount: Int { tables.conversationTokens.count }

    /// Nil once it has ended. A restore ends all tokens, because it may have lost their spending or their end.
    public func conversationToken(_ id: UInt64) -> ConversationTokenRecord? {
        guard let token = tables.conversationTokens[NumberKey(id)], !token.hasEnded,
            token.dueAt > position.now.microseconds, Revision(rawValue: id).generation == revision.generation
        else { return nil }
        if let customer = token.spec.ownedCustomer, isErasing(customer, tenant: token.tenant) { return nil }
        return token
    }

    public func conversationTokenIDs(of name: ConversationName, tenant: String) -> [UInt64] {
        guard name.isValid(limits), tenant.utf8.count <= TaskKey.maximumTenantBytes else { return [] }
        return indexes.conversationTokens.byName[name.indexKey(tenant: tenant)] ?? []
    }

    /// The public turns that are running or queued, the oldest first.
    public func openPublicTurns(of token: ConversationTokenRecord) -> [TurnRecord] {
        guard let conversation = conversation(named: token.spec.name, tenant: token.tenant) else { return [] }
        let numbers = [conversation.runningTurn] + conversation.queuedTurns
        return numbers.compactMap { turn($0, of: conversation) }.filter(\.isPublic)
    }

    // MARK: Creating and ending

    mutating func apply(_ command: ConversationTokenCreated) -> Outcome {
        guard (1...ConversationTokenLimits.longestSeconds).contains(command.seconds) else {
            return .rejected(.invalid(field: "seconds"))
        }
        var token = ConversationTokenRecord()
        token.id = currentRevision.rawValue
        token.tenant = entry.tenant
        token.spec = command.spec
        token.dueAt = position.now.adding(milliseconds: UInt64(command.seconds) * 1_000).microseconds
        guard !token.hasEnded, token.isValid(limits) else { return .rejected(.invalid(field: "token")) }
        if let customer = token.spec.ownedCustomer {
            guard !isErasing(customer, tenant: token.tenant) else { return .rejected(.conversation(.customerErasing)) }
            let label = conversation(named: token.spec.name, tenant: token.tenant)?.customer ?? ""
            guard label.isEmpty || Bytes.equal(label, customer.label) else {
                return .rejected(.conversation(.otherCustomer))
            }
        }
        // As in admission, a creator may hold no more than is still free once 80 % of the table is used.
        let limit = ConversationTokenLimits.tokens
        let owned = indexes.conversationTokens.countByCreator[token.creatorKey] ?? 0
        guard conversationTokenCount < limit / 5 * 4 || conversationTokenCount + owned < limit else {
            return .rejected(.conversation(.tooManyTokens))
        }
        let others = conversationTokenIDs(of: token.spec.name, tenant: token.tenant)
        if others.count >= ConversationTokenLimits.tokensPerConversation { endToken(others[0]) }
        putToken(token)
        return .done(count: token.id)
    }

    mutating func apply(_ command: ConversationTokensEnded) -> Outcome {
        guard command.name.isValid(limits) else { return .rejected(.invalid(field: "key")) }
        endTokens(of: command.name, tenant: entry.tenant)
        return .done(count: 1)
    }

    mutating func endTokens(of name: ConversationName, tenant: String) {
        for id in conversationTokenIDs(of: name, tenant: tenant) { endToken(id) }
    }

    mutating func expireConversationTokens() {
        for _ in 0..<limits.movesPerEntry {
            guard let due = indexes.conversationTokens.due.first, due.time <= position.now else { return }
            endToken(due.subject.value)
        }
    }

    private mutating func endToken(_ id: UInt64) {
        guard var token = tables.conversationTokens[NumberKey(id)] else { return }
        guard indexes.waits.tokenTasks.tasks(under: id).contains(where: { _ in true }) else {
            tables.conversationTokens.remove(NumberKey(id), &entry.changes)
            return indexes.conversationTokens.tokenChanged(from: token, to: nil)
        }
        token.spec.clearName()
        token.spec.customer = ""
        token.dueAt = position.now.adding(milliseconds: ConversationTokenLimits.recheckMilliseconds).microseconds
        putToken(token)
    }

    private mutating func putToken(_ token: ConversationTokenRecord) {
        let key = NumberKey(token.id)
        indexes.conversationTokens.tokenChanged(from: tables.conversationTokens[key], to: token)
        tables.conversationTokens.put(token, at: key, &entry.changes)
    }

    // MARK: Messages

    /// The limit that keeps a token from sending a message.
    public func refusal(ofMessageFrom token: ConversationTokenRecord, at now: ClusterTime) -> ConversationRefusal? {
        let limits = token.spec.limits
        if token.budgetLeft == 0 || token.messages >= limits.messages { return .tokenSpent }
        let open = indexes.waits.tokenTurns.tasks(under: token.id).count(where: { _ in true })
        if open >= limits.queuedTurns { return .tokenQueueFull }
        let backlog = token.rateEmptyAt(sendingAt: now) - now.microseconds
        return backlog > ConversationTokenLimits.rateWindowMicroseconds ? .tokenTooFast : nil
    }

    func tokenRejection(of request: TurnRequest) -> Rejection? {
        guard request.token != 0 else { return nil }
        guard let token = conversationToken(request.token),
            conversationTokenIDs(of: request.name, tenant: entry.tenant).contains(token.id)
        else { return .conversation(.tokenEnded) }
        // The running turn may be the owner's.
        guard request.ifBusyCode != .interrupt else { return .invalid(field: "if_busy") }
        guard request.ifBusyCode != .steer || token.spec.maySteer else { return .conversation(.tokenCannotSteer) }
        guard request.message.length <= token.spec.limits.messageBytes else { return .invalid(field: "value") }
        return refusal(ofMessageFrom: token, at: position.now).map { .conversation($0) }
    }

    /// Counts a message that is accepted, and returns its sender.
    mutating func countMessage(_ request: TurnRequest, _ spec: inout TaskSpec) -> String {
        guard request.token != 0, var token = conversationToken(request.token) else { return spec.createdBy }
        token.messages += 1
        token.rateEmptyAt = token.rateEmptyAt(sendingAt: position.now)
        putToken(token)
        // This still bounds a turn that is resumed after the token's row is gone.
        spec.budgetMicroUsd = token.budgetLeft
        return token.sender
    }

    // MARK: The budget

    mutating func chargeToken(from old: TaskRecord, to new: TaskRecord) {
        guard new.costMicroUsd > old.costMicroUsd else { return }
        changeSpending(ofToken: new.conversationToken) { $0.addingSaturated(new.costMicroUsd - old.costMicroUsd) }
    }

    /// Does nothing if the token's row is gone.
    mutating func changeSpending(ofToken id: UInt64, _ change: (UInt64) -> UInt64) {
        guard var token = tables.conversationTokens[NumberKey(id)] else { return }
        token.spentMicroUsd = change(token.spentMicroUsd)
        putToken(token)
    }

    func limit(_ budget: inout RemainingBudget, toTokenOf key: TaskKey) {
        guard let id = tables.tasks[key]?.conversationToken, let token = tables.conversationTokens[NumberKey(id)] else {
            return
        }
        let callers = indexes.waits.tokenReserving.tasks(under: id).compactMap { tables.tasks[$0] }
        let held = callers.reduce(reserved(of: .token(id))) { $0.addingSaturated(reservedBudget(of: $1)) }
        let left = token.budgetLeft.subtractingSaturated(interruptedCost(ofToken: id))
        budget.left = min(budget.left, left)
        budget.unreserved = min(budget.unreserved, left.subtractingSaturated(held))
    }
}
