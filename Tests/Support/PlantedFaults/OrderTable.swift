import TestSupport

/// 300 orders: amounts around 100, weights that follow them, three regions.
public enum OrderTable {
    public static let header = "order_id,ordered_on,amount,weight,region"

    /// - Parameter change: makes what it likes of the fields of the row with that number, counted from one.
    public static func rows(_ change: (Int, inout [String]) -> Void = { _, _ in }) -> [String] {
        var generator = SeededGenerator(seed: 7)
        return (1...300).map { number in
            let amount =
                100 + Double.random(in: -20...20, using: &generator) + Double.random(in: -20...20, using: &generator)
            let weight = amount / 10 + Double.random(in: -0.5...0.5, using: &generator)
            var fields = [
                "A-\(1_000 + number)", "2026-0\(number % 9 + 1)-1\(number % 10)", "\((amount * 100).rounded() / 100)",
                "\((weight * 100).rounded() / 100)", ["north", "south", "west"][number % 3],
            ]
            change(number, &fields)
            return fields.joined(separator: ",")
        }
    }

    public static let clean = PlantedProject(["orders.csv": ([header] + rows()).joined(separator: "\n")])

    public static let faulty: PlantedProject = {
        var lines = rows { number, fields in
            switch number {
            case 20: fields[2] = "9800.5"
            case 40: fields[3] = "-70"
            case 60: fields[2] = "unknown"
            case 80: fields[1] = "soon"
            case 100: fields[0] = "A-1001"
            case 140: fields.append("extra")
            default: break
            }
        }
        lines[119] = lines[10]
        return PlantedProject(
            ["orders.csv": ([header] + lines).joined(separator: "\n")],
            planted: [
                Planted("data.outlier", "orders.csv", 21), Planted("data.outlier", "orders.csv", 41),
                Planted("data.wrong-kind", "orders.csv", 61), Planted("data.wrong-kind", "orders.csv", 81),
                Planted("data.duplicate-key", "orders.csv", 101), Planted("data.duplicate-row", "orders.csv", 121),
                Planted("data.uneven-row", "orders.csv", 141),
            ])
    }()
}
