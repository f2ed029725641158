import Glibc
import TestSupport

/// `AMAS_FUZZ_SEED=n` replays one seed.
func seeds(_ standard: ClosedRange<UInt64>) -> [UInt64] {
    getenv("AMAS_FUZZ_SEED").flatMap { UInt64(String(cString: $0)) }.map { [$0] } ?? TestSize.seeds(standard)
}
