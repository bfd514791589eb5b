/// An operating system that the package builds for.
///
/// Code that differs between systems, but compiles on all of them, takes one as a parameter. Tests on Linux then run the code for macOS.
package enum OperatingSystem: Sendable, Hashable, CaseIterable {
    case linux, macOS

    /// The system that this program was built for.
    package static var current: OperatingSystem {
        #if os(Linux)
            .linux
        #elseif os(macOS)
            .macOS
        #else
            #error("Autodidact builds for Linux and macOS")
        #endif
    }
}
