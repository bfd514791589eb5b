import Foundation
import Platform
package import WebServer

/// A blocking TCP socket, so that tests reach the server by other code than its own.
///
/// Its owner closes it, once. Child processes do not inherit it, and writing after the peer has left is an error, not a signal.
package struct Socket: Sendable, Hashable {
    let descriptor: Int32

    /// Listens at an address; port 0 takes a free one.
    ///
    /// - Parameter backlog: How many connections may wait to be accepted.
    package static func listening(host: String, port: Int, backlog: Int) throws(SocketFault) -> Socket {
        try unsafe opened(host: host, port: port) { socket, address, length in
            socket.set(SOL_SOCKET, SO_REUSEADDR)
            guard unsafe bind(socket.descriptor, address, length) == 0, listen(socket.descriptor, Int32(backlog)) == 0 else { return errno }
            return nil
        }
    }

    /// Connects to a server.
    package static func connected(host: String, port: Int) throws(SocketFault) -> Socket {
        try unsafe opened(host: host, port: port) { socket, address, length in
            guard unsafe connect(socket.descriptor, address, length) == 0 else { return errno }
            socket.prepare()
            return nil
        }
    }

    /// The bound port; 0 if it is unknown.
    package var port: Int {
        var address = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        return unsafe withUnsafeMutableBytes(of: &address) { bytes in
            guard let start = bytes.baseAddress,
                unsafe getsockname(descriptor, start.assumingMemoryBound(to: sockaddr.self), &length) == 0
            else { return 0 }
            // The port follows the family, in IPv4 and in IPv6.
            return unsafe Int(bytes[2]) << 8 | Int(bytes[3])
        }
    }

    /// Reads into the start of a buffer, and returns the number of bytes; 0 at the end of the input.
    package func receive(into buffer: inout [UInt8]) throws(SocketFault) -> Int {
        try transfer { unsafe recv(descriptor, &buffer, buffer.count, 0) }
    }

    /// Writes some of the bytes, and returns their number.
    package func send(_ bytes: ArraySlice<UInt8>) throws(SocketFault) -> Int {
        try transfer {
            unsafe bytes.withUnsafeBytes { bytes in
                unsafe Foundation.send(descriptor, bytes.baseAddress, bytes.count, SocketFlags.noSignal)
            }
        }
    }

    /// Half-closes the connection.
    package func finish() { _ = shutdown(descriptor, Int32(SHUT_WR)) }

    /// Shuts down both directions, which wakes blocked reads and writes.
    package func hangUp() { _ = shutdown(descriptor, Int32(SHUT_RDWR)) }

    /// Releases the descriptor.
    package func close() { _ = Foundation.close(descriptor) }

    /// Waits until a read would not block; false if that takes longer than `time`.
    package func isReadable(within time: Duration) throws(SocketFault) -> Bool {
        var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return try transfer { Int(unsafe poll(&entry, 1, Int32((time / .milliseconds(1)).rounded(.up)))) } > 0
    }

    /// Tries each address of a host until one works.
    private static func opened(
        host: String, port: Int, _ open: (Socket, UnsafePointer<sockaddr>, socklen_t) -> Int32?
    ) throws(SocketFault) -> Socket {
        var hints = unsafe addrinfo()
        unsafe (hints.ai_family, hints.ai_socktype, hints.ai_flags) = (AF_UNSPEC, SocketFlags.stream, AI_NUMERICSERV)
        var first: UnsafeMutablePointer<addrinfo>?
        let code = unsafe getaddrinfo(host, "\(port)", &hints, &first)
        guard code == 0 else { throw .unknownHost(unsafe String(cString: gai_strerror(code))) }
        defer { unsafe freeaddrinfo(first) }
        var (fault, next) = unsafe (EADDRNOTAVAIL, first)
        while let entry = unsafe next?.pointee {
            let descriptor = unsafe socket(entry.ai_family, SocketFlags.stream | SocketFlags.closeOnExec, entry.ai_protocol)
            if descriptor >= 0 {
                let socket = Socket(descriptor: descriptor)
                _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
                if let address = unsafe entry.ai_addr {
                    guard let error = unsafe open(socket, address, entry.ai_addrlen) else { return socket }
                    fault = error
                }
                socket.close()
            } else {
                fault = errno
            }
            unsafe next = entry.ai_next
        }
        throw .system(fault)
    }

    private func transfer(_ call: () -> Int) throws(SocketFault) -> Int {
        while true {
            let count = call()
            if count >= 0 { return count }
            if errno != EINTR { throw .system(errno) }
        }
    }

    /// Sets the options that some systems cannot set when they create the socket.
    private func prepare() {
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        if let option = SocketFlags.noSignalOption { set(SOL_SOCKET, option) }
    }

    private func set(_ level: Int32, _ option: Int32) {
        var one: Int32 = 1
        _ = unsafe setsockopt(descriptor, level, option, &one, socklen_t(MemoryLayout<Int32>.size))
    }
}
