import Glibc

/// The system's random numbers, with one system call for all that the IDs of a request need.
struct BatchedRandom: RandomNumberGenerator {
    private var numbers = SIMD8<UInt64>()
    private var remaining = 0

    mutating func next() -> UInt64 {
        if remaining == 0 {
            guard getentropy(&numbers, MemoryLayout<SIMD8<UInt64>>.size) == 0 else { return .random(in: 0 ... .max) }
            remaining = numbers.scalarCount
        }
        remaining -= 1
        return numbers[remaining]
    }
}
