import AnalysisKit
import CPlatform

/// A pipe to or from a child process. No other child inherits it.
struct Pipe: ~Copyable {
    let readingEnd: OwnedDescriptor
    let writingEnd: OwnedDescriptor

    /// - Throws: `childProcess` where the operating system has no descriptor left.
    init() throws(AgentError) {
        var ends: [Int32] = [-1, -1]
        guard amas_pipe(&ends) == 0 else { throw .childProcess(program: "pipe", reason: SystemError.last) }
        readingEnd = OwnedDescriptor(ends[0])
        writingEnd = OwnedDescriptor(ends[1])
    }

    /// Closes the other end here.
    consuming func takeReadingEnd() -> OwnedDescriptor { readingEnd }
    consuming func takeWritingEnd() -> OwnedDescriptor { writingEnd }
}
