import ArgumentParser
import Egress
import JSON
import Node

/// A command whose arguments may name a task or a backtest by a prefix of its ID, or as `last`.
protocol IDArguments: ParsableCommand {
    /// Called once before `run`, so that `last` means one task throughout.
    mutating func resolveIDs() async throws(CommandFailure)
}

protocol TaskIDArgument: IDArguments {
    var id: String { get set }
    var options: ClientOptions { get }
}

protocol TaskIDListArgument: IDArguments {
    var ids: [String] { get set }
    var options: ClientOptions { get }
}

protocol BacktestIDArgument: IDArguments {
    var id: String { get set }
    var options: ClientOptions { get }
}

extension TaskIDArgument {
    mutating func resolveIDs() async throws(CommandFailure) { id = try await options.taskID(id) }
}

extension TaskIDListArgument {
    mutating func resolveIDs() async throws(CommandFailure) {
        for place in ids.indices { ids[place] = try await options.taskID(ids[place]) }
    }
}

extension BacktestIDArgument {
    mutating func resolveIDs() async throws(CommandFailure) { id = try await options.client().backtestID(id) }
}

extension ClientOptions {
    func taskID(_ text: String) async throws(CommandFailure) -> String {
        ShortID.isTask(text) ? try await client().taskID(text) : text
    }
}

private enum ShortID {
    static let last = "last"
    static let taskPrefix = "task_"
    /// A whole ID has 26 characters after its prefix.
    private static let lengths = 4..<26

    static func rest(of text: String, after prefix: String) -> Substring {
        text.hasPrefix(prefix) ? text.dropFirst(prefix.count) : text[...]
    }

    static func isTask(_ text: String) -> Bool {
        let rest = rest(of: text, after: taskPrefix)
        let isShort = lengths.contains(rest.count) || rest.count == lengths.upperBound && rest == text
        return isShort && rest.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber) }
    }

    /// Without a match the text stays, so that the command reports it as not found.
    static func choose(for text: String, prefix: String, among ids: [String]) throws(CommandFailure) -> String {
        if text == last {
            guard let newest = ids.first else {
                throw CommandFailure(code: .failed, message: "last: you have no \(prefix.dropLast()) on this cluster")
            }
            Terminal.error("last is \(newest)")
            return newest
        }
        let wanted = prefix + rest(of: text, after: prefix)
        let matches = ids.contains(wanted) ? [wanted] : ids.filter { $0.hasPrefix(wanted) }
        guard matches.count < 2 else {
            throw CommandFailure(
                code: .usage,
                message: "\(text) starts several IDs, such as \(matches[0]) and \(matches[1]); give more of it")
        }
        return matches.first ?? text
    }
}

extension ClusterClient {
    /// `last` is the newest task of the caller that no other task has started.
    func taskID(_ text: String) async throws(CommandFailure) -> String {
        guard ShortID.isTask(text) else { return text }
        let filter =
            text == ShortID.last
            ? "children=false&created_by=\(try await ownName().percentEncoded)"
            : "id_prefix=\(ShortID.taskPrefix)\(ShortID.rest(of: text, after: ShortID.taskPrefix))"
        let page = try await request(.get, "/api/v1/tasks?limit=2&detail=summary&consistency=strong&\(filter)").body
        // A task that only PostgreSQL has could match too.
        guard page["partial"] != true else {
            throw CommandFailure(code: .failed, message: "\(text): the task list is incomplete now; give the whole ID")
        }
        let ids = (page["tasks"]?.arrayValue ?? []).compactMap { $0["task_id"]?.stringValue }
        return try ShortID.choose(for: text, prefix: ShortID.taskPrefix, among: ids)
    }

    fileprivate func backtestID(_ text: String) async throws(CommandFailure) -> String {
        guard !text.isEmpty else { return text }
        var backtests = try await list(BacktestCommand.path, "backtests")["backtests"]?.arrayValue ?? []
        if text == ShortID.last {
            let name = try await ownName()
            backtests.removeAll { $0["created_by"]?.stringValue != name }
        }
        let ids = backtests.compactMap { $0["backtest_id"]?.stringValue }
        return try ShortID.choose(for: text, prefix: "backtest_", among: ids)
    }

    private func ownName() async throws(CommandFailure) -> String {
        TaskPrinting.plain(try await request(.get, "/api/v1/auth/me").body["name"])
    }
}
