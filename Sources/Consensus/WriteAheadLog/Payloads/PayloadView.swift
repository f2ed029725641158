/// The payloads of one snapshot, laid end to end. They stay readable as long as this value lives.
public struct PayloadView: Sendable {
    public let manifest: PayloadManifest
    private let places: [PayloadStore.Place]
    private let store: PayloadStore
    /// The payload that was read last: chunks are smaller than payloads, and a payload is checked only as a whole.
    private var last: (place: Int, bytes: [UInt8])?
    /// What `nextChunk` has returned since the receiver last skipped something.
    private var run: Range<Int> = 0..<0

    init(manifest: PayloadManifest, places: [PayloadStore.Place], store: PayloadStore) {
        precondition(places.count == manifest.entries.count, "each payload is somewhere")
        self.manifest = manifest
        self.places = places
        self.store = store
    }

    /// The bytes from `offset` on, `count` of them unless the end comes before. Blocks on the disk.
    public mutating func read(at offset: Int, count: Int) throws(PayloadStoreError) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(count)
        while bytes.count < count, let place = manifest.place(at: offset + bytes.count) {
            let payload = try payload(place)
            let start = offset + bytes.count - manifest.offset(of: place)
            bytes.append(contentsOf: payload[start...].prefix(count - bytes.count))
        }
        return bytes
    }

    /// Like `read`, for a receiver that may have the following payloads already. A chunk ends with its first payload after
    /// a skip, and grows while the receiver skips nothing.
    public mutating func nextChunk(at offset: Int, limit: Int) throws(PayloadStoreError) -> [UInt8] {
        guard let place = manifest.place(at: offset) else { return [] }
        if offset != run.upperBound { run = offset..<offset }
        let bytes = try read(at: offset, count: min(limit, manifest.offset(of: place + 1) - offset + run.count))
        run = run.lowerBound..<offset + bytes.count
        return bytes
    }

    private mutating func payload(_ place: Int) throws(PayloadStoreError) -> [UInt8] {
        if let last, last.place == place { return last.bytes }
        let bytes = try store.read(places[place])
        last = (place, bytes)
        return bytes
    }
}
