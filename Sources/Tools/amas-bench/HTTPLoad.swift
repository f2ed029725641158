import FoundationEssentials

/// The same `POST` again and again by wrk, one outstanding on each connection, which are kept.
struct HTTPLoad: Sendable {
    /// Who answers.
    var name: String
    var url: String
    /// JSON.
    var body: String
    /// Of the operator API.
    var key: String
    var headers: [String: String] = [:]
    /// Whether each request has an idempotency key of its own.
    var isKeyed = false
    /// What every good answer contains; nil where its status says all.
    var expected: String?
    /// Of another's program, what is left unanswered is told; of ours nothing may be.
    var mayFail = false

    /// Who has answered nobody by the end of a measurement gets a longer one, up to four times this.
    private static let longestSeconds = 30

    /// - Parameter folder: where the request may be written.
    /// - Throws: if nothing was answered, or an answer is missing or not a good one where that may not be.
    func measure(clients: Int, seconds: Int, folder: String) async throws -> HTTPMeasurement {
        let file = "\(folder)/request.lua"
        try Data(script.utf8).write(to: URL(filePath: file))
        let usage = Report.childrenProcessorSeconds
        let output = try await Shell.run("wrk -t1 -c\(clients) -d\(seconds)s --timeout 30s -s '\(file)' '\(url)' 2>&1")
        let share = (Report.childrenProcessorSeconds - usage) / Double(seconds)
        guard let line = output.split(separator: "\n").last(where: { $0.hasPrefix("measured ") }) else {
            throw BenchmarkFailure(description: "wrk returned no result for \(name): \(output.suffix(400))")
        }
        let numbers = line.split(separator: " ").dropFirst().compactMap { Double($0) }
        if numbers.first == 0, numbers.last == 0, seconds < Self.longestSeconds {
            return try await measure(clients: clients, seconds: seconds * 4, folder: folder)
        }
        guard numbers.count == 5, numbers[0] > 0, mayFail || numbers[4] == 0 else {
            throw BenchmarkFailure(
                description: "\(name), \(clients) clients: some requests failed: \(line)")
        }
        return HTTPMeasurement(
            requests: Int(numbers[0]), failures: Int(numbers[4]), perSecond: numbers[0] / (numbers[1] / 1e6),
            p50: numbers[2] / 1000, p99: numbers[3] / 1000, generatorShare: share)
    }

    private var keys: String {
        """
        number = 0
        function request()
          number = number + 1
          wrk.headers["Idempotency-Key"] = "\(UInt64.random(in: .min ... .max))-" .. number
          return wrk.format()
        end
        """
    }

    /// Prints the requests, the microseconds that they took together, two percentiles in microseconds, and the failures.
    private var script: String {
        """
        wrk.method = "POST"
        wrk.headers["Content-Type"] = "application/json"
        wrk.headers["Authorization"] = "Bearer \(key)"
        \(headers.sorted { $0.key < $1.key }.map { #"wrk.headers["\#($0.key)"] = "\#($0.value)""# }.joined(separator: "\n"))
        wrk.body = [[\(body)]]
        \(isKeyed ? keys : "")
        unexpected = 0
        function setup(thread) measuring = thread end
        \(expected.map { expected in
            """
            function response(status, headers, body)
              if not body:find([[\(expected)]], 1, true) then unexpected = unexpected + 1 end
            end
            """
        } ?? "")
        function done(summary, latency)
          local errors = summary.errors
          io.write(string.format("measured %d %d %d %d %d\\n", summary.requests, summary.duration, latency:percentile(50),
            latency:percentile(99), errors.connect + errors.read + errors.write + errors.status + errors.timeout
              + measuring:get("unexpected")))
        end

        """
    }
}

/// What one run of wrk gave. Times in milliseconds.
struct HTTPMeasurement: Sendable {
    var requests: Int
    var failures: Int
    var perSecond: Double
    var p50: Double
    var p99: Double
    /// Cores that the generator itself used.
    var generatorShare: Double
}
