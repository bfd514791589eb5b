import Systems

/// The file of `eval --vary`.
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
        })
]
