// These shadow the standard library's functions in this module. An optimized build drops the messages of those, so a
// trap in apply would not log its reason.

@inline(__always)
func precondition(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String = "precondition failed",
    file: StaticString = #fileID, line: UInt = #line
) {
    if !condition() { preconditionFailure(message(), file: file, line: line) }
}

@inline(never)
func preconditionFailure(
    _ message: @autoclosure () -> String = "precondition failed", file: StaticString = #fileID, line: UInt = #line
) -> Never {
    fatalError(message(), file: file, line: line)
}
