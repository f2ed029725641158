/// The real paths of the directories that hold one run's fetched input. They lie in a directory that is closed to other runs.
public struct FetchedRoots: Sendable, Hashable {
    /// Becomes the workspace's first root.
    public var target: String?
    public var parameters: [String] = []

    public init() {}
}

extension FetchedRoots: Packable {
    func pack(into bytes: inout [UInt8]) {
        target.pack(into: &bytes)
        parameters.pack(into: &bytes)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        target = try reader.next()
        parameters = try reader.next()
    }
}
