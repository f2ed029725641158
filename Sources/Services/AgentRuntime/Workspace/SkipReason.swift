/// Why an entry of the target was not analysed.
public enum SkipReason: String, Sendable, Hashable, Decodable, CaseIterable {
    case dependencyDirectory = "dependency_directory"
    case binary
    case tooLarge = "too_large"
    case symbolicLink = "symbolic_link"
    case specialFile = "special_file"
    /// The node's own data and secrets.
    case protected
    case unreadable
    case outsideArchive = "outside_archive"
    case tooDeep = "too_deep"
    case beyondLimits = "beyond_limits"
    case unsupportedLanguage = "unsupported_language"

    /// Whether such an entry may hold findings that the user expects.
    var makesPartial: Bool {
        switch self {
        case .dependencyDirectory, .binary, .symbolicLink, .specialFile, .protected: false
        case .tooLarge, .unreadable, .outsideArchive, .tooDeep, .beyondLimits, .unsupportedLanguage: true
        }
    }

    var nouns: (one: String, many: String) {
        switch self {
        case .dependencyDirectory: ("tool or dependency directory", "tool or dependency directories")
        case .binary: ("binary file", "binary files")
        case .tooLarge: ("file above the size limit", "files above the size limit")
        case .symbolicLink: ("symbolic link", "symbolic links")
        case .specialFile: ("special file", "special files")
        case .protected: ("protected path", "protected paths")
        case .unreadable: ("unreadable entry", "unreadable entries")
        case .outsideArchive: ("path outside the archive", "paths outside the archive")
        case .tooDeep: ("directory beyond the depth limit", "directories beyond the depth limit")
        case .beyondLimits: ("file beyond the limit on files and bytes", "files beyond the limit on files and bytes")
        case .unsupportedLanguage: ("file in an unsupported language", "files in unsupported languages")
        }
    }
}
