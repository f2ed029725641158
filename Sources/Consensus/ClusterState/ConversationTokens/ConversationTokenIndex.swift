/// The indexes over conversation tokens. `WaitIndex` has their tasks.
struct ConversationTokenIndex: Sendable {
    /// The tokens of each conversation that have not ended, the oldest first.
    private(set) var byName = OrderedMap<BytesKey, [UInt64]>()
    private(set) var countByCreator = OrderedMap<BytesKey, Int>()
    private(set) var due = OrderedSet<Due<NumberKey>>()

    mutating func tokenChanged(from old: ConversationTokenRecord?, to new: ConversationTokenRecord?) {
        guard let token = old ?? new else { return }
        due.reschedule(NumberKey(token.id), from: old?.dueAt ?? 0, to: new?.dueAt ?? 0)
        if old == nil || new == nil {
            let key = token.creatorKey
            let count = (countByCreator[key] ?? 0) + (old == nil ? 1 : -1)
            if count == 0 {
                countByCreator.removeValue(forKey: key)
            } else {
                countByCreator.updateValue(count, forKey: key)
            }
        }
        let isValid = new?.hasEnded == false
        guard isValid != (old?.hasEnded == false) else { return }
        let key = token.spec.name.indexKey(tenant: token.tenant)
        var ids = (byName[key] ?? []).filter { $0 != token.id }
        if isValid { ids.append(token.id) }
        if ids.isEmpty { byName.removeValue(forKey: key) } else { byName.updateValue(ids, forKey: key) }
    }
}
