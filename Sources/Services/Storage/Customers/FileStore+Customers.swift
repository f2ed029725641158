public import ClusterState

extension FileStore {
    /// Counts a customer's uploads, and the files of these tasks and conversations.
    /// - Parameter owners: labels of `FileOwner`.
    public func fileCount(of customer: Customer, tenant: String, orOwners owners: [String]) async throws(FileStoreError)
        -> Int
    {
        try await call { backend throws(StorageError) in
            try await backend.fileCount(ofCustomer: customer.digest(tenant: tenant), orOwners: owners)
        }
    }

    /// Discards the files that have this customer, and removes the bytes of all discarded files.
    public func erase(_ customer: Customer, tenant: String) async throws(FileStoreError) {
        try await call { backend throws(StorageError) in
            try await backend.discardFiles(ofCustomer: customer.digest(tenant: tenant))
        }
        // A discarded file has expired at the time 0.
        while try await removeExpired(notAfter: 0, inUse: { [] }) > 0 {}
        try await call { backend throws(StorageError) in try await backend.deleteRemovedBytes() }
    }
}
