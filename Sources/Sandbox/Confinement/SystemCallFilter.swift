import Foundation

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// The system calls that no program in a sandbox may make, as a seccomp filter in classic BPF.
///
/// A second barrier behind the namespaces, and the only one for the resources that they do not cover: memory that no limit counts
/// (`memfd_create`, System V segments), sockets of families without a namespace (such as those to a hypervisor), and parts of the kernel
/// that a short program never needs. A refused call fails with EPERM.
struct SeccompFilter: Sendable {
    /// In the machine's order of bytes, as bubblewrap reads it.
    let bytes: [UInt8]

    /// The filter for the processor that this program was built for; nil if its numbers are not known.
    static let native: SeccompFilter? = {
        #if arch(x86_64)
            SeccompFilter(architecture: 0xC000_003E, refused: x86)
        #elseif arch(arm64)
            SeccompFilter(architecture: 0xC000_00B7, refused: arm)
        #else
            nil
        #endif
    }()

    init(architecture: UInt32, refused: [UInt32]) {
        precondition(refused.count < 200, "jumps of BPF reach over 255 instructions, not over \(refused.count) and more")
        let (load, equal, atLeast, answer) = (UInt16(0x20), UInt16(0x15), UInt16(0x35), UInt16(0x06))
        let (kill, refuse, allow) = (UInt32(0x8000_0000), UInt32(0x0005_0001), UInt32(0x7FFF_0000))
        var code: [(code: UInt16, ifTrue: UInt8, ifFalse: UInt8, value: UInt32)] = [
            (load, 0, 0, 4),  // the architecture
            (equal, 1, 0, architecture),
            (answer, 0, 0, kill),
            (load, 0, 0, 0),  // the call's number
            (atLeast, UInt8(refused.count + 1), 0, 0x4000_0000),  // calls of x32
        ]
        for (place, number) in refused.enumerated() { code.append((equal, UInt8(refused.count - place), 0, number)) }
        code += [(answer, 0, 0, allow), (answer, 0, 0, refuse)]
        bytes = code.flatMap { line in
            [UInt8(line.code & 0xFF), UInt8(line.code >> 8), line.ifTrue, line.ifFalse]
                + (0..<4).map { UInt8(truncatingIfNeeded: line.value >> (8 * $0)) }
        }
    }

    /// Same numbers on every architecture: newer calls for mounts, rings, and other processes' descriptors and memory.
    private static let shared: [UInt32] = [425, 426, 427, 428, 429, 430, 431, 432, 433, 438, 440, 442, 443, 447]

    private static let x86: [UInt32] =
        shared + [
            41,  // socket
            29, 30, 64, 68, 240,  // shmget shmat semget msgget mq_open
            319, 323, 278,  // memfd_create userfaultfd vmsplice
            101, 310, 311, 312,  // ptrace process_vm_readv process_vm_writev kcmp
            155, 161, 165, 166, 272, 308,  // pivot_root chroot mount umount2 unshare setns
            248, 249, 250,  // add_key request_key keyctl
            298, 300, 303, 304, 321,  // perf_event_open fanotify_init name_to_handle_at open_by_handle_at bpf
            246, 320, 175, 313, 176,  // kexec_load kexec_file_load init_module finit_module delete_module
            159, 164, 227, 305,  // adjtimex settimeofday clock_settime clock_adjtime
            103, 135, 153, 154, 163, 167, 168, 169, 170, 171, 172, 173, 179,  // syslog personality vhangup modify_ldt acct swapon …
            237, 238, 256, 279,  // mbind set_mempolicy migrate_pages move_pages
        ]

    private static let arm: [UInt32] =
        shared + [
            198,  // socket
            194, 196, 190, 186, 180,  // shmget shmat semget msgget mq_open
            279, 282, 75,  // memfd_create userfaultfd vmsplice
            117, 270, 271, 272,  // ptrace process_vm_readv process_vm_writev kcmp
            41, 51, 40, 39, 97, 268,  // pivot_root chroot mount umount2 unshare setns
            217, 218, 219,  // add_key request_key keyctl
            241, 262, 264, 265, 280,  // perf_event_open fanotify_init name_to_handle_at open_by_handle_at bpf
            104, 294, 105, 273, 106,  // kexec_load kexec_file_load init_module finit_module delete_module
            171, 170, 112, 266,  // adjtimex settimeofday clock_settime clock_adjtime
            116, 92, 58, 89, 224, 225, 142, 161, 162, 60,  // syslog personality vhangup acct swapon swapoff reboot …
            235, 237, 238, 239,  // mbind set_mempolicy migrate_pages move_pages
        ]
}

/// A system-call filter in a file without a name, which a starting sandbox opens through this process.
final class FilterFile: Sendable {
    private let descriptor: FileDescriptor

