import Foundation

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The resident memory of this process.
package enum ProcessMemory {
    /// The peak resident size, in millions of bytes; 0 if the system does not report it.
    package static var peakMegabytes: Double {
        if let kibibytes = linuxPeak { return kibibytes * 1024 / 1e6 }
        var usage = rusage()
        #if canImport(Glibc)
            let own = RUSAGE_SELF.rawValue
        #else
            let own = RUSAGE_SELF
        #endif
        guard unsafe getrusage(.init(own), &usage) == 0 else { return 0 }
        #if canImport(Darwin)
            return Double(usage.ru_maxrss) / 1e6
        #else
            return Double(usage.ru_maxrss) * 1024 / 1e6
        #endif
    }

    /// The peak in KiB where there is a `/proc`; `getrusage` would there report at least that of the process that started this one.
    private static var linuxPeak: Double? {
        guard let file = FileHandle(forReadingAtPath: "/proc/self/status"), let status = try? file.readToEnd() else { return nil }
        let line = String(decoding: status, as: UTF8.self).split(separator: "\n").first { $0.hasPrefix("VmHWM:") }
        return line.flatMap { Double($0.filter(\.isNumber)) }
    }

    /// Resets the peak and returns the current resident size, in millions of bytes; the old peak if the system cannot reset it.
    package static func presentPeak() -> Double {
        forgetPeak()
        return peakMegabytes
    }

    /// Resets the peak to the current resident size; only Linux supports this, and on other systems the old peak remains.
    package static func forgetPeak() {
        guard let file = FileHandle(forWritingAtPath: "/proc/self/clear_refs") else { return }
        try? file.write(contentsOf: Data("5".utf8))
    }
}
