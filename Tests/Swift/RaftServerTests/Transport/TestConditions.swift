import Testing
import TestSupport

/// Looks for `isFulfilled` again and again, because nothing announces it; after three minutes the test fails.
func condition(
    sourceLocation: SourceLocation = #_sourceLocation, _ isFulfilled: () throws -> Bool
) async rethrows {
    let start = ContinuousClock.now
    while try !isFulfilled() {
        guard ContinuousClock.now - start < .seconds(180) else {
            Issue.record("the condition did not come true", sourceLocation: sourceLocation)
            return
        }
        try? await Task.sleep(for: .milliseconds(1))
    }
}
