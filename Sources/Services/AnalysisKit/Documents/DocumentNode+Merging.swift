extension DocumentNode {
    /// With the members that `<<` takes over from other mappings; what a mapping says itself comes first.
    public var merged: DocumentNode {
        switch value {
        case .null, .bool, .number, .string: return self
        case .sequence(let elements): return DocumentNode(value: .sequence(elements.map(\.merged)), line: line)
        case .mapping(let members):
            var own: [Member] = members.filter { $0.name != "<<" }.map {
                Member(name: $0.name, line: $0.line, value: $0.value.merged)
            }
            if own.count < members.count {
                var names: Set<String> = Set(own.map(\.name))
                for source in members where source.name == "<<" {
                    let sources: [DocumentNode] = source.value.elements.isEmpty ? [source.value] : source.value.elements
                    for member in sources.flatMap(\.merged.members) where names.insert(member.name).inserted {
                        own.append(member)
                    }
                }
            }
            return DocumentNode(value: .mapping(own), line: line)
        }
    }
}
