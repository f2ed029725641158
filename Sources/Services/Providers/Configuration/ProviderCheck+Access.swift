extension ProviderCheck {
    private enum Authentication: String, CaseIterable {
        case apiKey = "api_key"
        case bearer
        case awsSignature = "aws_sigv4"
    }

    mutating func checkedAccess(_ dialect: Dialect?) -> ProviderAccess {
        var access = ProviderAccess(platform: checkedWord("platform", settings.platform))
        access.credential = checkedCredential(on: access.platform, dialect)
        switch (access.platform, dialect) {
        case (.bedrock, .anthropicMessages): access.envelope = .bedrock
        case (.vertex, .anthropicMessages): access.envelope = .vertexAnthropic
        case (.vertex, .geminiContent): access.envelope = .vertexGoogle
        case (.some, .geminiContent), (.some, .cohereChat), (.some, .ollamaChat):
            report("platform", "does not support the \(settings.dialect ?? "") dialect")
        default: break
        }
        if let version = settings.apiVersion {
            if access.platform != .azure || dialect == .anthropicMessages {
                report("api_version", "is only for OpenAI's dialects with platform: azure")
            } else if settings.baseURL?.split(separator: "/").last == "v1" {
                report("api_version", "conflicts with a base_url that ends in /v1: remove one of the two")
            }
            let checked = checkedLabel("api_version", version, example: "2024-10-21")
            access.envelope = .azureDeployment(apiVersion: checked)
        }
        if access.envelope == .vertexGoogle, settings.embeddingModel != nil {
            report("embedding_model", "is not supported by the gemini dialect on Vertex")
        }
        return access
    }

    private mutating func checkedCredential(
        on platform: CloudPlatform?, _ dialect: Dialect?
    ) -> ProviderAccess.Credential {
        let configured: Authentication? = checkedWord("auth", settings.auth)
        if configured != .awsSignature, settings.awsRegion != nil {
            report("aws_region", "is only for auth: aws_sigv4")
        }
        if configured != nil, (settings.apiKeyFile ?? settings.apiKeyEnv ?? []).isEmpty {
            report("auth", "requires api_key_file or api_key_env")
        }
        switch configured ?? (platform == nil || platform == .azure ? .apiKey : .bearer) {
        case .apiKey:
            if platform == .bedrock { return .bearer }
            return platform == .azure && dialect != .anthropicMessages ? .azureHeader : .dialectHeader
        case .bearer: return .bearer
        case .awsSignature:
            if platform != .bedrock, platform != .bedrockMantle {
                report("auth", "aws_sigv4 requires the platform bedrock or bedrock_mantle")
            }
            let region = checkedLabel("aws_region", settings.awsRegion ?? "", example: "us-east-1")
            return .awsSignature(service: platform == .bedrock ? "bedrock" : "bedrock-mantle", region: region)
        }
    }

    private mutating func checkedLabel(_ field: String, _ text: String, example: String) -> String {
        if text.isEmpty || !text.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-".contains) {
            report(field, "must be a value such as \(example)")
        }
        return text
    }
}
