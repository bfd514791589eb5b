import Foundation
import Tensors
import Testing

extension CommandLineTests {
    @Suite("--precision", .enabled(if: MatrixProduct.usesKernels))
    struct PrecisionOptionTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let in8Bits = Parameters([], frozen: .int8, precision: .fastest).arithmetic.rawValue

        /// The start line and notes of a server.
        private func announcement(_ arguments: String..., in place: Workplace) async throws -> String {
            try await LocalServer.with(arguments + ["--context", "64", "--sequences", "2"] + Self.models, in: place) {
                $0.program.errorsSoFar
            }
        }

        @Test("of a run is recorded, and is that of its server unless another is named")
        func served() async throws {
            try await Workplace.with { place in
                let settings = [
                    "adapter.rank=2", "recipe.problems=8", "recipe.steps=2", "evaluation.problems=6", "evaluation.samplesPerProblem=1",
                    "evaluation.sealedProblems=6",
                ]
                let arguments = [
                    "run", "sft", "--task", "arithmetic", "--generations", "1", "--no-gate", "--precision", "fastest", "--json",
                ]
                let run = try await Program.run(arguments + Self.models + ["--set"] + settings, in: place.folder)
                #expect((try json(run.output) as? [String: Any])?["precision"] as? String == "fastest", "\(run)")
                let tested = try await announcement(in: place)
                #expect(tested.contains("precision fastest") && !tested.contains("differ"), "\(tested)")
                let exact = try await announcement("--precision", "exact", in: place)
                #expect(exact.contains("precision exact in fp32") && exact.contains("may differ slightly"), "\(exact)")
                let rounded = try await announcement("--weights", "8bit", in: place)
                #expect(rounded.contains("precision fastest in \(Self.in8Bits)") && rounded.contains("8-bit weights"), "\(rounded)")
                #expect(try await announcement("seedling", in: place).contains("precision exact"))
                let learning = try await announcement("--learn", in: place)
                #expect(learning.contains("precision exact in fp32") && learning.contains("may differ slightly"), "\(learning)")
            }
        }

        @Test("with 8-bit weights is stated by eval and doctor")
        func stated() async throws {
            try await Workplace.with { place in
                let eval = try await place.run(
                    "eval", "--model", "seedling", "--problems", "2", "--k", "1", "--weights", "8bit", "--precision", "fastest", "--json")
                let result = try #require(try json(eval.output) as? [String: Any], "\(eval)")
                #expect(result["precision"] as? String == "fastest" && result["arithmetic"] as? String == Self.in8Bits)
                #expect(try await place.run("doctor").output.contains("with 8-bit weights in \(Self.in8Bits)"))
                #expect(try await place.run("improve", "--resume", "last", "--precision", "exact").failed(2, naming: "--resume"))
            }
        }
    }
}
