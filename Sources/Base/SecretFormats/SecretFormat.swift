/// A credential that gives itself away by how it begins, in the form that its issuer has documented.
public struct SecretFormat: Sendable {
    /// Stable, such as `github-token`.
    public var kind: String
    /// For people, such as `GitHub token`.
    public var title: String
    /// ASCII.
    public var prefix: [UInt8]
    public var alphabet: Alphabet
    /// Bytes behind the prefix. Where they end at ``openLength`` there may be more.
    public var length: ClosedRange<Int>

    /// The upper bound of formats that have none.
    public static let openLength = 255

    @frozen
    public enum Alphabet: Sendable {
        case upperAndDigits, hexadecimal, letters, url, base64
        /// `url` with `.` and `=`, for tokens of several parts.
        case compound

        @inlinable
        public func contains(_ byte: UInt8) -> Bool {
            let isDigit = byte &- 48 < 10
            let isLetter = (byte | 32) &- 97 < 26
            return switch self {
            case .upperAndDigits: isDigit || byte &- 65 < 26
            case .hexadecimal: isDigit || (byte | 32) &- 97 < 6
            case .letters: isDigit || isLetter
            case .url: isDigit || isLetter || byte == 95 || byte == 45
            case .base64: isDigit || isLetter || byte == 43 || byte == 47 || byte == 61
            case .compound: isDigit || isLetter || byte == 95 || byte == 45 || byte == 46 || byte == 61
            }
        }
    }

    private init(_ kind: String, _ title: String, _ prefix: String, _ alphabet: Alphabet, _ length: ClosedRange<Int>) {
        self.kind = kind
        self.title = title
        self.prefix = Array(prefix.utf8)
        self.alphabet = alphabet
        self.length = length
    }

    /// Of several that fit the first is meant.
    public static let all: [SecretFormat] = [
        SecretFormat("aws-access-key", "AWS access key id", "AKIA", .upperAndDigits, 16...16),
        SecretFormat("aws-access-key", "AWS access key id", "ASIA", .upperAndDigits, 16...16),
        SecretFormat("github-token", "GitHub token", "ghp_", .letters, 36...255),
        SecretFormat("github-token", "GitHub token", "gho_", .letters, 36...255),
        SecretFormat("github-token", "GitHub token", "ghu_", .letters, 36...255),
        SecretFormat("github-token", "GitHub token", "ghs_", .letters, 36...255),
        // An installation token: the app's id, an underscore and a JSON Web Token.
        SecretFormat("github-token", "GitHub token", "ghs_", .compound, 60...4_096),
        SecretFormat("github-token", "GitHub token", "ghr_", .letters, 36...255),
        SecretFormat("github-token", "GitHub token", "github_pat_", .url, 40...255),
        SecretFormat("gitlab-token", "GitLab token", "glpat-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xoxe.xoxb-", .url, 20...1_024),
        SecretFormat("slack-token", "Slack token", "xoxe.xoxp-", .url, 20...1_024),
        SecretFormat("slack-token", "Slack token", "xoxb-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xoxp-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xoxa-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xoxr-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xapp-", .url, 20...255),
        SecretFormat("slack-token", "Slack token", "xoxe-", .url, 20...1_024),
        SecretFormat("notion-token", "Notion token", "ntn_", .letters, 40...255),
        SecretFormat("notion-token", "Notion token", "secret_", .letters, 43...43),
        SecretFormat("atlassian-token", "Atlassian API token", "ATATT3", .compound, 60...1_024),
        SecretFormat("n8n-key", "n8n API key", "n8n_api_", .hexadecimal, 40...255),
        SecretFormat("webhook-secret", "Webhook signing secret", "whsec_", .base64, 32...255),
        SecretFormat("google-api-key", "Google API key", "AIza", .url, 35...35),
        SecretFormat("stripe-key", "Stripe secret key", "sk_live_", .letters, 16...255),
        SecretFormat("stripe-key", "Stripe restricted key", "rk_live_", .letters, 16...255),
        SecretFormat("anthropic-key", "Anthropic API key", "sk-ant-", .url, 32...255),
        SecretFormat("openai-key", "OpenAI API key", "sk-proj-", .url, 32...255),
        SecretFormat("openai-key", "OpenAI API key", "sk-", .letters, 40...64),
        SecretFormat("groq-key", "Groq API key", "gsk_", .letters, 40...255),
        SecretFormat("nvidia-key", "NVIDIA API key", "nvapi-", .url, 40...255),
        SecretFormat("xai-key", "xAI API key", "xai-", .letters, 40...255),
        SecretFormat("huggingface-token", "Hugging Face token", "hf_", .letters, 30...255),
        SecretFormat("npm-token", "npm token", "npm_", .letters, 36...36),
        SecretFormat("pypi-token", "PyPI token", "pypi-AgE", .url, 50...255),
        SecretFormat("sendgrid-key", "SendGrid API key", "SG.", .url, 20...64),
        SecretFormat("digitalocean-token", "DigitalOcean token", "dop_v1_", .hexadecimal, 64...64),
        SecretFormat("shopify-token", "Shopify token", "shpat_", .hexadecimal, 32...32),
        SecretFormat("azure-account-key", "Azure storage account key", "AccountKey=", .base64, 80...100),
        // Longer than any name of a metric, which begins alike.
        SecretFormat("amas-key", "AMAS API key", "amas_", .url, 48...255),
    ]
}
