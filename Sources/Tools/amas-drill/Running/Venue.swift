/// Where drills take place.
protocol Venue: Sendable {
    /// Leaves the drill's report in the folder. When it returns or throws, no fault is in effect.
    func run(_ drill: Drill, into folder: DrillFolder) async throws
}
