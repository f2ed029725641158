/// Text that is compared as bytes, as both databases do. `String` treats different spellings of a character as equal.
struct Name: Hashable, Comparable {
    let text: String

    init(_ text: String) { self.text = text }

    /// The value of `amas_key`, which identifies a node among those of its label and marks it as ours.
    init(tenant: String, _ name: String) { text = "\(tenant.utf8.count):\(tenant):\(name)" }

    static func == (left: Name, right: Name) -> Bool { left.text.utf8.elementsEqual(right.text.utf8) }
    static func < (left: Name, right: Name) -> Bool { left.text.utf8.lexicographicallyPrecedes(right.text.utf8) }

    func hash(into hasher: inout Hasher) { hasher.combine(text) }
}
