import Autodidact
import Systems

/// The files that change prompts: factors of `eval --vary`, and notes.
let factorTargets = [
    FuzzTarget(
        "factors", words: ["before", "after", "system", "control", "{answer}", "{wrong}", "{}", "\\\"", "\n"], places: ["factors.json:"],
        corpus: {
            [
                #"{"placebo": {"same": {}}}"#,
                "{\n\"h\": {\n\"control\": {\"after\": \"{answer}?\"},\n\"a \\\"b\\\"\": {\"before\": \"{wrong}\", \"system\": \"é\"}}}",
            ].map { FuzzInput("factors.json", $0.utf8) }
        },
        run: { input in
            let factors = try FactorFile.factors(in: input.text, file: "factors.json")
            try require(!factors.isEmpty && factors.allSatisfy { !$0.levels.isEmpty }, "a file without levels was accepted")
        }),
    FuzzTarget(
        "notes", words: ["## Rule", "## Example", "# system", "> ", "\\", "tokens: ", "likeness: ", "\n", "\r"], places: ["notes.md:"],
        corpus: {
            ["# Notes\ntokens: 90\nretrieved: 2\n\n## System\nBe brief.\n\n## Rule\n> a\n\nb\n\\## c\n\n## Example\n> é?\n>\nyes\n"]
                .map { FuzzInput("notes.md", $0.utf8) }
        },
        run: { input in
            let notebook = try Notebook(text: input.text, file: "notes.md")
            try require(
                try Notebook(text: notebook.text, file: "notes.md") == notebook, "the notes changed when they were written and read")
        }),
]
