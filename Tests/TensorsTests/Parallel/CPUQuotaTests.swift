import Platform
import Tensors
import Testing

@Suite("The CPU quota of a control group")
struct CPUQuotaTests {
    private static let version2 = """
        24 30 0:22 / /proc rw,nosuid,nodev,noexec,relatime shared:13 - proc proc rw
        35 23 0:30 / /sys/fs/cgroup rw,nosuid,nodev,noexec,relatime shared:9 - cgroup2 cgroup2 rw,nsdelegate

        """

    private static func cores(memberships: String, mounts: String, files: [String: String]) -> Int? {
        let all = files.merging(["/proc/self/cgroup": memberships, "/proc/self/mountinfo": mounts]) { $1 }
        return CPUQuota.cores { all[$0] }
    }

    @Test(
        "a container's quota is rounded up to whole cores",
        arguments: [
            ("200000 100000\n", 2), ("150000 100000\n", 2), ("5000 100000\n", 1), ("200000 50000\n", 4), ("max 100000\n", nil), ("", nil),
        ] as [(String, Int?)])
    func container(limit: String, expected: Int?) {
        #expect(Self.cores(memberships: "0::/\n", mounts: Self.version2, files: ["/sys/fs/cgroup/cpu.max": limit]) == expected)
    }

    @Test("the smallest quota among the ancestors holds, and a sibling's does not")
    func ancestors() {
        let files = [
            "/sys/fs/cgroup/jobs/cpu.max": "300000 100000\n",
            "/sys/fs/cgroup/jobs/job:7/cpu.max": "800000 100000\n",
            "/sys/fs/cgroup/jobs/job:7/step/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/jobs/job:8/cpu.max": "100000 100000\n",
        ]
        #expect(Self.cores(memberships: "0::/jobs/job:7/step\n", mounts: Self.version2, files: files) == 3)
    }

    @Test(
        "cgroup v1 is read from the cpu controller, below the root of its mount",
        arguments: [("400000\n", 4), ("-1\n", nil)] as [(String, Int?)])
    func version1(quota: String, expected: Int?) {
        let memberships = "5:cpuset:/other\n4:cpu,cpuacct:/docker/a b\n0::/docker/a b\n"
        let mounts = #"""
            41 36 0:35 /other /sys/fs/cgroup/cpuset ro,relatime master:16 - cgroup cgroup rw,cpuset
            42 36 0:36 /docker/a\040b /sys/fs/cgroup/cpu,cpuacct ro,relatime master:17 - cgroup cgroup rw,cpu,cpuacct
            """#
        let files = [
            "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us": quota,
            "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us": "100000\n",
        ]
        #expect(Self.cores(memberships: memberships, mounts: mounts, files: files) == expected)
    }

    @Test("there is no quota without cgroups, or outside the mounted ones")
    func absent() {
        #expect(CPUQuota.cores { _ in nil } == nil)
        let files = ["/sys/fs/cgroup/cpu.max": "100000 100000\n"]
        #expect(Self.cores(memberships: "0::/../other\n", mounts: Self.version2, files: files) == nil)
    }

    @Test("files of /proc are read whole, although their size is given as 0", .enabled(if: OperatingSystem.current == .linux))
    func procFiles() {
        #expect(CPUQuota.text(at: "/proc/self/status")?.contains("Cpus_allowed_list") == true)
    }
}
