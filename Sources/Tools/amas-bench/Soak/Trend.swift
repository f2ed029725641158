/// A straight line through what was measured one after the other, and how sure its slope is.
struct Trend: Sendable {
    struct Point: Sendable {
        var x: Double
        var y: Double
    }

    let slope: Double
    /// With a probability of 95 % the true slope differs by no more than this.
    let error: Double
    /// From the first x to the last.
    private let length: Double

    /// The line goes through the means of so many stretches: points that are close to each other are alike, and would
    /// make the slope seem surer than it is.
    static let stretches = 10
    /// Of Student's distribution for ten points and a line.
    private static let quantile = 2.306

    /// - Parameter points: at least as many as there are stretches; x rises.
    init(through points: [Point]) {
        precondition(points.count >= Self.stretches, "every stretch has a point")
        let means = (0..<Self.stretches).map { place in
            let begin = place * points.count / Self.stretches
            return Self.mean(points[begin..<(place + 1) * points.count / Self.stretches])
        }
        let centre = Self.mean(means[...])
        var (square, product) = (0.0, 0.0)
        for point in means {
            square += (point.x - centre.x) * (point.x - centre.x)
            product += (point.x - centre.x) * (point.y - centre.y)
        }
        precondition(square > 0, "x rises")
        let slope = product / square
        var misses = 0.0
        for point in means {
            let miss = point.y - centre.y - slope * (point.x - centre.x)
            misses += miss * miss
        }
        self.slope = slope
        error = Self.quantile * (misses / Double(Self.stretches - 2) / square).squareRoot()
        length = points[points.count - 1].x - points[0].x
    }

    /// By how much y has risen from the first point to the last, as far as that is sure; below zero if it is not.
    var surelyRisenBy: Double { (slope - error) * length }

    private static func mean(_ points: ArraySlice<Point>) -> Point {
        var sum = Point(x: 0, y: 0)
        for point in points {
            sum.x += point.x
            sum.y += point.y
        }
        return Point(x: sum.x / Double(points.count), y: sum.y / Double(points.count))
    }
}
