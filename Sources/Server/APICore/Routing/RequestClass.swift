/// What the service levels make of a request.
package enum RequestClass: String, Sendable {
    /// Counts for availability and latency.
    case immediate
    /// Takes as long as a task, a model or a stream does, and counts for availability alone.
    case waiting
    /// A balancer's or a monitor's, to which 503 is a right answer. Counts for neither, and is not traced.
    case probe
}
