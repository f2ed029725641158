/// Which modules of one language import which others, on the deepest level that still fits into one picture.
struct ModuleGraph {
    struct Node {
        var name: String
        var files: Int
    }

    /// By name.
    private(set) var nodes: [Node] = []
    /// From the importing to the imported one, as places in `nodes`; sorted.
    private(set) var edges: [(from: Int, to: Int)] = []

    /// Nodes that a person can follow in a diagram.
    static let most = 30

    init(_ modules: [SourceModule]) {
        let known = Set(modules.map(\.name))
        // What all names begin with tells nothing.
        var common = modules.first?.name ?? []
        for module in modules { common = Array(zip(common, module.name).prefix { $0 == $1 }.map(\.0)) }
        let deepest = modules.map(\.name.count).max() ?? 0
        var level = deepest
        func cut(_ name: [String]) -> [String] { Array(name.prefix(level)) }
        while level > common.count + 1, Set(known.map(cut)).count > Self.most { level -= 1 }

        var files: [[String]: Int] = [:]
        for module in modules { files[cut(module.name), default: 0] += 1 }
        let names = files.keys.sorted { $0.joined(separator: "/") < $1.joined(separator: "/") }
        guard names.count <= 2 * Self.most else { return }
        let places = Dictionary(names.enumerated().map { ($1, $0) }, uniquingKeysWith: { first, _ in first })
        nodes = names.map { name in
            let own = name.dropFirst(common.count)
            return Node(name: own.isEmpty ? name.last ?? "." : own.joined(separator: "/"), files: files[name] ?? 0)
        }
        var found: Set<[Int]> = []
        for module in modules {
            guard let from = places[cut(module.name)] else { continue }
            for path in module.imports {
                // An import may name something inside a module.
                var target = path
                while !target.isEmpty, !known.contains(target) { target.removeLast() }
                guard !target.isEmpty, let to = places[cut(target)], to != from else { continue }
                found.insert([from, to])
            }
        }
        edges = found.sorted { $0.lexicographicallyPrecedes($1) }.map { (from: $0[0], to: $0[1]) }
    }

    /// The nodes that import themselves over others.
    var circular: [Int] {
        var reached = nodes.indices.map { place in Set(edges.filter { $0.from == place }.map(\.to)) }
        for middle in nodes.indices {
            for place in nodes.indices where reached[place].contains(middle) {
                reached[place].formUnion(reached[middle])
            }
        }
        return nodes.indices.filter { reached[$0].contains($0) }
    }
}
