import JSON
import Telemetry

/// A table, and the part of the graph that it describes.
struct GraphResult {
    /// In the order of `GraphQuery.columns`.
    var rows: [[JSONValue]] = []
    var summary: [(name: String, value: JSONValue)] = []
    var isTruncated = false
    private var nodes: [(id: NodeID, label: String, status: String?)] = []
    private var edges: [Edge] = []
    private var knownNodes: Set<NodeID> = []
    private var knownEdges: Set<Edge> = []

    mutating func add(_ id: NodeID, label: String? = nil, status: String? = nil) {
        if knownNodes.insert(id).inserted { nodes.append((id, label ?? id.name.text, status)) }
    }

    mutating func add(_ task: TaskSummary) { add(.task(task.id), label: task.title, status: task.status) }

    /// Also adds its ends, unless they are there.
    mutating func add(_ edge: Edge) {
        add(edge.from)
        add(edge.to)
        if knownEdges.insert(edge).inserted { edges.append(edge) }
    }

    /// The first elements; the result is marked if there are more.
    mutating func limited<Element>(_ elements: [Element], to limit: Int) -> ArraySlice<Element> {
        if elements.count > limit { isTruncated = true }
        return elements.prefix(limit)
    }

    func json(for request: GraphRequest, source: GraphSource) -> [UInt8] {
        let columns = request.query.columns
        let document: JSONValue = [
            "query": .string(request.query.rawValue), "source": .string(source.rawValue),
            "truncated": .bool(isTruncated),
            "from": request.usesWindow ? .string(request.window.from.rfc3339) : .null,
            "to": request.usesWindow ? .string(request.window.to.rfc3339) : .null,
            "summary": JSONValue(pairs: summary),
            "columns": .array(columns.map { ["name": .string($0.key), "type": .string($0.value.rawValue)] }),
            "rows": .array(rows.map { JSONValue(pairs: zip(columns, $0).map { (name: $0.key, value: $1) }) }),
            "nodes": .array(
                nodes.map { id, label, status in
                    [
                        "id": .string(id.text), "kind": .string(id.kind.rawValue), "name": .string(id.name.text),
                        "label": .string(label), "status": .text(status),
                    ]
                }),
            "edges": .array(
                edges.map { edge in
                    [
                        "from": .string(edge.from.text), "to": .string(edge.to.text), "type": .string(edge.type),
                        "weight": edge.weight.map(JSONValue.integer) ?? .null,
                    ]
                }),
        ]
        return document.written()
    }
}

public enum GraphNodeKind: String, CaseIterable, Sendable {
    case task, agent, provider, target, user
    case taskType = "task_type"
}

struct NodeID: Hashable, Comparable {
    let kind: GraphNodeKind
    let name: Name

    init(_ kind: GraphNodeKind, _ name: String) { (self.kind, self.name) = (kind, Name(name)) }

    static func task(_ id: String) -> NodeID { NodeID(.task, id) }
    static func agent(_ id: String) -> NodeID { NodeID(.agent, id) }

    var text: String { "\(kind.rawValue):\(name.text)" }

    static func < (left: NodeID, right: NodeID) -> Bool {
        (left.kind.rawValue, left.name) < (right.kind.rawValue, right.name)
    }
}

struct Edge: Hashable {
    let from: NodeID
    let type: String
    let to: NodeID
    let weight: Int64?

    init(_ from: NodeID, _ type: String, _ to: NodeID, weight: Int64? = nil) {
        (self.from, self.type, self.to, self.weight) = (from, type, to, weight)
    }

    init(_ task: String, dependsOn other: String) { self.init(.task(task), "DEPENDS_ON", .task(other)) }
}

extension JSONValue {
    static func text(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }
    static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }
    static func count(_ count: Int) -> JSONValue { .integer(Int64(count)) }
    static func seconds(_ milliseconds: Int64?) -> JSONValue { .decimal(milliseconds.map { Double($0) / 1e3 }) }
    static func millionths(_ amount: Int64?) -> JSONValue { .decimal(amount.map { Double($0) / 1e6 }) }

    /// Rounded to six places.
    static func decimal(_ number: Double?) -> JSONValue { number.map { .number(($0 * 1e6).rounded() / 1e6) } ?? .null }
}