    /// A file that vanishes with this process or this value, whichever ends first.
    init(_ filter: SeccompFilter) throws(SandboxError) {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-filter-\(UUID().uuidString)").path
        do {
            descriptor = try FileDescriptor.open(
                FilePath(path), .readWrite, options: [.create, .exclusiveCreate, .closeOnExec], permissions: [.ownerReadWrite])
            try FileManager.default.removeItem(atPath: path)
            try descriptor.writeAll(filter.bytes)
        } catch {
            throw .startFailed(reason: "cannot write the system-call filter to \(path): \(error)")
        }
    }

    deinit {
        // Nothing was written since it was filled, so there is nothing that closing could lose.
        try? descriptor.close()
    }

    /// The path at which another process of the same user opens the file from its beginning.
    var path: String { "/proc/\(ProcessInfo.processInfo.processIdentifier)/fd/\(descriptor.rawValue)" }
}

/// A subreaper between Autodidact and a program that runs without a sandbox: it kills all the program's descendants.
///
/// Linux gives the orphans of a program to the nearest parent above that asks for them (`PR_SET_CHILD_SUBREAPER`). So a child which left
/// the program's group and session, and whose own parent is gone, is still the keeper's. It kills its own children only, until it has
/// none: no other process can be hit. It does so when the program ends, on SIGTERM, and when Autodidact ends.
///
/// It is two processes, one above the other, and each ends all if the other is killed: by the system for want of memory, or by
/// Autodidact if it takes too long. If the inner one was killed, the outer one ends by SIGKILL, so that the program is not blamed.
///
/// It cannot contain a program that may kill it, as one of the same user can. As root, programs run as `nobody` and cannot.
enum ProgramKeeper {
    /// How long it may take to end everything, before it is ended itself: a fork bomb may breed faster than it is killed.
    static let limit = Duration.seconds(10)

    /// The command that runs a command, given by its absolute path, under a keeper; it ends with the command's code, or 128 + its signal.
    ///
    /// - Parameter parent: The process that starts it, this one by default; if that has ended before, nothing is run.
    static func command(_ words: [String], under parent: String? = nil) -> [String] {
        let parent = parent ?? "\(ProcessInfo.processInfo.processIdentifier)"
        return [PythonRunner.interpreter, "-I", "-S", "-B", "-c", source, parent] + words
    }

    /// A process of another language, because only a parent of the program's own can be asked for its orphans alone.
    private static let source = #"""
        import ctypes, os, signal, sys, time
        subreaper, deathSignal = 36, 1
        system = ctypes.CDLL(None, use_errno=True)
        def control(option, value):
            if system.prctl(option, value, 0, 0, 0) != 0: raise OSError(ctypes.get_errno(), "prctl %d" % option)
        def follow(parent, number):
            control(deathSignal, number)
            # Whoever asks after its parent's end is told of none.
            if os.getppid() != parent: os._exit(1)
        def children():
            own, found = os.getpid(), []
            for name in os.listdir("/proc"):
                if not name.isdigit(): continue
                try:
                    with open("/proc/%s/stat" % name, "rb") as file: parent = file.read().rpartition(b")")[2].split()[1]
                except OSError: continue
                if int(parent) == own: found.append(int(name))
            return found
        def kill(process):
            try: os.kill(process, signal.SIGKILL)
            except OSError: pass
        def keep(start, isOuter):
            control(subreaper, 1)
            own, kept = os.getpid(), os.fork()
            if kept == 0: start(own)
            null = os.open("/dev/null", os.O_RDWR)
            for number in range(3): os.dup2(null, number)
            ending, isLeaving = 0, False
            while True:
                try: process, status = os.waitpid(-1, os.WNOHANG)
                except ChildProcessError: return ending
                if process == kept: ending, isLeaving = status, True
                elif process == 0 and isLeaving:
                    for child in children(): kill(child)
                    time.sleep(0.002)
                elif process == 0 and signal.sigwait(signals) == signal.SIGTERM:
                    if isOuter: os.kill(kept, signal.SIGTERM)
                    else: isLeaving = True
        def outer(parent):
            follow(parent, signal.SIGTERM)
            ending = keep(inner, True)
            if os.WIFSIGNALED(ending): kill(os.getpid())
            os._exit(os.WEXITSTATUS(ending))
        def inner(parent):
            follow(parent, signal.SIGTERM)
            ending = keep(program, False)
            os._exit(os.WEXITSTATUS(ending) if os.WIFEXITED(ending) else 128 + os.WTERMSIG(ending))
        def program(parent):
            try:
                os.setsid()
                follow(parent, signal.SIGKILL)
                for number in (signal.SIGPIPE, signal.SIGXFSZ): signal.signal(number, signal.SIG_DFL)
                signal.pthread_sigmask(signal.SIG_UNBLOCK, signals)
                os.execv(sys.argv[2], sys.argv[2:])
            except OSError as error: os.write(2, str(error).encode())
            os._exit(127)
        signals = {signal.SIGTERM, signal.SIGCHLD}
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        outer(int(sys.argv[1]))
        """#
}
