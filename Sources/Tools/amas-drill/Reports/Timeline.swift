import Foundation

/// A drill second by second: its faults, the slowest request, and failures.
struct Timeline {
    var slices: [Availability.Slice]
    var spans: [FaultSpan]

    private static let secondsPerLine = 100
    private static let slowSeconds = 0.3

    /// One character a second.
    var text: String {
        let lines = stride(from: 0, to: slices.count, by: Self.secondsPerLine).map { first in
            let seconds = first..<min(slices.count, first + Self.secondsPerLine)
            let faults = seconds.map { second in
                spans.contains { Int($0.injected) <= second && second <= Int($0.rolledBack) } ? "#" : "-"
            }
            let requests = slices[seconds].map {
                $0.failed > 0 ? "X" : $0.slowestSeconds > Self.slowSeconds ? "~" : "."
            }
            return "faults    \(faults.joined())\nrequests  \(requests.joined())\n"
        }
        return lines.joined() + "(per second: # fault, X failures, ~ slower than \(Self.slowSeconds.asMilliseconds))"
    }

    /// The plot within the picture, in its units.
    private static let (left, width, bottom, decade) = (60.0, 900.0, 170.0, 40.0)

    /// Latency on a logarithmic scale from 1 ms to 10 s.
    var svg: String {
        let bands = spans.map {
            box(from: $0.injected, to: $0.rolledBack, top: y(10), fill: "#fde3b0", title: $0.label)
        }
        let bars = slices.enumerated().map { second, slice in
            box(
                from: Double(second), to: Double(second) + 0.8, top: y(slice.slowestSeconds),
                fill: slice.failed > 0 ? "#c62828" : "#3f72af",
                title:
                    "\(second) s: \(slice.failed) of \(slice.requests) failed, slowest \(slice.slowestSeconds.asMilliseconds)"
            )
        }
        let scale = [0.001, 0.01, 0.1, 1, 10].map { #"<text x="0" y="\#(y($0) + 4)">\#($0.asMilliseconds)</text>"# }
        let times = stride(from: 0, to: slices.count, by: slices.count / 10 + 1).map {
            #"<text x="\#(x(Double($0)))" y="\#(Self.bottom + 15)">\#($0) s</text>"#
        }
        return """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 210" font-size="11" role="img">
            \((bands + bars + scale + times).joined(separator: "\n"))
            <text x="\(Self.left)" y="205">The slowest request of each second; red with failures. Yellow: a fault is active.</text>
            </svg>
            """
    }

    private func x(_ second: Double) -> Double { Self.left + Self.width * second / Double(max(1, slices.count)) }
    private func y(_ seconds: Double) -> Double {
        Self.bottom - Self.decade * log10(min(10, max(0.001, seconds)) * 1_000)
    }

    private func box(from start: Double, to end: Double, top: Double, fill: String, title: String) -> String {
        String(
            format: #"<rect x="%.2f" y="%.1f" width="%.2f" height="%.1f""#, x(start), top, x(end) - x(start),
            Self.bottom - top)
            + #" fill="\#(fill)"><title>\#(title.escapedForHTML)</title></rect>"#
    }
}
