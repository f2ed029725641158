import AnalysisKit
import FoundationEssentials
import TextEncoding

extension KubernetesLint {
    private static let environment = DeploymentRule(
        "kubernetes.secret-value", .security, .high, "A credential in clear text",
        "Everyone who can read the manifest, or the pod's description, can use it.",
        fix: "Change the credential, put it into a Secret that is not kept beside the code, and refer to it with "
            + "secretKeyRef.", cwe: 798, certainty: .likely)
    private static let configuration = DeploymentRule(
        "kubernetes.secret-in-config", .security, .high, "A credential in a ConfigMap",
        "ConfigMaps are neither encrypted nor guarded: many may read them.",
        fix: "Change the credential and put it into a Secret.", cwe: 312, certainty: .likely)
    private static let stored = DeploymentRule(
        "kubernetes.secret-in-file", .security, .high, "A Secret with its values beside the code",
        "Base64 hides nothing: everyone who can read the file can use them, and they stay in the version history.",
        fix: "Change the credentials; bring them in with External Secrets, Sealed Secrets or SOPS.",
        cwe: 312, certainty: .likely)
    private static let duplicate = DeploymentRule(
        "kubernetes.duplicate-variable", .reliability, .medium, "A variable set twice",
        "Only the last value holds, and some tools lose one of the two when they update the object.",
        fix: "Remove the value that does not hold.")

    mutating func checkEnvironment(of workload: Workload) {
        for container in workload.containers {
            var names: Set<String> = []
            for variable in container.node["env"]?.elements ?? [] {
                guard let name = variable["name"]?.text else { continue }
                if !names.insert(name).inserted {
                    add(Self.duplicate, workload.object, line: variable.line(of: "name"))
                }
                guard let value = variable["value"]?.text, let masked = ClearTextSecret.masked(name: name, value: value)
                else { continue }
                add(Self.environment, workload.object, line: variable.line(of: "value"), masked: masked)
            }
        }
    }

    mutating func checkStoredSecrets(of object: KubernetesObject) {
        let node = object.node
        // What SOPS has encrypted may lie there.
        guard node["sops"] == nil else { return }
        if object.kind == "ConfigMap" {
            for member in node["data"]?.members ?? [] {
                guard let value = member.value.text,
                    let masked = ClearTextSecret.masked(name: member.name, value: value)
                else { continue }
                add(Self.configuration, object, line: member.line, masked: masked)
            }
        }
        guard object.kind == "Secret", object.apiVersion == "v1" else { return }
        let plain = node["stringData"]?.members.map { ($0, $0.value.text) } ?? []
        let encoded = node["data"]?.members.map { ($0, $0.value.text.flatMap(Self.decoded)) } ?? []
        let first = (plain + encoded).first { member, value in
            value.map { Self.isCredential(named: member.name, $0) } ?? false
        }
        // One is enough to say it.
        guard let (member, value) = first else { return }
        let length = value?.utf8.count ?? 0
        add(Self.stored, object, line: member.line, masked: "\(member.name): [\(length) characters masked]")
    }

    /// Secrets also carry plain settings and whole configuration files, so the name or the content has to show a credential.
    private static func isCredential(named name: String, _ value: String) -> Bool {
        if value.contains("PRIVATE KEY") || ClearTextSecret.masked(name: name, value: value) != nil { return true }
        let words = name.lowercased().split { !$0.isLetter }
        let isOneWord = !value.trimmed.contains { $0.isWhitespace || $0 == "{" }
        if isOneWord {
            let telling: Set<Substring> = ["key", "auth", "credential", "credentials", "cookie", "salt", "htpasswd", "pw"]
            return words.last.map(telling.contains) == true && !words.contains("public") && ClearTextSecret.isLiteral(value)
        }
        return value.split { $0.isNewline || $0 == "," || $0 == "{" }.contains { setting in
            guard let separator = setting.firstIndex(where: { $0 == ":" || $0 == "=" }) else { return false }
            let (key, text) = (setting[..<separator].trimmed, setting[separator...].dropFirst().filter { $0 != "}" }.trimmed)
            let plainKey = key.unquoted ?? key
            return (ClearTextSecret.isTelling(plainKey) || plainKey == "auth")
                && ClearTextSecret.isLiteral(text.unquoted ?? text)
        }
    }

    private static func decoded(_ text: String) -> String? {
        Data(base64Encoded: text.filter { !$0.isWhitespace }).map { String(decoding: $0, as: UTF8.self) }
    }
}
