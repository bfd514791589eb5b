import CKernels

/// One of the kernels' instruction sets.
///
/// A switch holds for the whole process, so tests switch in processes of their own only. `Scripts/kernels` tests the sets that this
/// machine lacks, and the products of the sets that differ from these in their dot-product instructions alone.
enum InstructionSet: String, CaseIterable, Sendable, Codable {
    case baseline
    case avx2
    case avx512

    /// The sets of this machine: the one chosen at start and those below it.
    static let available: [InstructionSet] = {
        let best = InstructionSet(rawValue: unsafe String(cString: ck_instruction_set())) ?? .baseline
        return Array(allCases.prefix(through: allCases.firstIndex(of: best) ?? 0))
    }()

    /// Makes all kernels of this process those of this set; false if the machine lacks it.
    func use() -> Bool { unsafe ck_use_instruction_set(rawValue) == 1 }
}
