import Autodidact

extension ProgramHost {
    func toolProgram(_ harness: Harness) throws -> any HarnessProgram { throw BadInput("--tools is not built yet") }
}
