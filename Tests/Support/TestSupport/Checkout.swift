/// The checkout that the tests were built from.
public enum Checkout {
    /// The absolute path of the directory that contains `Package.swift`.
    public static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
}
