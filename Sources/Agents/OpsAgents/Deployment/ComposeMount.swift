import AnalysisKit

/// One entry of a service's `volumes`: `./data:/var/lib/data:ro`.
struct ComposeMount {
    /// A path of the machine, the name of a volume, or empty.
    var source: String
    var target: String
    var isReadOnly: Bool
    var line: Int

    init?(_ node: DocumentNode) {
        line = node.line
        if let text = node.text {
            let parts = ShellVariables.resolved(text).split(separator: ":", omittingEmptySubsequences: false).map(
                String.init)
            source = parts.count > 1 ? parts[0] : ""
            target = parts.count > 1 ? parts[1] : parts[0]
            isReadOnly = parts.dropFirst(2).contains { $0.split(separator: ",").contains("ro") }
        } else {
            guard let target = node["target"]?.text else { return nil }
            self.target = target
            source = node["source"]?.text ?? ""
            isReadOnly = node["read_only"]?.bool ?? false
        }
    }

    /// A path rather than a volume's name.
    var isOfHost: Bool { ["/", ".", "~"].contains { source.hasPrefix($0) } }
    var isVolume: Bool { !source.isEmpty && !isOfHost && !source.contains("$") }
}
