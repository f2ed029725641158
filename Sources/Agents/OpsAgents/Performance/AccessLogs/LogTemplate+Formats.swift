import AnalysisKit
import TextEncoding

extension LogTemplate {
    /// The layouts that are detected, each before those that also match its lines. A name may have several.
    /// `$n` is an integer, `$ms` and `$s` are durations, and an unknown variable matches any text.
    static let known: [(name: String, template: LogTemplate)] = {
        let combined = #"$_ [$time_local] "$request" $status $n "$_" "$_""#
        let envoy = #"$_[$time_iso8601] "$request" $status $_"#
        let balancer = #"$time_iso8601 $_ $_ $_ $s $s $s $status $_ $n $n "$request""#
        let haproxy = "$_ [$time_local] $_ $_ $_/$_/$_/$_/$ms $status $_"
        return [
            ("ingress-nginx", "\(combined) $n $request_time [$_] "),
            ("traefik", #"\#(combined) $n "$_" "$_" ${ms}ms"#),
            ("traefik", #"\#(combined) $n $_ $_ ${ms}ms"#),
            ("haproxy", #"\#(haproxy) "$request""#),
            ("haproxy", #"\#(combined) $n $n "$_" "$_" "$_" $_ $_ $_ $_ $ms "#),
            ("envoy", #"\#(envoy) $n $n $ms $n ""#),
            ("istio", #"\#(envoy) "$_" $n $n $ms $n ""#),
            ("alb", "$_ \(balancer)"),
            ("elb", balancer),
            ("s3", #"$_ $_ [$time_local] $_ $_ $_ $_ $_ "$request" $status $_ $n $n $ms $n ""#),
            ("nginx-proxy-manager", #"[$time_local] $_ $_ $status - $request_method $_ $_ "$uri" [Client "#),
            ("squid", "$msec $ms $_ $_/$status $n $request_method $uri "),
            ("gin", #"$_[GIN] $time_local |$status|$s|$_| $request_method "$uri""#),
        ].map {
            (
                $0,
                LogTemplate(
                    nginx: $1,
                    extra: ["n": .integer, "ms": .duration(.milliseconds, rank: 0), "s": .duration(.seconds, rank: 0)])
            )
        }
    }()

    /// The beginning of the Common Log Format, which the defaults of nginx, Apache and many others extend.
    static let common = LogTemplate(nginx: #"$_[$time_local] "$request" $status $n"#, extra: ["n": .integer])
    /// The same behind a syslog prefix, which has brackets of its own.
    static let prefixedCommon = LogTemplate(nginx: #"$_ [$time_local] "$request" $status $n"#, extra: ["n": .integer])

    /// An nginx or Apache format string, or the whole `log_format` or `LogFormat` directive.
    init(format: String) {
        var text = format.trimmed
        if text.hasPrefix("log_format ") || text.hasPrefix("LogFormat ") { text = Self.quotedParts(of: text) }
        text = text.replacing("\\\"", with: "\"").replacing("\\t", with: "\t")
        if text.contains("$") { self.init(nginx: text) } else { self.init(apache: text) }
    }

    /// The `#Fields:` directive of a W3C extended log.
    init(w3cFields names: [String], unit: DurationUnit?) {
        let fields: [String: Field] = [
            "cs-method": .method, "cs-uri-stem": .path, "cs-uri": .path, "sc-status": .status,
            "time-taken": .duration(unit, rank: 0),
        ]
        var parts = names.map { Part(field: fields[$0] ?? .ignored, literal: [Ascii.space]) }
        if let date = names.firstIndex(of: "date"), names.dropFirst(date + 1).first == "time" {
            (parts[date].field, parts[date + 1].field) = (.date, .time)
        }
        if !parts.isEmpty { parts[parts.count - 1].literal = [] }
        self.init(prefix: [], parts: parts)
    }

    private init(nginx format: String, extra: [String: Field] = [:]) {
        let fields: [String: Field] = [
            "request": .requestLine, "request_method": .method, "request_uri": .path, "uri": .path,
            "document_uri": .path, "status": .status, "time_local": .time, "time_iso8601": .time, "msec": .time,
            "request_time": .duration(.seconds, rank: 0), "upstream_response_time": .duration(.seconds, rank: 1),
        ]
        self.init(format, marker: Ascii.dollar) { rest in
            let isBraced = rest.first == Ascii.openBrace
            let name = rest.dropFirst(isBraced ? 1 : 0).prefix(while: Ascii.isName)
            rest = rest.dropFirst(name.count + (isBraced ? 2 : 0))
            let key = String(decoding: name, as: UTF8.self)
            return ("", extra[key] ?? fields[key] ?? .ignored, "")
        }
    }

    private init(apache format: String) {
        self.init(format, marker: UInt8(ascii: "%")) { rest in
            rest = rest.drop { $0 == "<" || $0 == ">" || $0 == "!" || $0 == "," || Ascii.isDigit($0) }
            var argument = ""
            if rest.first == Ascii.openBrace {
                let inner = rest.dropFirst().prefix { $0 != "}" }
                argument = String(decoding: inner, as: UTF8.self)
                rest = rest.dropFirst(inner.count + 2)
            }
            switch Unicode.Scalar(rest.popFirst() ?? 0) {
            case "%": return ("%", nil, "")
            case "r": return ("", .requestLine, "")
            case "m": return ("", .method, "")
            case "U": return ("", .path, "")
            case "s": return ("", .status, "")
            case "t" where argument.isEmpty: return ("[", .time, "]")
            case "t" where ["sec", "msec", "usec"].contains(argument): return ("", .time, "")
            case "D": return ("", .duration(.microseconds, rank: 0), "")
            case "T":
                let unit = DurationUnit(rawValue: argument) ?? .seconds
                return ("", .duration(unit, rank: unit == .seconds ? 3 : unit == .milliseconds ? 2 : 1), "")
            default: return ("", .ignored, "")
            }
        }
    }

    /// - Parameter directive: consumes what follows a marker, and returns its field with the literal text around it.
    private init(
        _ format: String, marker: UInt8,
        directive: (inout ArraySlice<UInt8>) -> (before: String, field: Field?, after: String)
    ) {
        // The first part only holds the text before the first field.
        var parts = [Part(field: .ignored)]
        var rest = Array(format.utf8)[...]
        while let byte = rest.popFirst() {
            guard byte == marker else {
                parts[parts.count - 1].literal.append(byte)
                continue
            }
            let (before, field, after) = directive(&rest)
            parts[parts.count - 1].literal += before.utf8
            guard let field else { continue }
            // Adjacent fields, as in `%U%q`, are one.
            if parts.count == 1 || !parts[parts.count - 1].literal.isEmpty {
                parts.append(Part(field: field, literal: Array(after.utf8)))
            } else if parts[parts.count - 1].field == .ignored {
                parts[parts.count - 1].field = field
            }
        }
        self.init(prefix: parts[0].literal, parts: Array(parts.dropFirst()))
    }

    private static func quotedParts(of directive: String) -> String {
        var (text, quote, isEscaped): (String, Character?, Bool) = ("", nil, false)
        for character in directive {
            if quote == nil {
                if character == "'" || character == "\"" { quote = character }
            } else if character == quote, !isEscaped {
                quote = nil
            } else {
                text.append(character)
            }
            isEscaped = character == "\\" && !isEscaped
        }
        return text
    }
}
