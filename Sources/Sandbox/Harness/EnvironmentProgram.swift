package import Autodidact

package func environmentProgram(_ harness: Harness) throws -> any HarnessProgram { throw HarnessError("--env is not built yet") }
