/// Why a drill cannot begin or go on.
enum DrillError: Error, Equatable, CustomStringConvertible {
    /// A drill file or suite is wrong.
    case invalid(file: String, line: Int?, problem: String)
    /// The drill may not run here, or lacks something. Nothing was touched.
    case refused(String)
    /// A condition did not come about.
    case timedOut(waitingFor: String, after: Duration)
    /// The cluster or the system did not do what a step needs.
    case failed(String)

    var description: String {
        switch self {
        case .invalid(let file, let line, let problem): "\(file)\(line.map { ":\($0)" } ?? ""): \(problem)"
        case .refused(let reason), .failed(let reason): reason
        case .timedOut(let what, let limit): "timed out after \(limit.components.seconds) s waiting for \(what)"
        }
    }
}
