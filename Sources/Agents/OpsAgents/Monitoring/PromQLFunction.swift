/// A function of PromQL with the kinds of its arguments.
struct PromQLFunction: Sendable, Equatable {
    let name: String
    let arguments: [PromQL.Kind]
    /// The last argument may be left out; `repeats`: or come any number of times.
    let isLastOptional: Bool
    let repeats: Bool
    let result: PromQL.Kind

    /// Nil for a name that is no function.
    init?(_ name: String) {
        guard let signature = Self.signatures[name] else { return nil }
        self.name = name
        arguments = signature.compactMap { Self.kinds[$0] }
        isLastOptional = signature.hasSuffix("?") || signature.hasSuffix("*")
        repeats = signature.hasSuffix("*")
        result = ["scalar", "time", "pi"].contains(name) ? .scalar : .vector
    }

    /// What is wrong with the arguments of a call, or nil.
    func fault(in given: [PromQL]) -> String? {
        let least = arguments.count - (isLastOptional ? 1 : 0)
        guard given.count >= least, repeats || given.count <= arguments.count else {
            let many = isLastOptional ? "at least \(least)" : "\(least)"
            return "\(name) takes \(many) arguments, not \(given.count)"
        }
        for (place, argument) in given.enumerated() {
            let wanted = arguments[min(place, arguments.count - 1)]
            guard argument.kind == wanted else {
                return "\(name) takes \(Self.named(wanted)), not \(Self.named(argument.kind))"
            }
        }
        return nil
    }

    private static func named(_ kind: PromQL.Kind) -> String {
        kind == .vector ? "an instant vector" : "a \(kind.rawValue)"
    }

    private static let kinds: [Character: PromQL.Kind] = ["v": .vector, "m": .matrix, "s": .scalar, "t": .string]

    /// The functions of Prometheus 2 and 3. One letter an argument: vector, matrix, scalar, text.
    private static let signatures: [String: String] = {
        var table = [
            "clamp": "vss", "clamp_max": "vs", "clamp_min": "vs", "double_exponential_smoothing": "mss",
            "histogram_fraction": "ssv", "histogram_quantile": "sv", "holt_winters": "mss", "info": "vv?",
            "label_join": "vttt*", "label_replace": "vtttt", "pi": "", "predict_linear": "ms",
            "quantile_over_time": "sm", "round": "vs?", "scalar": "v", "sort_by_label": "vt*",
            "sort_by_label_desc": "vt*", "time": "", "vector": "s",
        ]
        let ofVectors = """
            abs absent acos acosh asin asinh atan atanh ceil cos cosh deg exp floor histogram_avg histogram_count \
            histogram_stddev histogram_stdvar histogram_sum ln log10 log2 rad sgn sin sinh sort sort_desc sqrt tan \
            tanh timestamp
            """
        let ofRanges = """
            absent_over_time avg_over_time changes count_over_time delta deriv first_over_time idelta increase irate \
            last_over_time mad_over_time max_over_time min_over_time present_over_time rate resets \
            stddev_over_time stdvar_over_time sum_over_time ts_of_first_over_time ts_of_last_over_time \
            ts_of_max_over_time ts_of_min_over_time
            """
        let ofTimes = "day_of_month day_of_week day_of_year days_in_month hour minute month year"
        for (names, signature) in [(ofVectors, "v"), (ofRanges, "m"), (ofTimes, "v?")] {
            for name in names.split(separator: " ") { table[String(name)] = signature }
        }
        return table
    }()
}
