import Autodidact
import Testing

@testable import TaskLibrary

@Suite("Tests that a question shows")
struct ShownTestsTests {
    @Test(
        "are found in assertions, doctests and examples",
        arguments: [
            ("Add.\n\nassert add(1, 2) == 3\nassert add(0, 0) == 0  # zero\n", ["add(1, 2) == 3", "add(0, 0) == 0"]),
            ("Add.\r\n```python\r\n    assert add([1,\r\n      2]) == ')#'\r\n```", ["add([1, 2]) == ')#'"]),
            ("Add.\n- `assert add(1, 2) == 3`", ["add(1, 2) == 3"]),
            (
                ">>> f(1)\n2\n>>> f([])\n\n>>> f(3) == 4\n>>> f(4) == 5\nTrue",
                ["f(1) == 2", "f([]) == None", "f(3) == 4", "f(4) == 5 == True"]
            ),
            (">>> f([1,\n...    2])  # two\n[1,\n 2]\n>>> print(f(1))\nx\n>>> f(0)\n1\"\"\"", ["f([1, 2]) == [1, 2]", "f(0) == 1"]),
            (
                "For example, f(2) == 4, and f('a', n=1) -> ['a'].\nf(3) => True\nf(4) # returns -1.5",
                [
                    "f(2) == 4", "f('a', n=1) == ['a']", "f(3) == True", "f(4) == -1.5",
                ]
            ),
            ("Write f(x) = 2, where f(n) == 3, f(2) = 1 + 1 and f(3) = 2x.\nAssert that it ends.\ndef f(x) -> int:", []),
        ] as [(String, [String])])
    func found(prompt: String, tests: [String]) {
        #expect(ShownTests(in: Question(asking: prompt)).tests.map(\.text) == tests.map { "assert " + $0 })
    }

    @Test("keep the statements of earlier doctests")
    func earlier() {
        let shown = ShownTests(in: Question(asking: ">>> xs = [1]\n>>> f(xs) or 0\n1"))
        #expect(shown.tests.map(\.code) == ["xs = [1]\nassert (f(xs) or 0) == (1)"])
    }

    @Test("of a function that the response continues are those of that function, after the Python of the question")
    func stub() {
        let source =
            "import math\n\ndef g(x):\n    '''\n    >>> g(1)\n    1\n    '''\n    return x\n\n"
            + "def f(x):\n    '''\n    >>> f(1)\n    2\n    '''"
        for prompt in [source, "Complete it.\n\n" + source, "Complete it.\n```python\n\(source)\n```\nBe brief."] {
            let shown = ShownTests(in: Question(asking: prompt))
            #expect(shown.stub?.source == source && shown.stub?.function == "f" && shown.tests.map(\.text) == ["assert f(1) == 2"])
        }
    }
}
