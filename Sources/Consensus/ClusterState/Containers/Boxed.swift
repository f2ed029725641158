/// A large value behind one copy-on-write reference, so that copying its owner retains one object instead of dozens.
@propertyWrapper
@dynamicMemberLookup
struct Boxed<Value: Sendable>: Sendable {
    /// Unchecked: it is only changed through its one reference.
    private final class Box: @unchecked Sendable {
        var value: Value

        init(_ value: Value) { self.value = value }
    }

    private var box: Box

    init(wrappedValue: Value) { box = Box(wrappedValue) }

    var wrappedValue: Value {
        _read { yield box.value }
        _modify {
            if !isKnownUniquelyReferenced(&box) { box = Box(box.value) }
            yield &box.value
        }
    }

    /// For a box that is a plain property. Unlike a wrapped one, it can be changed together with another property.
    subscript<Member>(dynamicMember path: WritableKeyPath<Value, Member>) -> Member {
        @inline(__always) get { box.value[keyPath: path] }
        @inline(__always) _modify { yield &wrappedValue[keyPath: path] }
    }
}
