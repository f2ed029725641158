import Egress

/// The settings of one feature, as a validated value. The file keys, environment variables, manual and output of
/// `amas config check` all follow from `all`.
protocol SettingGroup: Sendable {
    static var all: [Setting] { get }

    /// Reports every invalid value to the reader.
    init(_ reader: inout SettingReader, files: SettingFiles)

    /// Files with credentials. Agents cannot read them or their directories.
    var secretFiles: [String] { get }
    /// Servers that the egress policy lets the node itself call.
    var endpoints: [Endpoint] { get }
}

extension SettingGroup {
    var secretFiles: [String] { [] }
    var endpoints: [Endpoint] { [] }
}

/// Access to the files that settings name.
struct SettingFiles {
    var canRead: (String) -> Bool
    /// Returns nil if the file cannot be read.
    var read: (String) -> String?
}

struct NoSettings: SettingGroup {
    static let all: [Setting] = []

    init(_ reader: inout SettingReader, files: SettingFiles) {}
}

extension NodeConfiguration {
    subscript<Group: SettingGroup>(type: Group.Type) -> Group {
        for case let group as Group in featureSettings { return group }
        preconditionFailure("no feature has the settings \(type)")
    }
}
