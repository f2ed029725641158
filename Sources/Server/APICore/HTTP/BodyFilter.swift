/// Takes the files out of a JSON body while it arrives. The route's limit then applies to what is left.
package protocol BodyFilter: Sendable {
    /// Returns the part of the piece that stays in the body.
    func filter(_ piece: [UInt8]) async throws(Problem) -> [UInt8]
}
