/// A processor architecture whose system calls the sandbox knows.
package enum ProcessorArchitecture: Sendable, Hashable {
    case amd64, arm64

    /// The architecture that this program was built for; nil for any other.
    package static var current: ProcessorArchitecture? {
        #if arch(x86_64)
            .amd64
        #elseif arch(arm64)
            .arm64
        #else
            nil
        #endif
    }
}
