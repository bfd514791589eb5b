import Foundation

/// The keeper of a program on macOS, which has no subreapers, `prlimit` or `setpriv`; it needs only POSIX.
///
/// It starts the program with its limits in a process group of its own, as `nobody` if Autodidact is root. It kills that group when the
/// program ends, on SIGTERM, and within a quarter of a second after Autodidact ends.
///
/// It is weaker than `ProgramKeeper`: a process that leaves the group survives, and so does the program if its keeper is killed. Memory is
/// not limited, because macOS rejects a limit on the address space of that size.
enum GroupKeeper {
    /// The command that runs a command, given by its absolute path; it ends with the command's code, or 128 + its signal.
    ///
    /// - Parameter parent: The process that starts it, this one by default; if that has ended before, nothing is run.
    static func command(_ words: [String], limits: SandboxLimits, under parent: String? = nil) -> [String] {
        let parent = parent ?? "\(ProcessInfo.processInfo.processIdentifier)"
        let numbers = ["\(limits.seconds)", "\(limits.fileSize)", "\(limits.openFiles)"]
        return [PythonRunner.interpreter, "-I", "-S", "-B", "-c", source, parent] + numbers + words
    }

    private static let source = #"""
        import os, pwd, resource, signal, sys
        parent, seconds, size, files = map(int, sys.argv[1:5])
        def program():
            try:
                os.setsid()
                if os.geteuid() == 0:
                    nobody = pwd.getpwnam("nobody")
                    os.setgroups([]); os.setgid(nobody.pw_gid); os.setuid(nobody.pw_uid)
                for name, limit in (("CPU", seconds), ("FSIZE", size), ("NOFILE", files), ("CORE", 0)):
                    resource.setrlimit(getattr(resource, "RLIMIT_" + name), (limit, limit))
                for number in (signal.SIGPIPE, signal.SIGXFSZ, *signals): signal.signal(number, signal.SIG_DFL)
                signal.pthread_sigmask(signal.SIG_UNBLOCK, signals)
                os.execv(sys.argv[5], sys.argv[5:])
            except Exception as error: os.write(2, str(error).encode())
            os._exit(127)
        def kill(target):
            # If only zombies are left of a group, macOS answers EPERM.
            try: os.kill(target, signal.SIGKILL)
            except (ProcessLookupError, PermissionError): pass
        signals = {signal.SIGTERM, signal.SIGCHLD, signal.SIGALRM}
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        # POSIX lets a system discard a blocked signal whose action is to ignore it.
        for number in signals: signal.signal(number, lambda *_: None)
        if os.getppid() != parent: os._exit(1)
        kept = os.fork()
        if kept == 0: program()
        null = os.open("/dev/null", os.O_RDWR)
        for number in range(3): os.dup2(null, number)
        signal.setitimer(signal.ITIMER_REAL, 0.25, 0.25)
        while True:
            process, status = os.waitpid(kept, os.WNOHANG)
            if process == kept: break
            if signal.sigwait(signals) == signal.SIGTERM or os.getppid() != parent: kill(kept)
        kill(-kept)
        os._exit(os.WEXITSTATUS(status) if os.WIFEXITED(status) else 128 + os.WTERMSIG(status))
        """#
}
