import Texts

/// An error in setting up a sandbox for programs.
public enum SandboxError: Error, Hashable, Sendable, CustomStringConvertible {
    /// bubblewrap is not on this machine.
    case bubblewrapMissing
    /// bubblewrap is installed but too old for the options that are needed.
    case bubblewrapTooOld(path: String, version: String)
    /// The system forbids bubblewrap to create user namespaces; the remedy is a command for root.
    case namespacesRefused(reason: String, cause: String, remedy: String)
    /// bubblewrap cannot make a sandbox, or makes one that does not confine; with its own message.
    case floorMissing(reason: String)
    /// Another required tool is not installed.
    case toolMissing(String, package: String)
    /// This system has no namespaces.
    case unsupportedSystem
    /// A sandbox was made before and now cannot be.
    case startFailed(reason: String)

    /// A one-sentence message.
    public var description: String {
        switch self {
        case .bubblewrapMissing:
            "programs that a model wrote run under bubblewrap, which is not installed: run 'apt-get install bubblewrap', "
                + "or accept the risk with --unsafe-exec"
        case .bubblewrapTooOld(let path, let version):
            "\(path) is bubblewrap \(version.shown), which can neither limit the size of a program's files nor forbid nested "
                + "namespaces: build "
                + "0.8 or newer from github.com/containers/bubblewrap into /usr/local/bin, where it is found first, or accept the risk "
                + "with --unsafe-exec"
        case .namespacesRefused(let reason, let cause, let remedy):
            "bubblewrap cannot set up a sandbox here (\(reason.shown)), because \(cause): as root, run \(remedy)"
        case .floorMissing(let reason):
            "bubblewrap cannot set up a sandbox here (\(reason.shown)): allow unprivileged user namespaces, also to the container "
                + "if this is one, or accept the risk with --unsafe-exec"
        case .toolMissing(let tool, let package):
            "'\(tool)', which running programs needs, is not installed: run 'apt-get install \(package)'"
        case .unsupportedSystem:
            "programs that a model wrote can be confined on Linux only: run there, or accept the risk with --unsafe-exec, "
                + "which on macOS does not limit their memory"
        case .startFailed(let reason):
            "no sandbox could be started (\(reason)): look at 'autodidact doctor', and at memory and processes of this machine"
        }
    }

    /// The error for a bubblewrap that made no sandbox, with the cause if its version or the system's settings show it.
    ///
    /// - Parameters:
    ///   - path: The program.
    ///   - version: Its version output, such as `bubblewrap 0.6.1`.
    ///   - reason: Its error message.
    ///   - setting: The value of a setting of the kernel below `/proc/sys`; nil if there is none of that name.
    init(bubblewrap path: String, version: String, reason: String, setting: (_ name: String) -> String?) {
        let numbers = version.split(separator: " ").last?.split(separator: ".").compactMap { Int($0) } ?? []
        if numbers.count > 1, (numbers[0], numbers[1]) < (0, 8) {
            self = .bubblewrapTooOld(path: path, version: numbers.map(String.init).joined(separator: "."))
        } else if setting("kernel/apparmor_restrict_unprivileged_userns") == "1" {
            self = .namespacesRefused(
                reason: reason,
                cause: "AppArmor forbids user namespaces to programs without a profile, as Ubuntu does from 23.10 on",
                remedy: Self.profile(for: path))
        } else if setting("kernel/unprivileged_userns_clone") == "0" {
            self = .namespacesRefused(
                reason: reason, cause: "kernel.unprivileged_userns_clone is 0", remedy: "sysctl -w kernel.unprivileged_userns_clone=1")
        } else if setting("user/max_user_namespaces") == "0" {
            self = .namespacesRefused(
                reason: reason, cause: "user.max_user_namespaces is 0", remedy: "sysctl -w user.max_user_namespaces=10000")
        } else {
            self = .floorMissing(reason: reason)
        }
    }

    /// The command that writes the profile of AppArmor's by which a program may make user namespaces, and loads it.
    private static func profile(for path: String) -> String {
        let lines = ["abi <abi/4.0>,", "include <tunables/global>", "profile bwrap \(path) flags=(unconfined) {", "  userns,", "}"]
        let file = "/etc/apparmor.d/bwrap"
        return "printf '%s\\n' " + lines.map { "'\($0)'" }.joined(separator: " ") + " > \(file) && apparmor_parser -r \(file)"
    }
}
