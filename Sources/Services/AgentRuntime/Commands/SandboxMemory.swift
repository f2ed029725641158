import Glibc

/// Adds up the memory of a sandbox as a cgroup would, for machines without one. Blocks.
struct SandboxMemory {
    private static let blockBytes = 512
    private static let memoryFilePrefix = "/memfd:"
    /// How the kernel names shared memory that is in no directory.
    private static let sharedPrefixes = ["/dev/zero", "/SYSV", memoryFilePrefix]

    /// Each with its resident bytes.
    let processes: [(id: Int, bytes: Int)]
    /// The writable directories, which are file systems in memory of `limitBytes` each.
    let directories: [String]
    let limitBytes: Int

    var exceedsLimit: Bool {
        let memoryFiles = openMemoryFiles()
        let files = directories.map(bytes(in:)).reduce(0, +) + memoryFiles.values.reduce(0, +)
        // The resident sizes count shared pages in each process, but reading them costs far less.
        guard files + processes.map(\.bytes).reduce(0, +) > limitBytes else { return false }
        let inodes = Set(memoryFiles.keys)
        return files + processes.map { mappedBytes(of: $0, without: inodes) }.reduce(0, +) > limitBytes
    }

    private func bytes(in directory: String) -> Int {
        for process in processes {
            var status = statvfs()
            // Until bubblewrap has changed the root, the path leads to the node's own directory.
            guard statvfs("/proc/\(process.id)/root\(directory)", &status) == 0,
                status.f_blocks * status.f_frsize == limitBytes
            else { continue }
            return Int((status.f_blocks - status.f_bfree) * status.f_frsize)
        }
        return 0
    }

    /// The sizes by inode.
    private func openMemoryFiles() -> [UInt: Int] {
        var sizes: [UInt: Int] = [:]
        for process in processes {
            for number in KernelFile.entries(of: "/proc/\(process.id)/fd") {
                let link = "/proc/\(process.id)/fd/\(number)"
                var status = stat()
                guard KernelFile.target(of: link)?.hasPrefix(Self.memoryFilePrefix) == true, stat(link, &status) == 0
                else { continue }
                sizes[status.st_ino] = status.st_blocks * Self.blockBytes
            }
        }
        return sizes
    }

    /// The process's share of the pages that no counted file holds. The kernel can reclaim those of files on a disk.
    private func mappedBytes(of process: (id: Int, bytes: Int), without inodes: Set<UInt>) -> Int {
        let totals = KernelFile.lines("/proc/\(process.id)/smaps_rollup")
        func total(_ field: String) -> Int? { totals.first { $0.hasPrefix(field) }.map(Self.bytes(inLine:)) }
        guard let anonymous = total("Pss_Anon:") else {
            // Either the process has exited, or the kernel hides its pages.
            return access("/proc/\(process.id)/exe", F_OK) != 0 && errno != EACCES ? 0 : process.bytes
        }
        var sum = anonymous + (total("SwapPss:") ?? 0)
        guard total("Pss_Shmem:") != 0 else { return sum }
        var isCounted = false
        for line in KernelFile.lines("/proc/\(process.id)/smaps") {
            // A mapping starts with its addresses, permissions, offset, device, inode and name.
            let words = line.split(separator: " ")
            if words.first?.hasSuffix(":") == false {
                isCounted =
                    words.count > 5 && words[1].hasSuffix("s")
                    && Self.sharedPrefixes.contains(where: words[5].hasPrefix)
                    && !inodes.contains(UInt(words[4]) ?? 0)
            } else if isCounted, words.first == "Pss:" {
                sum += Self.bytes(inLine: line)
            }
        }
        return sum
    }

    /// Reads a line such as `Pss:  120 kB`.
    private static func bytes(inLine line: String) -> Int { (Int(line.filter(\.isNumber)) ?? 0) << 10 }
}
