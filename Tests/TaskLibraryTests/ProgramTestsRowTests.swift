import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("Rows of tests")
struct ProgramTestsRowTests {
    private func tests(_ row: String) throws -> ProgramTests? {
        guard case .object(let members) = try JSONNode.read(row) else { return nil }
        return ProgramTests(row: members)
    }

    @Test("HumanEval's prompt stands before the response and helps the tests")
    func humanEval() throws {
        let row =
            #"{"task_id":"x/0","prompt":"def f(x):\n","entry_point":"f","test":"def check(candidate):\n    pass\n","#
            + #""canonical_solution":""}"#
        #expect(
            try tests(row)
                == ProgramTests(entryPoint: "f", prelude: "def f(x):\n", setup: "def f(x):\n", tests: "def check(candidate):\n    pass\n"))
    }

    @Test("MBPP's entry point is the function that an assertion calls and the code defines")
    func mbpp() throws {
        let row = #"""
            {"text":"Add.","code":"import math\r\ndef g(x):\n  return x\ndef add(a, b):\n  return a + b","test_setup_code":"",
            "test_imports":["import math"],"test_list":["assert math.isclose(add(1, 2), 3)","assert add(0, 0) == 0"]}
            """#
        #expect(
            try tests(row)
                == ProgramTests(
                    entryPoint: "add", setup: "import math", tests: "assert math.isclose(add(1, 2), 3)\nassert add(0, 0) == 0"))
    }

    @Test(
        "without a solution, the entry point is the function that nothing else provides",
        arguments: [
            ("assert f(1) == 2", "", "f"), ("assert int(f(5, 3)) == 35", "", "f"), ("assert set(f((1, 2))) == set((2, 1))", "", "f"),
            ("assert (f(1) == 2)", "", "f"), ("assert not (f(1))", "", "f"), ("assert abs(f(1) - 2) < 0.1", "", "f"),
            ("assert math.isclose(f(1), 2)", "import math", "f"), ("assert isclose(f(1), 2)", "from math import pi, isclose", "f"),
            ("assert same(f(1), 2)", "def same(a, b): return a == b", "f"), ("assert sum(10, 15) == 6", "", "sum"),
            ("assert sum(range(3)) == 3", "", "sum"),
        ])
    func withoutSolution(assertion: String, setup: String, expected: String) throws {
        #expect(try tests(#"{"test_list":["\#(assertion)"],"test_setup_code":"\#(setup)"}"#)?.entryPoint == expected)
    }

    @Test(
        "a row that states no tests gives none",
        arguments: [
            "{}", #"{"prompt":"x"}"#, #"{"test_list":[]}"#, #"{"test_list":["assert 1"]}"#,
            #"{"test_list":["assert f(1)"],"code":"def g(x): 0"}"#,
            #"{"prompt":"x","entry_point":1,"test":"y"}"#,
        ])
    func none(row: String) throws {
        #expect(try tests(row) == nil)
    }

    @Test("the reference of tests gives the tests back")
    func reference() {
        let tests = ProgramTests(entryPoint: "f", prelude: "a\n\"", setup: "", tests: "\u{1F9EE}\\")
        #expect(ProgramTests(reference: tests.reference) == tests)
    }
}
