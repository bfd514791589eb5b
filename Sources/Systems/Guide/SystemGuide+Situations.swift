// Recommendations follow the Atlas and the manual's measurements: a plain baseline comes first if no system has beaten it,
// and a system that clearly lost to one is among the others.
// Every system needs a place here, which SystemGuideTests checks. Scripts/reference writes docs/reference/systems.md from it.
extension SystemGuide {
    /// The situations in which the weights of a language model are trained.
    static let training = [answers, verifier, fewRows, prompts, preferences, agent]
    /// The situations in which a language model is used, served or examined.
    static let using = [apiModel, users, model]
    /// The situations without a language model.
    static let numbers = [table, stream, simulator, papers]

    private static let improve = "improve rows.csv --time 20m"
    private static let rows = "--task my.jsonl --verifier number --model DIR"

    private static let answers = Situation(
        "answers", "rows with labels or answers",
        [
            Goal(
                "accuracy", "a better model", page: "guides/improve", start: improve, recommended: ["sft", "online-rft", "teach"],
                others: ["amft", "infinite-lr"], arguments: ["teach": "run teach \(rows) --teacher TEACHER"]),
            Goal(
                "correction", "a right second attempt", page: "guides/answering", start: "eval \(rows) --attempts 3",
                recommended: ["correction-sft"],
                others: [
                    "cycle", "score", "ledex", "rise-recursive", "self", "evolve", "evoscale", "srpo", "pit", "scl", "confidence-critique",
                ],
                note: "On SQL, second attempts did not beat new samples at equal tokens, so measure first."),
            Goal(
                "retraction", "a model that takes back wrong steps", page: "guides/answering", recommended: ["sft"],
                others: ["spoc", "four-habits", "lemma", "isc", "s3c-math", "supercorrect"]),
            Goal(
                "judge", "a trained judge", page: "guides/checking", recommended: ["judge"],
                others: [
                    "editscore", "self-rationalization", "spct", "evopresent", "spc", "math-critique", "surgical-feedback", "reward-ranker",
                ],
                note: "On SQL, a small trained judge was not shown to beat a majority vote."),
        ])

    private static let verifier = Situation(
        "verifier", "a program that checks responses",
        [
            Goal(
                "accuracy", "a model that learns by practice", page: "guides/methods", start: improve,
                recommended: ["expert-iteration", "grpo"],
                others: ["practice", "dpo", "kto", "sppo", "reward-ranker", "nft", "b-star"],
                note: "The model must solve some problems already. Name your program or reward function with --verifier."),
            Goal("score", "higher partial credit", page: "guides/checking", recommended: ["raft"], others: ["copg"]),
            Goal(
                "balance", "several rewards at once", page: "guides/checking", recommended: ["grpo", "slim"],
                others: ["directional-preference", "onereward"], arguments: ["grpo": "run grpo \(rows) --reward short:0.3=brevity:300"]),
            Goal(
                "steps", "credit for single steps", page: "guides/methods", recommended: ["expert-iteration"],
                others: ["m-star", "rest-mcts", "alphallm", "mcts-dpo", "per-step-dpo", "self-sampled-solutions", "rise-errors"]),
            Goal(
                "curriculum", "practice at the right difficulty", page: "guides/methods", recommended: ["grpo"],
                others: ["xland", "sec", "r2se", "c2-evo", "eva"]),
        ])

    private static let fewRows = Situation(
        "few-rows", "few answers, perhaps many rows without",
        [
            Goal(
                "accuracy", "a better model", page: "guides/improve", start: improve, recommended: ["sft", "pseudo-labels"],
                others: ["list", "self-reinforce", "cream"], note: "improve needs 40 rows with an answer."),
            Goal(
                "solutions", "calculations or queries for rows with only a result", page: "guides/methods", start: improve,
                recommended: ["hard-em", "online-rft"]),
            Goal(
                "texts", "texts that omit less of their prompt", page: "guides/methods", start: improve,
                recommended: ["ranked-drafts"]),
            Goal(
                "labels", "to label only the rows that matter", page: "guides/improve", start: "improve rows.csv --ask 400 --time 20m",
                recommended: ["aspl"],
                note: "aspl won with an encoder, and lost without one. --ask asks you; 'run' reads the labels from your file."),
            Goal(
                "problems", "more problems, written by the model", page: "guides/improve",
                recommended: ["self-instruct"], others: ["self-code-align", "agent0", "eva", "c2-evo"],
                note: "Written problems have helped only on SQL so far."),
        ])

