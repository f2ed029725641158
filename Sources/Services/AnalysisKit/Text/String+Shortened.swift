import TextEncoding

extension String {
    /// The longest beginning of at most `limit` bytes that ends between characters, marked where something was cut.
    public func shortened(toBytes limit: Int, atLine: Bool = false) -> String {
        guard utf8.count > limit else { return self }
        let mark = atLine ? "\n\n… (cut)\n" : "…"
        let room = limit - mark.utf8.count
        guard room > 0 else { return "" }
        var head = cut(toBytes: room)[...]
        if atLine, let newline = head.lastIndex(of: "\n") { head = head[..<newline] }
        return String(head) + mark
    }
}
