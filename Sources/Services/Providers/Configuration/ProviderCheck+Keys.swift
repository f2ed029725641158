import Egress

extension ProviderCheck {
    mutating func checkedKeys(_ secret: (SecretReference) -> Secret?, isAWS: Bool) -> [ProviderKey] {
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
            guard let key = checkedKey(secret(reference), in: field, isAWS: isAWS) else { continue }
            if keys.contains(key) { report(field, "contains the same key twice") }
            keys.append(key)
        }
        return keys
    }

    private mutating func checkedKey(_ key: Secret?, in field: String, isAWS: Bool) -> ProviderKey? {
        guard let key, !key.isEmpty else {
            report(field, "contains no key")
            return nil
        }
        let id = ProviderID(settings.id ?? "")
        if let parsed = ProviderKey(parsing: key, isAWS: isAWS, of: id, at: settings.baseURL ?? "") { return parsed }
        report(
            field,
            isAWS
                ? "must contain JSON with AccessKeyId and SecretAccessKey, as aws configure export-credentials prints"
                : "the key has characters that are not allowed in an HTTP header")
        return nil
    }
}