    private static let prompts = Situation(
        "prompts", "prompts without answers",
        [
            Goal(
                "accuracy", "a better model", page: "guides/improve",
                start: "run grpo --task prompts.jsonl --verifier vote:number --model DIR",
                recommended: [], others: ["ssr-zero", "sharpening", "evol-rl", "tsr", "self", "internal-consistency"],
                note: "The recipes train without answers, but the gate needs some; a majority vote can supply them. On a real "
                    + "model, their rivals had answers."),
            Goal(
                "peers", "models that teach each other", page: "guides/methods", recommended: [], others: ["comas", "rlccf"],
                note: "On real rows, neither comas nor rlccf has beaten the plain training of one model."),
        ])

    private static let preferences = Situation(
        "preferences", "preferred and rejected responses",
        [
            Goal(
                "alignment", "a model that follows them", page: "guides/improve", start: "improve pairs.jsonl --time 20m",
                recommended: [], others: ["dpo", "kto", "online-rlhf", "upo", "srpo", "pit", "onereward", "anyprefer", "rlhs"],
                arguments: ["dpo": "run dpo \(rows) --preferences pairs.jsonl", "kto": "run kto \(rows) --preferences marked.jsonl"],
                note: "dpo reads pairs, and kto responses that are marked good or bad. With a verifier, online-rft beat both.")
        ])

    private static let agent = Situation(
        "agent", "an agent, an environment or tools",
        [
            Goal(
                "success", "more successful episodes", page: "guides/agents", start: "improve goals.jsonl --agent ./agent.py --time 20m",
                recommended: ["online-rft", "grpo"],
                others: [
                    "agentgym", "agentevolver", "webevolver", "relic", "rlhs", "cradle", "reward-design", "remix", "spear", "next-search",
                ],
                arguments: Dictionary(
                    uniqueKeysWithValues: ["online-rft", "grpo"].map {
                        ($0, "run \($0) --task goals.jsonl --agent ./agent.py --model DIR")
                    }), note: "For an environment, give --env in place of --agent; next-search needs an agent."),
            Goal(
                "tools", "better use of tools", page: "guides/agents", start: "improve rows.csv --tools python --time 20m",
                recommended: ["cosc"], others: ["reseek", "smart", "agent0-vl", "anyprefer", "symagent"]),
            Goal(
                "recovery", "wrong steps found or undone", page: "guides/agents", recommended: ["online-rft"],
                others: ["gui-reflection", "ui-genie", "agent-r", "swe-search", "ti-prego"],
                arguments: ["online-rft": "run online-rft --task goals.jsonl --env ./env.py --model DIR"]),
        ])

    private static let apiModel = Situation(
        "api-model", "a model behind an API",
        [
            Goal(
                "accuracy", "a better prompt", page: "guides/prompts", start: "improve rows.csv --model openai+URL#MODEL --calls 1000",
                recommended: ["notes"], others: ["auto-evolve", "droc", "cradle", "behavioural-science"],
                arguments: Dictionary(
                    uniqueKeysWithValues: ["notes", "auto-evolve", "droc"].map {
                        ($0, "run \($0) --task my.jsonl --verifier number --model openai+URL#MODEL")
                    }))
        ])

    private static let users = Situation(
        "users", "users who correct or rate answers",
        [
            Goal(
                "learning", "a model that learns in use", page: "guides/learning", recommended: ["from-use"],
                others: ["imbue", "ltm-omne"],
                arguments: ["from-use": "serve --model DIR --learn"],
                note: "On a real model, imbue beat the greedy response: +16.0 points [7.0, 25.0]. It was not compared with training."),
            Goal(
                "rules", "the same without training", page: "guides/learning", recommended: ["feedback-markov"], others: ["droc"],
                arguments: ["droc": "serve --model DIR --learn --learn-by rules"],
                note: "On a real model with simulated users, feedback-markov beat the model without it: +63.3 points [46.7, 80.0]."),
        ])

