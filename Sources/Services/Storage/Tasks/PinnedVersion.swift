import ClusterState
import JSON

/// A version to which a step of a task is pinned.
public struct PinnedVersion: Sendable, Equatable {
    public let queue: String
    public let version: String

    /// Those of the steps that are not settled. If all are, those with which they ended.
    static func all(of record: TaskRecord) -> [PinnedVersion] {
        let bindings = record.bindings.filter { !$0.queue.isEmpty }
        let open = bindings.filter { !$0.isSettled }
        return (open.isEmpty ? bindings : open).filter { !$0.version.isEmpty }
            .map { PinnedVersion(queue: $0.queue, version: $0.version) }
    }

    /// The value of `versions` in the column `execution_metadata`; nil for none.
    static func json(of pins: [PinnedVersion]) -> [UInt8]? {
        guard !pins.isEmpty else { return nil }
        return JSONWriter.document { json in
            json.array(of: pins) { json, pin in
                json.object { json in
                    json.field("queue", pin.queue.storable)
                    json.field("version", pin.version)
                }
            }
        }
    }

    static func all(inJSON bytes: [UInt8]?) -> [PinnedVersion] {
        guard let bytes, case .array(let elements)? = JSONValue.read(bytes) else { return [] }
        return elements.map {
            PinnedVersion(queue: $0["queue"]?.stringValue ?? "", version: $0["version"]?.stringValue ?? "")
        }
    }
}
