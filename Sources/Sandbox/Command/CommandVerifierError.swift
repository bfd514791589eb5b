import Texts

/// An error that rules a program out as a verifier, found before any work.
public enum CommandVerifierError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The path does not exist.
    case missing(path: String)
    /// It is a folder, or something else that is not a regular file.
    case notAFile(path: String)
    /// It has no execute permission.
    case notExecutable(path: String)
    /// It may be run, but not by this user, or not from its file system.
    case forbidden(path: String)
    /// It is neither a program of this system nor a script that names its interpreter.
    case notAProgram(path: String)
    /// The system would not start it as it was saved; the command mends that.
    case unfit(path: String, causes: [String], command: String)
    /// The interpreter in its shebang line is not installed.
    case interpreterMissing(path: String, interpreter: String)
    /// It defines a reward function, and `python3` is not installed.
    case noPython(path: String)
    /// It cannot be read.
    case unreadable(path: String, reason: String)

    /// A one-sentence message.
    public var description: String {
        switch self {
        case .missing(let path):
            "there is no verifier '\(path.shown)': give the path of a program"
        case .notAFile(let path):
            "the verifier '\(path.shown)' is not a file: give the path of a program"
        case .notExecutable(let path):
            "the verifier '\(path.shown)' is not executable: run chmod +x \(path.shown.shellWord)"
        case .forbidden(let path):
            "the verifier '\(path.shown)' may not be run by this user, or not from the file system it is on: copy it to a folder of "
                + "yours from which programs may be run"
        case .notAProgram(let path):
            "the verifier '\(path.shown)' is not a program: begin a script with a line such as '#!/usr/bin/env python3'"
        case .unfit(let path, let causes, let command):
            "the verifier '\(path.shown)' \(causes.joined(separator: ", and ")): run \(command)"
        case .interpreterMissing(let path, let interpreter):
            "the verifier '\(path.shown)' needs '\(interpreter.shown)', which is not installed: install it, or name another "
                + "interpreter in its #! line"
        case .noPython(let path):
            "the reward function in '\(path.shown)' needs python3, which is not on the PATH: install it, or activate its environment"
        case .unreadable(let path, let reason):
            "the verifier '\(path.shown)' cannot be read: \(reason.shown)"
        }
    }
}
