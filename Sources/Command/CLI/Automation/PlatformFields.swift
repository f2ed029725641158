import ArgumentParser
import Egress
import JSON
import Node
import TextEncoding

/// Turns `NAME=VALUE` options into JSON, by the types that the cluster reports for a platform's fields.
enum PlatformFields {
    static func platform(_ name: String, _ client: ClusterClient) async throws -> JSONValue {
        let all = try await client.request(.get, "/api/v1/platforms").body["platforms"]?.arrayValue ?? []
        guard let platform = all.first(where: { $0["platform"]?.stringValue == name.lowercased() }) else {
            throw ValidationError(
                "the platform must be one of \(all.map { TaskPrinting.plain($0["platform"]) }.joined(separator: ", "))")
        }
        return platform
    }

    /// `NAME=@FILE` reads the value from a file, and `NAME=` removes the field.
    static func values(_ pairs: [String], of fields: JSONValue?) throws -> JSONValue {
        var values: [String: JSONValue] = [:]
        for pair in pairs {
            guard let equals = pair.firstIndex(of: "=") else {
                throw ValidationError("\(pair) must have the form NAME=VALUE")
            }
            let (name, given) = (String(pair[..<equals]), String(pair[equals...].dropFirst()))
            let text = given.hasPrefix("@") ? try InputFile.text(String(given.dropFirst())) : given
            let json = JSONValue.read(Array(text.utf8))
            let type = fields?.arrayValue?.first { $0["name"]?.stringValue == name }?["type"]?.stringValue
            values[name] =
                switch type {
                case _ where given.isEmpty: .null
                case "text", "markdown", "choice", nil: .string(text)
                case "texts":
                    .array(
                        (values[name]?.arrayValue ?? [])
                            + (json?.arrayValue ?? text.split(separator: ",").map { .string($0.trimmed) }))
                default: json ?? .string(text)
                }
        }
        return JSONValue(members: values)
    }

    /// Values on the command line would be visible to other users, so they come from files or from a prompt.
    static func credentials(_ pairs: [String]) throws -> JSONValue {
        let pairs = try pairs.map { pair -> (name: String, value: JSONValue) in
            guard let equals = pair.firstIndex(of: "=") else {
                return (pair, .string(try SecretPrompt.ask(pair).reveal()))
            }
            let (name, given) = (String(pair[..<equals]), pair[equals...].dropFirst())
            guard given.isEmpty || given.hasPrefix("@") else {
                throw ValidationError(
                    "use --credential \(name)=@FILE, \(name)=@- for the standard input, or \(name) alone for a prompt")
            }
            return (name, given.isEmpty ? .null : .string(try InputFile.text(String(given.dropFirst()))))
        }
        return JSONValue(pairs: pairs)
    }

    static func describe(_ platform: JSONValue) -> String {
        func table(_ fields: JSONValue?, indent: String = "  ") -> String {
            Terminal.table(
                (fields?.arrayValue ?? []).map { field in
                    let required = field["required"] == true ? ", required" : ""
                    let preset =
                        field["default"].flatMap { $0 == .null ? nil : " Default: \(TaskPrinting.plain($0))." } ?? ""
                    return [
                        indent + TaskPrinting.plain(field["name"]), (field["type"]?.stringValue ?? "") + required,
                        TaskPrinting.plain(field["summary"]) + preset,
                    ]
                })
        }
        let actions = (platform["actions"]?.arrayValue ?? []).map {
            "  \(TaskPrinting.plain($0["name"])): \(TaskPrinting.plain($0["summary"]))\n\(table($0["parameters"], indent: "    "))"
        }
        return
            ([
                "Settings (--config)", table(platform["config"]), "\nCredentials (--credential)",
                table(platform["credentials"]), "\nActions",
            ]
            + actions + ["\nEvents", table(platform["events"])]).joined(separator: "\n")
    }
}
