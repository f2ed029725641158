import ClusterState
import Raft
import SwiftProtobuf

extension Process {
    /// The leader unfolds what has woken, and folds every suspended task at once. `LeaseFencing` notices a lost row.
    func foldHistories() {
        guard raft.standing.role == .leader, raft.lastLog.index.rawValue < machine.index.rawValue + 16 else { return }
        if var command = try? machine.unfoldCommand(for: machine.tasksToUnfold), !command.pages.isEmpty {
            while command.pages.count > 1, !fitsInLog(.historiesUnfolded(command)) { command.pages.removeLast() }
            return proposeOutsideSession(.historiesUnfolded(command))
        }
        let keys = machine.tasksToFold(since: machine.now)
        guard isAlive, !keys.isEmpty, var command = try? machine.foldCommand(for: keys) else { return }
        while command.tasks.count > 1, !fitsInLog(.historiesFolded(command)) { command.tasks.removeLast() }
        proposeOutsideSession(.historiesFolded(command))
    }
}
