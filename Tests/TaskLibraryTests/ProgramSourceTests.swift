import Autodidact
import Testing
import Texts

@testable import TaskLibrary

@Suite("The program in a response")
struct ProgramSourceTests {
    private static let double = "def double(x):\n    return 2 * x"

    private func program(_ response: String, continuesPrompt: Bool = false) -> String? {
        JudgedResponse(response).map {
            ProgramSource(defining: "double").program(in: $0, continuesPrompt: continuesPrompt).withoutOuterSpace
        }
    }

    static let surroundings: [(before: String, after: String)] = [
        ("```python\n", "\n```\n\nFor example:\n\n```python\nprint(double(3))\n```"), ("```python\n", "\n```\n\nOutput:\n\n```\n6\n```"),
        ("```python\n", "\n```\n\nRun it with:\n\n```bash\npython double.py\n```"),
        ("```python\n", "\n```\n\nTests:\n\n```python\nassert double(1) == 2\n```"),
        ("```py\n", "\n```"), ("```Python title=\"double.py\"\n", "\n```\nDone."), ("~~~python\n", "\n~~~"), ("````\n", "\n````"),
        ("```python\n", ""),
        ("First try:\n```python\ndef double(x):\n    return x\n```\nBetter:\n```python\n", "\n```"), ("", "\n```\n\nIt doubles."),
        ("", "\n```\nFor example:\n```python\nprint(double(3))\n```"), ("Here is the function:\n\n", "\n\nThis doubles the number."),
        ("<think>```python\ndef double(x): pass\n```</think>\n", ""), ("<answer>\n```python\n", "\n```\n</answer>"),
        ("<answer>\n", "\n</answer>"),
        ("[BEGIN]\n", "\n[DONE]\nNext task"), ("```python\nprint(1)\n", "\n```"), ("```bash\npip install x\n```\n```python\n", "\n```\r\n"),
    ]

    @Test("is that which defines the function, whatever stands around it", arguments: surroundings.indices)
    func surrounded(index: Int) {
        let (before, after) = Self.surroundings[index]
        let found = program(before + Self.double + after) ?? ""
        #expect(found == Self.double || found == "print(1)\n" + Self.double, "\(found)")
    }

    @Test("loses the indentation of a list")
    func indented() {
        #expect(program("1. Define it:\n\n   ```python\n   def double(x):\n       return 2 * x\n   ```\n") == Self.double)
        #expect(program("- So:\n\t```python\n\tdef double(x):\n\t    return 2 * x\n\t```\n2. Done") == Self.double)
        #expect(program("```python\n    def double(x):\n        return 2 * x\n```") == Self.double)
    }

    @Test("takes in the blocks that define what it uses, and no others")
    func together() {
        let main = "def double(x):\n    return times(x, TWO)"
        let helpers = ["from operator import mul", "TWO = 2", "def times(a, b):\n    return mul(a, b)"]
        let blocks = (helpers + ["print(double(2))", main, "x = 3\nprint(double(x))"]).map { "```python\n\($0)\n```" }
        #expect(program(blocks.joined(separator: "\nThen:\n")) == (helpers + [main]).joined(separator: "\n\n"))
    }

    @Test("may go on where the prompt ends")
    func continuation() {
        for response in ["    return 2 * x", "    return 2 * x\n```\nIt doubles.", "    return 2 * x\n\nThis doubles the number."] {
            let program = JudgedResponse(response).map { ProgramSource(defining: "double").program(in: $0, continuesPrompt: true) } ?? ""
            #expect(program.hasPrefix("    return 2 * x") && !program.contains("doubles"), "\(program)")
        }
    }

    @Test("gets back the spaces of a body that the prompt has begun, where they were lost on the way")
    func lostSpaces() {
        let bodies = [
            ("return 2 * x", "    return 2 * x"), ("y = 0\n    y += x\n    return 2 * y", "    y = 0\n    y += x\n    return 2 * y"),
            ("y = x\nreturn 2 * y\n\ndef other():\n    pass", "    y = x\n    return 2 * y\n    \ndef other():\n    pass"),
            ("def double(x):\n    return 2 * x", "def double(x):\n    return 2 * x"),
        ]
        for (said, meant) in bodies {
            let program = JudgedResponse(said).map { ProgramSource(defining: "double").program(in: $0, continuesPrompt: true) }
            #expect(program == meant)
        }
    }

    @Test("is left as it is where it is sound")
    func sound() {
        let programs = [
            "\"\"\"Doubles a number.\n\nIt is quick.\n\"\"\"\nimport math\n\ndef double(x):\n    return 2 * x\n\n"
                + "if __name__ == \"__main__\":\n    print(double(2))",
            "from a import b as c\nassert c is not None and not b\ndouble = lambda x: 2 * x\nfor i in range(2): print(i)",
            "async def double(x):\n    return 2 * x\n# that is all",
        ]
        for program in programs {
            #expect(self.program(program) == program)
            #expect(self.program("```python\n\(program)\n```") == program)
        }
    }

    @Test("is found in time that grows with the response")
    func long() {
        for piece in ["```\n", "```python\n", "def a(): b\n", "```python\ndef a(): b\n```\n", "a b ", "    ", "~~~ "] {
            let text = String(repeating: piece, count: 4_000)
            #expect(program("```python\n" + Self.double + "\n```\n" + text)?.contains("return 2 * x") == true, "\(piece)")
        }
    }
}
