import Foundation

/// The CPU quota of this process's control group (cgroup v1 or v2), which containers and systemd set on Linux.
package enum CPUQuota {
    /// The smallest quota of the process's cgroup and its ancestors, rounded up to whole cores; nil if none has a quota.
    ///
    /// - Parameter read: Returns the text of the file at a path; nil if there is none, as in a cgroup without the CPU controller.
    package static func cores(read: (String) -> String? = text(at:)) -> Int? {
        guard let memberships = read("/proc/self/cgroup"), let mounts = read("/proc/self/mountinfo") else { return nil }
        let quotas = mounts.split(separator: "\n").compactMap(Mount.init).flatMap { mount in
            mount.folders(of: memberships).compactMap { mount.quota(in: $0, read: read) }
        }
        return quotas.min()
    }

    /// The text of a file in `/proc` or `/sys`; nil if it does not exist or may not be read.
    package static func text(at path: String) -> String? {
        FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
    }

    /// A mounted cgroup hierarchy that can hold a CPU quota.
    private struct Mount {
        /// The cgroup that appears at the mount point, as the components of its path.
        let root: [Substring]
        let mountPoint: String
        let isVersion2: Bool

        /// Parses a line of `/proc/self/mountinfo`, as proc(5) describes it; nil for any other file system or controller.
        init?(_ line: Substring) {
            let fields = line.split(separator: " ")
            guard let separator = fields.firstIndex(of: "-"), separator > 5, separator + 3 < fields.count else { return nil }
            let type = fields[separator + 1]
            let options = fields[separator + 3].split(separator: ",")
            guard type == "cgroup2" || (type == "cgroup" && options.contains("cpu")) else { return nil }
            root = Self.unescaped(fields[3]).split(separator: "/")
            mountPoint = Self.unescaped(fields[4])
            isVersion2 = type == "cgroup2"
        }

        /// The folders of the process's cgroup and of its ancestors, as far as this mount shows them.
        ///
        /// - Parameter memberships: The lines `ID:CONTROLLERS:PATH` of `/proc/self/cgroup`.
        func folders(of memberships: String) -> [String] {
            let lines = memberships.split(separator: "\n").map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }
            let line = lines.first { $0.count == 3 && (isVersion2 ? $0[1].isEmpty : $0[1].split(separator: ",").contains("cpu")) }
            // A path with ".." lies outside the process's cgroup namespace.
            guard let path = line?[2].split(separator: "/"), path.starts(with: root), !path.contains("..") else { return [] }
            let below = path.dropFirst(root.count).map(String.init)
            return (0...below.count).map { ([mountPoint] + below.prefix($0)).joined(separator: "/") }
        }

        /// The quota of one cgroup in whole cores; nil if it has none, which v2 writes as "max" and v1 as -1.
        func quota(in folder: String, read: (String) -> String?) -> Int? {
            let files = isVersion2 ? ["cpu.max"] : ["cpu.cfs_quota_us", "cpu.cfs_period_us"]
            let words = files.compactMap { read(folder + "/" + $0) }.flatMap { $0.split(whereSeparator: \.isWhitespace) }
            guard words.count == 2, let quota = Int(words[0]), let period = Int(words[1]), quota > 0, period > 0 else { return nil }
            return (quota - 1) / period + 1
        }

        /// A path of `mountinfo`, which writes blanks and backslashes as octal escapes.
        private static func unescaped(_ path: Substring) -> String {
            path.replacingOccurrences(of: #"\040"#, with: " ").replacingOccurrences(of: #"\134"#, with: #"\"#)
        }
    }
}
