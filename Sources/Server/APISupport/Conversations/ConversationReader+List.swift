package import APICore
package import ClusterState
package import Storage
import SwiftProtobuf

extension ConversationReader {
    package struct Page: Sendable {
        package let conversations: [FoundConversation]
        /// The conversations that are left out because they cannot be decrypted.
        package let unreadable: Int
        package let next: ConversationPosition?
    }

    /// The most recently active first. The state's record of a conversation goes before PostgreSQL's copy.
    package func list(
        _ filter: ConversationFilter, from start: ConversationPosition?, limit: Int, in state: ClusterState
    ) async throws(Problem) -> Page {
        let state = try await wait(from: state) { $0.isConversationArchiveReady }
        var entries: [(position: ConversationPosition, record: ConversationRecord?)] =
            state.conversations(tenant: filter.tenant, matching: filter.search, from: start, limit: limit + 1) {
                filter.includes($0, in: state)
            }
            .map { (ConversationPosition($0), $0) }
        var next = start
        while state.hasArchivedConversations {
            let rows =
                try await query(in: state) { [next] in
                    try await $0.list(filter, from: next, limit: limit + 2, in: state)
                } ?? []
            for row in rows.prefix(limit + 1) {
                let name = row.archived.head.name
                if !row.archived.hasHead {
                    entries.append((row.position, nil))
                } else if state.conversation(named: name, tenant: filter.tenant)?.isPlaceholder != false,
                    let record = state.judge(row.archived, named: name, tenant: filter.tenant)
                {
                    entries.append((row.position, record))
                }
            }
            guard let unread = rows.dropFirst(limit + 1).first?.position,
                entries.count(where: { $0.position < unread }) <= limit
            else { break }
            next = unread
        }
        entries.sort { $0.position < $1.position }
        let shown = entries.prefix(limit)
        return Page(
            conversations: shown.compactMap(\.record).map { FoundConversation($0, in: state) },
            unreadable: shown.count { $0.record == nil }, next: entries.dropFirst(limit).first?.position)
    }
}
