import Foundation
import Platform

/// The resident memory of this process.
package enum ProcessMemory {
    /// The peak resident size, in millions of bytes; 0 if the system does not report it.
    package static var peakMegabytes: Double {
        if let kibibytes = linuxPeak { return kibibytes * 1024 / 1e6 }
        return Double(SystemMemory.peakBytes ?? 0) / 1e6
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
