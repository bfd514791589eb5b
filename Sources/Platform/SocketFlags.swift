import Foundation

/// The constants of stream sockets, whose names and types differ between C libraries.
package enum SocketFlags {
    #if canImport(Glibc)
        /// The type `SOCK_STREAM`.
        package static let stream = Int32(SOCK_STREAM.rawValue)
        /// The flag of a type that keeps a socket from child processes; 0 if only `fcntl` can do that.
        package static let closeOnExec = Int32(SOCK_CLOEXEC.rawValue)
    #elseif os(Linux)
        package static let stream = SOCK_STREAM
        package static let closeOnExec = SOCK_CLOEXEC
    #else
        package static let stream = SOCK_STREAM
        package static let closeOnExec: Int32 = 0
    #endif

    #if os(Linux)
        /// The flag of `send` that prevents SIGPIPE; 0 if `noSignalOption` does that.
        package static let noSignal = Int32(MSG_NOSIGNAL)
        /// The socket option that prevents SIGPIPE; nil if `noSignal` does that.
        package static let noSignalOption: Int32? = nil
    #else
        package static let noSignal: Int32 = 0
        package static let noSignalOption: Int32? = SO_NOSIGPIPE
    #endif
}
