import Foundation

/// The system's calls about the memory of this process.
package enum SystemMemory {
    /// The peak resident size in bytes, as `getrusage` reports it; nil if that fails.
    package static var peakBytes: Int? {
        var usage = rusage()
        #if canImport(Glibc)
            let own = RUSAGE_SELF.rawValue
        #else
            let own = RUSAGE_SELF
        #endif
        guard unsafe getrusage(own, &usage) == 0 else { return nil }
        // Linux counts in KiB, and macOS in bytes.
        return usage.ru_maxrss * (OperatingSystem.current == .linux ? 1024 : 1)
    }

    /// Asks Linux to back a block with huge pages, for fewer page faults and TLB misses; if it declines, nothing is lost.
    package static func adviseHugePages(_ start: UnsafeMutableRawPointer, bytes: Int) {
        #if os(Linux)
            _ = unsafe madvise(start, bytes, MADV_HUGEPAGE)
        #endif
    }
}
