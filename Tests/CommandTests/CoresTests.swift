import Foundation
import Platform
import Tensors
import Testing

extension CommandLineTests {
    @Suite("Cores are those that the process may use", .enabled(if: OperatingSystem.current == .linux))
    struct CoresTests {
        /// Pins the program to the first core that the tests may use.
        private static let onOneCore =
            #"exec taskset -c "$(awk -F '[\t,-]' '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)" "$@""#

        @Test("under taskset the program counts one core")
        func affinity() async throws {
            let outcome = try await Workplace.with { try await $0.run("doctor", through: Self.onOneCore) }
            #expect(outcome.output.contains(#/cores +1\n/#), "\(outcome)")
        }

        @Test("--cores beyond the affinity is lowered with a note, not refused", .enabled(if: Cores.online.count > 1))
        func beyondAffinity() async throws {
            let outcome = try await Workplace.with {
                try await $0.run(
                    "eval", "--model", "seedling", "--task", "countdown", "--problems", "4", "--cores", "2", through: Self.onOneCore)
            }
            #expect(outcome.code == 0, "\(outcome)")
            #expect(outcome.errors.contains("--cores is 2, but CPU affinity or quota allows this process only 1"), "\(outcome)")
        }
    }
}
