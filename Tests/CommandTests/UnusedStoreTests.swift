import Foundation
import Testing

extension CommandLineTests {
    @Suite("a store that no option needs")
    struct UnusedStoreTests {
        @Test("is reported, and the command works")
        func eval() async throws {
            try await Workplace.with { place in
                let words = ["eval", "--model", "seedling", "--problems", "1", "--k", "1", "--store", "elsewhere"]
                let outcome = try await Program.run(words, in: place.folder)
                #expect(outcome.code == 0 && outcome.errors.contains("--store had no effect"), "\(outcome.errors)")
            }
        }
    }
}
