import Glibc
import TestSupport

/// What a random run is made of. `AMAS_FUZZ_SEED=n` replays one seed, `AMAS_FUZZ_FACTOR=n` multiplies the work.
enum Fuzz {
    static func seeds(_ standard: ClosedRange<UInt64>) -> [UInt64] {
        variable("AMAS_FUZZ_SEED").map { [$0] } ?? TestSize.seeds(standard)
    }

    static var factor: Int { Int(variable("AMAS_FUZZ_FACTOR") ?? 1) }

    private static func variable(_ name: String) -> UInt64? {
        getenv(name).flatMap { UInt64(String(cString: $0)) }
    }
}