    private static let model = Situation(
        "model", "a trained model, or adapters",
        [
            Goal(
                "accuracy", "better answers for more tokens", page: "guides/answering", start: "eval \(rows) --solver vote",
                recommended: ["tt-si"],
                others: ["lyra", "self-debug", "se-agent", "iterative-deepening", "rain", "cyberv", "srgen", "chemagent", "ltm-omne"],
                note: "On real rows, small models did not beat a vote by checking or correcting themselves."),
            Goal(
                "insight", "to know its strengths and faults", page: "guides/measuring", start: "eval \(rows)",
                recommended: ["p-true", "behavioural-science", "criticbench", "realcritic"],
                others: ["correctbench", "generation-vs-choice", "instruction-tuning-shift"]),
            Goal("skills", "adapters mixed or weighted", page: "guides/serving", recommended: ["rlg"], others: ["psec", "r2se"]),
            Goal(
                "safety", "refusals that last", page: "background/guarantees", recommended: ["self-redteam"], others: ["misevolution"],
                note: "Every gated run protects the refusals that a model has. SmolLM2-135M is too small to write attacks."),
        ])

    private static let table = Situation(
        "table", "a table of numbers",
        [
            Goal(
                "generator", "new rows that score well", page: "guides/numbers", start: "pretrain denoiser --rows points.csv --output DIR",
                recommended: ["alignprop"], others: ["prdp"],
                note: "alignprop learns from rows with scores. With a scoring program, grpo has beaten prdp."),
            Goal(
                "formula", "a formula for one column", page: "guides/numbers", recommended: [], others: ["mate-choice-gp"],
                note: "mate-choice-gp tied with linear regression on real rows, and solved less than small tournaments in its study."),
        ])

    private static let stream = Situation(
        "stream", "rows of numbers in the order of time",
        [
            Goal(
                "classifier", "a classifier that keeps up", page: "guides/numbers", recommended: ["uer"],
                others: ["reloop2", "homeostatic"],
                note: "Take uer if new classes arrive; on real digits it beat replay: +4.2 points [1.8, 6.5]. "
                    + "On drifting labels a constant rate has beaten homeostatic."),
            Goal(
                "forecast", "long forecasts of a series", page: "guides/numbers",
                start: "fit svi --rows series.csv --output DIR --set cleanShare=1", recommended: [], others: ["svi"],
                note: "Plain training (--set cleanShare=1) tied with svi on real rows, and began its forecasts far better in the study."),
            Goal(
                "fairness", "predictions that serve every group", page: "guides/numbers",
                recommended: [], others: ["fair-one-sided", "groupwise-regret"],
                note: "fair-one-sided gives up accuracy on purpose. One regression with group indicators has beaten groupwise-regret."),
            Goal(
                "matching", "items recommended to users", page: "guides/numbers", recommended: [], others: ["online-matching"],
                note: "online-matching has beaten the most-clicked item, but lost to a click model that was fitted offline."),
        ])

    private static let simulator = Situation(
        "simulator", "a simulator, or its logs",
        [
            Goal(
                "control", "a controller that learns by trying", page: "guides/numbers", recommended: ["spr"],
                others: ["reward-design", "sail"],
                note: "spr starts from nothing; in its study it tied with Q-learning. After 'pretrain controller' on your logs, try grpo "
                    + "first; sail needs a denoiser."),
            Goal(
                "offline", "a controller from logs alone", page: "guides/numbers", recommended: ["a2pr", "hilp"],
                note: "a2pr needs rewards in the logs; hilp needs none, and takes its goals later. On a pendulum's log, its distances "
                    + "beat Euclidean ones: +0.1048 [0.05684, 0.1528] in rank correlation."),
        ])

    private static let papers = Situation(
        "papers", "no data, and an interest in the field",
        [
            Goal(
                "overview", "a map of the field", page: "guides/methods",
                recommended: ["survey-self-evolving-agents", "survey-agent-evolution"]),
            Goal(
                "studies", "experiments that take no data of yours", page: "reference/atlas", recommended: ["srum", "rediff"],
                others: ["ta-lpg", "viper", "mcl", "systematic-neural-search"]),
        ])
}
