import JSON

extension JSONValue {
    /// Like `==`, but compares text by its bytes. `String` treats all Unicode normalization forms as equal.
    func isIdentical(to other: JSONValue) -> Bool {
        switch (self, other) {
        case (.string(let left), .string(let right)): return left.utf8.elementsEqual(right.utf8)
        case (.array(let left), .array(let right)): return left.elementsEqual(right) { $0.isIdentical(to: $1) }
        case (.object(let left), .object(let right)):
            return left.members.sorted { $0.name < $1.name }.elementsEqual(right.members.sorted { $0.name < $1.name }) {
                $0.name.utf8.elementsEqual($1.name.utf8) && $0.value.isIdentical(to: $1.value)
            }
        default: return self == other
        }
    }
}
