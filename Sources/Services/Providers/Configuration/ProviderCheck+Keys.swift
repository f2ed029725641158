import Egress

extension ProviderCheck {
    mutating func checkedKeys(_ secret: (SecretReference) -> Secret?, of id: ProviderID?) -> [ProviderKey] {
        if settings.apiKeyEnv != nil, settings.apiKeyFile != nil {
            report("api_key_file", "conflicts with api_key_env: set only one of them")
            return []
        }
        let field = settings.apiKeyEnv == nil ? "api_key_file" : "api_key_env"
        let references =
            settings.apiKeyEnv?.map(SecretReference.environment) ?? settings.apiKeyFile?.map(SecretReference.file) ?? []
        guard references.count <= limits.keysPerProvider else {
            report(field, "names more than \(limits.keysPerProvider) keys")
            return []
        }
        var keys: [ProviderKey] = []
        for reference in references {
            guard let key = checkedKey(secret(reference), in: field, of: id) else { continue }
            if keys.contains(key) { report(field, "contains the same key twice") }
            keys.append(key)
        }
        return keys
    }

    private mutating func checkedKey(_ key: Secret?, in field: String, of id: ProviderID?) -> ProviderKey? {
        guard let key, !key.isEmpty else {
            report(field, "contains no key")
            return nil
        }
        guard key.reveal().utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else {
            report(field, "the key has characters that are not allowed in an HTTP header")
            return nil
        }
        return ProviderKey(key, of: id ?? ProviderID(""), at: settings.baseURL ?? "")
    }
}
