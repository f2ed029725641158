import AgentRuntime
import AnalysisKit
import JSON

/// How the values that a schema permits differ from those of another.
enum SchemaShift: Sendable {
    case narrowed, widened, changed

    /// With what has changed, in words.
    /// - Parameter withBounds: false to leave out lengths, ranges and patterns.
    static func all(from left: SchemaShape, to right: SchemaShape, withBounds: Bool) -> [(SchemaShift, String)] {
        var shifts: [(SchemaShift, String)] = []
        func add(_ shift: SchemaShift?, _ text: String) { if let shift { shifts.append((shift, text)) } }
        func words(_ types: Set<String>) -> String {
            types.isEmpty ? "anything" : types.sorted().joined(separator: " or ")
        }
        add(
            shift(covers(left.types, right.types), covers(right.types, left.types)),
            "\(words(right.types)), was \(words(left.types))")
        if left.values != nil || right.values != nil {
            let (before, now) = (left.values.map(Set.init), right.values.map(Set.init))
            let gone = (left.values ?? []).filter { now?.contains($0) == false }.map(text)
            let added = (right.values ?? []).filter { before?.contains($0) == false }.map(text)
            let parts = [
                gone.isEmpty ? "" : "no longer \(gone.joined(separator: ", "))",
                added.isEmpty ? "" : "also \(added.joined(separator: ", "))",
                before == nil ? "only listed values" : now == nil ? "not only listed values" : "",
            ]
            let leftCovers = before == nil || (now != nil && added.isEmpty)
            let rightCovers = now == nil || (before != nil && gone.isEmpty)
            add(shift(leftCovers, rightCovers), parts.filter { !$0.isEmpty }.joined(separator: ", "))
        }
        add(formatShift(left.format, right.format), "format \(right.format ?? "none"), was \(left.format ?? "none")")
        guard withBounds else { return shifts }
        if left.pattern != right.pattern {
            add(
                left.pattern == nil ? .narrowed : right.pattern == nil ? .widened : .changed,
                "pattern \(right.pattern ?? "none")")
        }
        if left.isOpen != right.isOpen { add(left.isOpen ? .narrowed : .widened, "other members") }
        for name in SchemaShape.boundNames where left.bounds[name] != right.bounds[name] {
            let isLower = name.lowercased().contains("min")
            // Without a bound there is none to be stricter than.
            let none = isLower ? -Double.infinity : .infinity
            let (was, isNow) = (left.bounds[name] ?? none, right.bounds[name] ?? none)
            let values = [isNow, was].map { $0.isFinite ? Significant.text($0) : "none" }
            add((isNow > was) == isLower ? .narrowed : .widened, "\(name) \(values[0]), was \(values[1])")
        }
        return shifts
    }

    /// - Parameters:
    ///   - leftCovers: every new value was possible before.
    ///   - rightCovers: every old value still is.
    private static func shift(_ leftCovers: Bool, _ rightCovers: Bool) -> SchemaShift? {
        switch (leftCovers, rightCovers) {
        case (true, true): nil
        case (true, false): .narrowed
        case (false, true): .widened
        case (false, false): .changed
        }
    }

    private static func covers(_ types: Set<String>, _ others: Set<String>) -> Bool {
        if types.isEmpty { return true }
        return !others.isEmpty
            && others.allSatisfy { types.contains($0) || ($0 == "integer" && types.contains("number")) }
    }

    private static func formatShift(_ left: String?, _ right: String?) -> SchemaShift? {
        guard left != right else { return nil }
        switch (left, right) {
        case (nil, _), ("int64", "int32"), ("double", "float"): return .narrowed
        case (_, nil), ("int32", "int64"), ("float", "double"): return .widened
        default: return .changed
        }
    }

    private static func text(_ value: JSONValue) -> String {
        (try? AgentJSON.encode(value)).map { String(decoding: $0, as: UTF8.self) } ?? "null"
    }
}
