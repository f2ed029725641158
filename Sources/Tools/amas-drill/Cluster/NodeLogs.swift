import Foundation

/// What the nodes write to their logs from now on.
struct NodeLogs: Sendable {
    private let cluster: Cluster
    private var offsets: [Node: UInt64] = [:]

    init(of cluster: Cluster) {
        self.cluster = cluster
        for node in Node.possible { offsets[node] = try? file(of: node)?.seekToEnd() }
    }

    /// Copies each log into the folder.
    /// - Returns: the lines that are critical, or that no logger wrote, each after the name of its node.
    func collect(into folder: String) throws -> [String] {
        try Node.possible.flatMap { node -> [String] in
            guard let file = file(of: node) else { return [] }
            try file.seek(toOffset: offsets[node] ?? 0)
            let data = try file.readToEnd() ?? Data()
            try data.write(to: URL(fileURLWithPath: "\(folder)/\(node).log"))
            return String(decoding: data, as: UTF8.self).components(separatedBy: "\n")
                .filter { !$0.isEmpty && (!$0.hasPrefix("{") || strstr($0, #""level":"critical""#) != nil) }
                .map { "\(node): \($0)" }
        }
    }

    private func file(of node: Node) -> FileHandle? { FileHandle(forReadingAtPath: cluster.folder(of: node) + "/log") }
}
