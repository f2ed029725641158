@testable import ClusterState

extension Invariants {
    static func foldProblems(_ state: ClusterState) -> [String] {
        var problems: [String] = []
        var right = FoldIndex()
        for (key, row) in state.tables.tasks.rows {
            right.taskChanged(key, from: nil, to: row.record)
            let pages = state.tables.folds[key]?.pages ?? []
            let sizes: [UInt64] = state.historyParts(of: key).map(\.foldedBytes) + pages.map(\.foldedBytes)
            if sizes.reduce(0, +) != row.record.foldedBytes { problems.append("\(key) miscounts its folded bytes") }
        }
        let kept = state.indexes.folds
        func compare(_ name: String, _ isEqual: Bool) { if !isEqual { problems.append("\(name) is off") } }
        compare("idle histories", kept.idle.elementsEqual(right.idle) && kept.idleBytes == right.idleBytes)
        compare("grown histories", kept.grown.elementsEqual(right.grown))
        compare("requested unfolds", kept.requested.elementsEqual(right.requested))
        compare("woken tasks", kept.woken.elementsEqual(right.woken) { $0.value.elementsEqual($1.value) })
        compare("prefetched bytes", kept.prefetchedBytes.elementsEqual(right.prefetchedBytes) { $0 == $1 })
        compare("folded bytes", kept.foldedBytesByUser.elementsEqual(right.foldedBytesByUser) { $0 == $1 })
        compare("active bytes", kept.activeBytesByUser.elementsEqual(right.activeBytesByUser) { $0 == $1 })
        return problems
    }
}
