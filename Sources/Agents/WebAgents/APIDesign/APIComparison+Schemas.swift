import AnalysisKit

// Schemas. What narrows a value breaks those who send it; what widens it breaks those who receive it.
extension APIComparison {
    /// - Parameter name: of the value, where the schema has no name of its own.
    mutating func compare(
        _ before: DocumentNode, _ now: DocumentNode, called name: String, in direction: SchemaChecker.Direction,
        depth: Int = 0
    ) {
        guard depth < 60, spend() else {
            isIncomplete = true
            return
        }
        let (left, right) = (old.shape(of: before), new.shape(of: now))
        if direction == .request ? right.isReadOnly : right.isWriteOnly { return }
        // A named schema is compared once in each direction, and its changes are told under its name.
        let name = now["$ref"]?.string?.split(separator: "/").last.map(String.init) ?? name
        var isKnown = false
        if !left.sources.isEmpty, !right.sources.isEmpty {
            let members = right.properties.map(\.name).joined(separator: " ")
            let key =
                "\(direction) \(left.sources.joined(separator: " ")) \(right.sources.joined(separator: " ")) \(members)"
            isKnown = !compared.insert(key).inserted
            if isKnown, now["$ref"] != nil { return }
        }
        let line = (new.resolved(now) ?? now).line
        for (shift, text) in SchemaShift.all(from: left, to: right, withBounds: direction == .request) {
            let kind: APIChange =
                switch (direction, shift) {
                case (.request, .widened): .requestWidened
                case (.request, _): .requestNarrowed
                case (_, .narrowed): .responseNarrowed
                case (_, _): .responseChanged
                }
            report(kind, "\(name)\(Self.place(direction)): \(text)", line: line)
        }
        // A schema that adds something to a named one, such as null, has been compared as far as its own words go.
        if isKnown { return }
        compareProperties(left, right, called: name, in: direction, depth: depth)
        if let (before, now) = Self.both(left.items, right.items) {
            compare(before, now, called: "\(name)[]", in: direction, depth: depth + 1)
        }
        if let (before, now) = Self.both(left.others, right.others) {
            compare(before, now, called: "\(name).*", in: direction, depth: depth + 1)
        }
        compareVariants(left, right, called: name, line: line, in: direction, depth: depth)
    }

    private static func place(_ direction: SchemaChecker.Direction) -> String {
        direction == .request ? " in requests" : " in answers"
    }

    private mutating func compareProperties(
        _ left: SchemaShape, _ right: SchemaShape, called name: String, in direction: SchemaChecker.Direction,
        depth: Int
    ) {
        let place = Self.place(direction)
        for property in left.properties {
            let label = "\(name).\(property.name)"
            guard let now = right.property(property.name) else {
                // What an answer never holds is not missed in it, and the other way round.
                let shape = old.shape(of: property.value)
                if direction == .request ? shape.isReadOnly : shape.isWriteOnly { continue }
                let kind: APIChange =
                    direction == .response ? .propertyRemoved : right.isOpen ? .inputIgnored : .requestNarrowed
                report(kind, "\(label)\(place)", line: property.line, isGone: true)
                continue
            }
            let (was, isNow) = (left.required.contains(property.name), right.required.contains(property.name))
            if direction == .request, isNow, !was, !new.shape(of: now).isReadOnly {
                report(.inputRequired, "\(label)\(place)", line: now.line)
            } else if direction == .response, was, !isNow {
                report(.propertyOptional, "\(label)\(place)", line: now.line)
            }
            compare(property.value, now, called: label, in: direction, depth: depth + 1)
        }
        for property in right.properties where left.property(property.name) == nil {
            let shape = new.shape(of: property.value)
            if direction == .request ? shape.isReadOnly : shape.isWriteOnly { continue }
            let isRequired = direction == .request && right.required.contains(property.name)
            let kind: APIChange = isRequired ? .inputRequired : direction == .request ? .inputAdded : .responseAdded
            report(kind, "\(name).\(property.name)\(place)", line: property.line)
        }
    }

    private mutating func compareVariants(
        _ left: SchemaShape, _ right: SchemaShape, called name: String, line: Int,
        in direction: SchemaChecker.Direction,
        depth: Int
    ) {
        guard !left.variants.isEmpty, !right.variants.isEmpty else { return }
        // Named ones are told by their names, the others by their places.
        func named(_ variants: [DocumentNode]) -> [(key: String, node: DocumentNode)] {
            variants.enumerated().map { ($1["$ref"]?.string ?? "form \($0 + 1)", $1) }
        }
        let (before, now) = (named(left.variants), named(right.variants))
        for variant in before {
            if let other = now.first(where: { $0.key == variant.key }) {
                compare(variant.node, other.node, called: name, in: direction, depth: depth + 1)
            } else {
                let kind: APIChange = direction == .request ? .requestNarrowed : .responseNarrowed
                report(kind, "\(name)\(Self.place(direction)): no longer \(variant.key)", line: line)
            }
        }
        for variant in now where !before.contains(where: { $0.key == variant.key }) {
            let kind: APIChange = direction == .request ? .requestWidened : .responseChanged
            report(kind, "\(name)\(Self.place(direction)): also \(variant.key)", line: line)
        }
    }
}
