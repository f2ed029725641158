extension FileReference {
    /// The most files of one task or message.
    public static let maximumCount = 100
    /// The limit of a name and of a media type.
    public static let textBytes = 255

    static func areValid(_ files: [FileReference]) -> Bool {
        files.count <= maximumCount
            && files.allSatisfy { file in
                [file.id, file.name, file.mediaType, file.sha256].allSatisfy { (1...textBytes).contains($0.utf8.count) }
            }
    }
}
