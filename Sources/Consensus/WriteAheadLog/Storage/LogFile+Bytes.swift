extension LogFile {
    func write(_ bytes: [UInt8], at offset: UInt64) throws(StorageError) {
        try bytes.withUnsafeBufferPointer { buffer throws(StorageError) in
            try write(UnsafeRawBufferPointer(buffer), at: offset)
        }
    }

    /// `byteCount` bytes from `offset` on, fewer only where the file ends.
    func read(_ byteCount: Int, at offset: UInt64) throws(StorageError) -> [UInt8] {
        precondition(byteCount > 0, "something is asked for")
        var bytes = [UInt8](repeating: 0, count: byteCount)
        let count = try bytes.withUnsafeMutableBufferPointer { buffer throws(StorageError) in
            try read(into: UnsafeMutableRawBufferPointer(buffer), at: offset)
        }
        bytes.removeLast(byteCount - count)
        return bytes
    }

    func zero(_ byteCount: Int, at offset: UInt64) throws(StorageError) {
        guard byteCount > 0 else { return }
        // Linux caches a file in folios as large as its writes, and each later sync walks a whole folio.
        let pieceBytes = 64 << 10
        for start in stride(from: 0, to: byteCount, by: pieceBytes) {
            try write([UInt8](repeating: 0, count: min(pieceBytes, byteCount - start)), at: offset + UInt64(start))
        }
    }
}
