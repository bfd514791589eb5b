import Autodidact

@testable import Sandbox

/// The lines that a user's environment replies with.
let environmentTargets = [
    FuzzTarget(
        "environment-reply",
        words: [
            "\"observation\"", "\"reward\"", "\"done\"", "\"system\"", "\"score\"", "\"unscorable\"", "\"reward_range\"", "true", "false",
            "null", "NaN", "1e999", "1e308", "-1e308", "-0", "0.5", "\\u0000", "\\ud800",
        ],
        places: ["it ", "its ", "column "],
        corpus: {
            [
                #"{"observation": {"board": [1, "é"]}, "reward": -0.5, "done": false, "feedback": "a wall"}"#,
                #"{"reward": true, "done": true}"#, #"{"correct": true, "score": 0.5}"#, #"{"unscorable": "no database"}"#,
                #"{"system": "Be brief.", "observation": "go"}"#,
                #"{"repeatable": true, "episodes_at_once": 2, "reward_range": [-1, 1], "reward_threshold": 0.5, "wants_close": true}"#,
            ].map { FuzzInput("reply.json", $0.utf8) }
        },
        run: { input in
            if input.text.contains("\"reward_") {
                let scale = try EnvironmentDescription(input.bytes).scale
                let (worst, best) = (scale.range.lowerBound, scale.range.upperBound)
                try require(scale.verdict(onSum: best, feedback: "") == .correct, "the highest sum is not correct")
                try require(scale.verdict(onSum: worst, feedback: "")?.reward == 0, "the lowest sum has a score")
                return
            }
            let isReset = input.text.contains("\"system\"")
            let reply = try isReset ? EnvironmentReply(toReset: input.bytes) : EnvironmentReply(toStep: input.bytes)
            try require(reply.isDone || reply.observation != nil, "an episode continues without an observation")
            try require(reply.reward?.isFinite != false && (0...1).contains(reply.verdict?.reward ?? 0), "a reward out of range")
        })
]
