import JSON

/// The values in a task's stream that refer to files, without those that the stream has discarded.
struct EmittedFiles {
    private var items: [JSONValue] = []

    var values: [JSONValue] { items.compactMap { $0["value"] } }

    mutating func add(_ page: JSONValue) {
        if let reset = page["reset"]?.stringValue, reset != "truncated" { items = [] }
        for item in page["items"]?.arrayValue ?? [] {
            if item["discard"] != nil {
                let part = item["part"]?.numberValue
                items.removeAll { $0["part"]?.numberValue == part }
            } else if !FileReference.all(in: [item]).isEmpty {
                items.append(item)
            }
        }
    }
}
