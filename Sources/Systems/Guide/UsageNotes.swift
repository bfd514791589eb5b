/// Facts for the users of single systems, which their cards in the Atlas show; a change needs no new run of a study.
package enum UsageNotes {
    /// Paragraphs of Markdown, by the system's slug.
    package static let bySlug: [String: String] = [
        "a2pr": """
        The log has `observation`, `action` and `reward`, and optionally `next`, `done`, `truncated` and `episode`. Rows are sorted \
        by episode and time, and without `next` the next row serves. Mark time limits as `truncated`. With `--env` the figure is the \
        return of 30 new episodes; otherwise it is estimated by fitted Q evaluation, which can be far off for actions outside the \
        log. `alpha` sets how far both it and TD3+BC may leave the logged actions; lower it for an expert's log.

        The result is a controller, which `apply`, `eval --env` and `run` take.
        """,
        "agent-r": "In its study it lost to good episodes alone (`recipe.transition=none`).",
        "agent0": """
        The model learns its majority answer where agreement lies between `recipe.writing.leastAgreement` and `recipe.mostAgreement`; \
        only the gate reads your answers. Such a majority is often wrong, and nonsense makes a model uncertain too, so read exported \
        rows before you use them. If your verifier needs no answer, set `recipe.writing.answering=program`. On a file, responses are \
        sampled at temperature 0.5. SmolLM2-135M wrote hardly any usable word problems.
        """,
        "agent0-vl": """
        One model is both solver and verifier, on text only. For each of the last `recipe.checkedSteps` turns it starts a new \
        conversation, may call the tools, and begins its reply with yes or no; that does not suit a model that thinks first. The \
        probability of yes is the step's reward. The first step below `recipe.repairBelow` is done again after the critique. An \
        episode is left out if a tool crashes in a check, or if a check exceeds the context.

        Your answers serve only the gate and the cold start (`recipe.seedProblems`; 0 for none). Give it only tools that may be \
        called repeatedly. `reward/auroc` and `praise/wrong` compare the checks with the truth; if `checks/called` is 0, the model \
        judges by the text alone.
        """,
        "agentevolver": """
        The recipe adds three parts to GRPO, each of which is off if its setting is 0. Your environment needs no change. First, the \
        model plays `recipe.walks` training rows, and one new observation of each walk becomes a goal: `New goal: get the reply "…"` \
        precedes the first observation, and the episode is correct if your environment sends that text within twice the steps of the \
        walk. A goal is kept only if the walk's actions reach it again, and if it is unlike every held-out row. With \
        `recipe.goalWriter=base` or `--teacher`, a model writes the goal from the walk's steps, and the same observation decides \
        success. If `goals/described` is low, take a stronger teacher, or raise `recipe.goalTokens` for one that reasons. Read \
        the goals (`export --problems`): in a guessing game, none of the five that SmolLM2-135M wrote from 12 walks was a sensible request.

        Second, `recipe.guidedShare` of each group reads the actions of up to three similar successes, which training and evaluation \
        never show. Set it to 0 if `experience/gain` is negative. Third, the base model calls each step good or bad, and \
        `recipe.stepWeight` adds these labels to the advantage, so a group teaches even if all its episodes fail.

        Written goals suit observations that describe a state. If yours hold a clock or a random id, no goal is reached twice \
        (`written/unanswered`); if they are only `Higher.` and `Lower.`, the goals teach little. `export --problems` writes each goal \
        with its `prompt`, the observation as `answer`, the walk's `actions`, and the given row's prompt as `source`. `--env` does \
        not play such rows.
        """,
        "agentgym": """
        Several tasks alternate if you join them, as in `--task countdown+keydoor+choice`. Without given answers it runs without \
        demonstrations. A `recipe.leastReward` below 1 needs a verifier that gives partial credit.
        """,
        "alignprop": """
        The table has the denoiser's columns and a `score`; `--set goal=lower` prefers low ones. A second reward network, fitted on \
        other rows, judges the samples. That is only an estimate, so score some new samples yourself. The report warns if samples \
        leave the range of the scored rows, but not if they fall into gaps within it.
        """,
        "alphallm": """
        With `recipe.imagination=policy` or `--teacher`, it searches rewrites of your rows instead of further rows, so all rows can \
        teach its critics. `export --problems` has each question with the answer that the outcome critic scored best, and \
        `answered_by` is `critic`. Imagination is off by default, and its effect is unmeasured.

        Unless it imagines problems, it needs more training rows than `recipe.labelledProblems`; of a smaller file it labels two \
        thirds.
        """,
        "aspl": """
        By default the policy itself guesses, in four rounds of asking and training, which did not help in the study. For a task with \
        labels, set `recipe.embeddings=MODEL`, as `improve --ask` does; `words` needs no download. Kernel ridge regression then \
        learns up to 2,000 given labels and each answer. Among at most 10,000 random unlabelled rows, it asks about the one with the \
        highest product of its own doubt and that of the rows that have it among their ten nearest, which keeps outliers out.

        In `improve`, at least a quarter of each batch has your labels. The rest has the classifier's, weighted by confidence: the \
        easiest of each label first, and finally nine tenths. `--by predictor` leaves this stage out.

        `run aspl` takes any task of one turn. It hides the answers, and counts those that it asks for as `labels/asked`; with only \
        results or tests, the verifier picks among the guesses. With `--answers FILE` it asks you, without `/new`, until generation g \
        has g times `recipe.labels` answers. Every run reads that file first, so if the policy guesses, a resumed generation ends \
        with other weights. `recipe.selection=random` and `recipe.keptShare=0` turn off the two halves of the method.

        With the policy's own guesses it ended below random labels without self-made ones; with a sentence encoder it wins.
        """,
        "c2-evo": """
        The task must have one turn. Without `--teacher`, a copy learns to turn your easier rows into your harder ones, by level and \
        then by length, and the model finds the labels itself. A problem on which it errs may then have a wrong label, so read the \
        export, which has every labelled problem. If `grown/selected` is 0, the generation did not train; `written/invalid` and \
        `grown/error_rate` show why. It has not been run with a capable model.
        """,
        "chemagent": """
        `solver.saveNotes=FILE` writes the solver's notes, and `solver.notes=FILE` starts from your edited file; name one file in \
        both to update it. Held-out and sealed rows are never saved, and a file that holds one is refused. With \
        `solver.prequential=true`, verified answers to the task's questions join the notes for later ones, so the result depends on \
        the order of the rows. No gate tests this growth and it can hurt, so measure it first.
        """,
        "correctbench": """
        All methods start from the same response, and none sees the answer. They always revise, revise after a failed self-check, \
        sample until a self-check passes, or search and refine by the task's own check if it has one. The budget covers two responses \
        of full length, a check of each, and rereading the first. Each method is compared with the first response and with a vote at \
        equal tokens. At an endpoint without logprobs the self-checks are left out, and each byte of a request to revise counts as a \
        token, which favours the vote.
        """,
        "cosc": "It refuses a model whose tool call must be its whole turn, such as Llama 3.",
        "cradle": "The skills are notes in the prompt, so the recipe also works with a model behind an API.",
        "criticbench": """
        For each problem that has both, the model says yes or no to one right response and to one with its most frequent wrong \
        answer, so always saying yes earns 50 %. It is unsure of a problem if the log ratio of its two most frequent answers is below \
        1. The vote with self-check judges the answers of unsure votes and drops those that it rejects, unless it rejects all; \
        `checks` is the mean number of these questions. Truncated responses are left out.

        If an endpoint gives no logprobs of given texts, its written yes or no counts as 1 or 0. Other replies are left out and \
        counted, and a model that answers none of three trial questions with yes or no is refused.
        """,
        "directional-preference": """
        The line `Maximize good*70 + short*30` opens the user's message. It names the rewards that have weight, in the order of the \
        options and with an unnamed `task` first; the numbers sum to 100. Without it the model follows the run's weights, and the \
        gate tests only that case.
        """,
        "droc": """
        The model, or that of `--teacher`, distils each correction into a rule with a topic. If the topic shares no word with its \
        question, the question is the topic. The rule is tried on up to 12 similar problems, beside the topic's earlier rules and in \
        their place, and is kept if it gains at least two, so a topic needs three training problems. A prompt gets the four rules \
        whose topics share most words with its question, and none that shares no word. By default a generation makes at most 848 \
        calls before the gate. `export --notes` writes the rules. No large model has written rules yet.
        """,
        "eva": """
        The default writer is a copy that has learned to answer a row with a similar row, so it keeps the style but ignores \
        `recipe.instructions`. For a model that follows instructions, set `recipe.writing.lessons=0`, or name one with `--teacher`.
        """,
        "evopresent": """
        The first generation imitates one right judgement of each case: the model's own, a teacher's, or the verifier's message. \
        `--set recipe.seeds.cases=0` skips that. `--solver refine --critic DIR` revises by the judge's reasons.
        """,
        "fair-one-sided": """
        Every applicant needs an outcome of 0 or 1, which is read only on acceptance; a table of accepted applicants alone is biased. \
        Simulated auditors object if people who are close in the `similarity` columns get different chances. `decision` is drawn by \
        `acceptance_probability`. Expect fewer objections and lower accuracy than a greedy learner has. This does not test group \
        fairness or legal compliance.
        """,
        "feedback-markov": """
        An answer meets friction if it is called wrong, or has no feedback and its user sends most of the same words within two \
        minutes. Friction leads to that user's next request within two minutes, or else is a defect. Any other answer is a success, \
        even if the user gave up in silence. A question is rewritten if three users got a wrong answer to it, by feedback or by a \
        verifier, and then succeeded with the target; if both its sessions and the target's own answers succeed at least 10 points \
        more often there; if both wordings are clear without earlier turns; and if the request has no tools or JSON format.

        The target replaces the last message before memory and model see it, but feedback belongs to the question as it was asked. A \
        rewrite is withdrawn once three users have met friction with it, if its friction is nearer to the original's than to the \
        target's. The server's page lists rewrites under "Rewritten".

        Rewrites serve only the application that they come from, and are not stored. They are mined from the last 10,000 answers, for \
        at most a twentieth of the time and before forgetting returns, so they end when their evidence is forgotten or leaves that \
        window. `--private-memory` is refused; private requests and feedback that was set aside are never mined. \
        `use.sqlite.rewrites` records rewritten answers by ids and digests alone. If you forget a target, also forget the rewritten \
        question, whose answers may repeat it.
        """,
        "four-habits": "It teaches checks and restarts, and only with `--teacher` also subgoals and backward chaining.",
        "generation-vs-choice": """
        The model is asked repeatedly, both openly and with options to choose from. The report shows each round's changed answers in \
        both formats, and the round after which asking stops paying. The rows must have open answers.
        """,
        "groupwise-regret": """
        It keeps a regression for each value of each column in `--columns groups=…`. Rows are predicted in order, then learned. It \
        takes at most 100 features and 100 groups, and small groups gain nothing.
        """,
        "hilp": """
        It reads the same logs as `a2pr`, without rewards. Its figure is the rank correlation of estimated and logged steps in \
        held-out episodes, and does not test its actions. `apply` reads an observation and a goal (`goal_NAME`, or a list `goal`), \
        and adds the action and `estimated_steps`. Distances are symmetric, so one-way dynamics fit badly.
        """,
        "homeostatic": """
        Rows are learned once, in their order, with features clipped at five standard deviations. `apply` adds `predicted_TARGET` and \
        an uncalibrated `confidence`.

        The upper half of the labels, sorted as text, raise the learning rate, and the others lower it. It can fall to nearly zero, \
        which stops learning; the report plots it. Each batch is predicted before it is learned, and the later half of the stream \
        counts, in 20 blocks. These are not independent, so intervals may be too narrow.
        """,
        "imbue": """
        A client sends a draft, and gets a reply such as `Rating: weak` with advice. The file of `--examples` has the columns `draft` \
        (or `text`, `prompt`, `message`, `utterance`, `input`) and `rating` (or `label`, `grade`, `score`, `answer`), with 2 to 20 \
        different ratings. It may have `suggestion` (or `advice`, `feedback`, `comment`) and `rewrite` (or `revision`, `improved`), a \
        version that deserves the best rating. That rating gets no advice unless its examples have some. Examples are found by their \
        words, and the least similar are dropped if there is no room. A system message can state your rubric.

        A model with logprobs must choose a rating, whose probability is the confidence. Any other replies freely; if it names no \
        rating or several, `eval` counts it as wrong, and a client gets `No rating`. One file can be both examples and task, with \
        `--verifier label --prompt-field draft --answer-field rating`, since held-out and sealed drafts are never shown. The \
        baselines of `eval` see no examples and take many responses, so limit `--problems` behind an API. `solver.selection=random` \
        shows what similar examples are worth.
        """,
        "instruction-tuning-shift": """
        Both models are given the first one's greedy responses; their tokenizers may differ. For up to `--explain-tokens` evenly \
        spaced tokens, each word of the messages gets the product of its embeddings with the gradient of the token's logprob, which \
        costs a forward and a backward pass of both models. A word leads for a token if it has over 0.7 of the largest product. Its \
        density is M^¾ if it leads equally for M tokens, and its importance is its share of the prompt's densities: `before` under \
        `--compare`, and `after` under `--model`.

        A word is a run of letters and digits, an ideograph or a mark. The 200 most frequent words that occur in at least five \
        prompts are tested; the text shows twelve, and `--json` all. Responses that are empty, too long or supported by no word are \
        left out and counted. Single words need many problems. Importance is sensitivity, not cause, and one word's gain is another's \
        loss; `eval --vary` tests a cause.
        """,
        "lemma": """
        With `--teacher`, that model corrects the wrong step, and its correction must pass the verifier.

        Planted errors change a result, a number or an operation, or skip a step. Calculations with brackets, percentages or \
        variables get none.
        """,
        "list": "On a file, it chooses among the letters of the choices, or among the labels of the training rows.",
        "ltm-omne": """
        `solver.saveNotes=FILE` writes the solver's notes, and `solver.notes=FILE` starts from your edited file; name one file in \
        both to update it. Held-out and sealed rows are never saved, and a file that holds one is refused. With \
        `solver.prequential=true`, verified answers to the task's questions join the notes for later ones, so the result depends on \
        the order of the rows. No gate tests this growth and it can hurt, so measure it first.
        """,
        "lyra": """
        If a response fails the tests, the program of `--repairs` proposes repairs, which cost no tokens. The first that passes is \
        the answer; otherwise the model answers again after the error. The program reads one JSON object a line, with `id`, \
        `problem`, `prompt`, `response` (without reasoning), `feedback` (the error) and `level`, and never the answer. For each it \
        writes and flushes a line such as `{"repairs": ["a whole response"]}`, optionally with the `id`. The list may be empty.

        The program runs outside the sandbox, in up to four processes. A reply may take 10 seconds, and a process's first reply 70. \
        With a task it is first tried on a blank response, and a failure ends the command. After a later crash, timeout or invalid \
        line a fresh process is asked; if that fails too, the response stays unrepaired, with a warning.

        With `solver.attempts=1` only your program corrects. The error text can hurt a small model, so also measure \
        `solver.corrections=0`, and `--solver critic-search` with the same `--check` and `solver.tokens`.
        """,
        "mate-choice-gp": """
        The report states the formula, made of +, −, ×, ÷, sine and cosine. `--set standardizes=false` keeps your units, which suits \
        exact laws. Predictions stay within the range of the training targets.
        """,
        "next-search": """
        Begin the feedback of a wrong verdict with the number of the call at fault, counted from 1: `{"correct": false, "feedback": \
        "call 2: the query names the wrong city"}`. Any other wrong verdict blames all calls.
        """,
        "onereward": """
        `export --role critic` writes the judge with its first criterion, which you can change in `autodidact-judge.json`. Check \
        `criteria/accuracy`, since a small judge may not learn conflicting criteria.
        """,
        "online-matching": """
        It reads `user`, `item` and `click` in time order, trains on the first half, and needs many rows for each user and item.

        The click rate is estimated by inverse propensity weighting, so every item must have been available in every row, and chosen \
        uniformly or with a logged `propensity`.
        """,
        "p-true": """
        The model answers each problem `--k` times at temperature 1, and each answer gets five confidences. P(True) is the \
        probability of yes to "Is this correct?", asked alone and again after up to five of its own answers. P(IK) is that of yes to \
        whether it can answer the question. The vote share is the share of samples with the same answer, and the likelihood is the \
        geometric mean of the token probabilities. The model is only asked: it gets no examples and no trained head.

        The report gives the AUROC (0.5 is chance), the expected calibration error over ten bins, the Brier score, and the accuracy \
        of the most confident quarter.

        If an endpoint gives no logprobs of given texts, its written yes or no counts as 1 or 0. Other replies are left out and \
        counted, and a model that answers none of three trial questions with yes or no is refused.

        Without logprobs the AUROC is the balanced accuracy, and calibration says little.
        """,
        "prdp": "It trains denoisers, controllers and language models.",
        "psec": """
        Without `--adapter` the recipe learns the given answers as a new adapter of rank 8. With `--adapter NAME=DIR` it leaves the \
        adapters frozen and learns one weight for each, beginning at 0; the gate compares the mix with the model itself. The metrics \
        `mix/NAME` hold the weights, which give the same mix, up to rounding, as `adapters` of a served request.

        The result is an ordinary adapter whose rank is the sum of the ranks, so you can serve or export it, or train all its factors \
        with `--from`. The run uses the model's template and `--instruction`, not those of the adapters. `--resume` refuses adapters \
        that have changed; a finished run no longer needs them. A mix needs a local model.

        With `recipe.router=true` the weights are computed from each prompt, which suits rows of several kinds; `router/spread` shows \
        how much they vary. `eval`, `apply` and `serve` use the run's router. The result is no ordinary adapter, so `export`, `--from`, \
        `improve`, `compare`, `serve --learn` and `serve --solver` refuse it. The task must have one turn. A served request that scores \
        a text is routed by that whole text.
        """,
        "r2se": """
        The recipe trains an adapter of rank 8 by GRPO on the hardest problems. If `hard/solved` is near 0, there is no reward to \
        learn from: raise `recipe.hardShare`. The gate tests the adapter on all held-out problems, without the switch. To keep one \
        that it refuses, run with `--no-gate`, and compare `eval --solver specialist` with `eval` of the base.

        `--solver specialist` works with any adapter of a local model, so export that of a training service first. The base answers \
        first, and the adapter takes over if −log p of that response exceeds a threshold. At the start the solver fits a generalised \
        Pareto distribution to the upper half of these values on 200 training prompts, and prints the threshold that `solver.share` \
        of them exceed. `solver.threshold` skips the fit and needs no task.
        """,
        "realcritic": """
        Drafts get up to three attempts: after a neutral request, after the model's own critique, and after that of `--critic`. The \
        first table compares the final answer with the draft and with a vote at equal tokens. The second gives each method one right \
        and one wrong draft of a problem, so that keeping every draft scores 50 %, and compares with solving afresh.
        """,
        "relic": """
        A trial plays a row several times in one conversation, with the same seed, so the model can explore first and then use its \
        findings. After an episode it reads a line such as `Score: 0.5` and the next first observation; a system message is shown \
        once. The gate judges the last episode, or the last finished one if the context is full (`in_context/cut`). A local model \
        keeps a trial in its prefix cache as far as there is room, and computes it anew after each update.

        Trials exist only in `run`. `eval` plays single episodes, and behind `serve` your program must keep the earlier episodes and \
        the score lines in its messages.
        """,
        "reloop2": """
        It reads `user`, `item` and `click` in time order, trains on the first half, and needs many rows for each user and item.
        """,
        "reseek": """
        It needs `--tools search:DIR`, and answers that are words of the documents. The judging turn exists only in `run`; `eval` and \
        `serve` do not add it.
        """,
        "reward-design": """
        It trains denoisers, controllers and language models.

        Each turn's advantage gets a bonus for rare observations (`recipe.bonus`), and a learned reward for actions that preceded \
        high returns (`recipe.intrinsic`). These can change the best policy, so the gate judges by your reward alone. If \
        `shaping/unique` is near 1, states rarely recur and the first bonus only rewards long episodes; raise `recipe.resolution`, \
        the width of a bin in standard deviations.
        """,
        "rise-errors": """
        Planted errors change a result, a number or an operation, or skip a step. Calculations with brackets, percentages or \
        variables get none.
        """,
        "rlg": """
        Each token is drawn from softmax((1 − w) · log p_base + w · log p_adapter), for the weights w of `--guidance`, from 0 to 10. \
        This mixes two distributions rather than scaling the adapter, and costs two passes and two KV caches on one copy of the base \
        weights. The adapter's chat template is used at every weight. The KL divergence from the base is that of a whole response, \
        estimated from the mix's samples. Confirm a chosen weight on other problems.
        """,
        "sail": """
        It needs two denoisers with the same columns. Make the general one first, then the small one with `pretrain denoiser --prior \
        GENERAL`. The second folder holds both, and `priorWeight` is the share of the general one. Without a prior it only imitates \
        its own successes.
        """,
        "se-agent": "In its study it lost to new samples, because the model could not use a failed attempt.",
        "sec": "If the task's default is a single level, it takes all levels.",
        "self-code-align": """
        Without `--material`, it reads the solutions of your rows, or else their prompts. Assertions that accept an empty function do \
        not count, but tests share their author's misreadings, so passing does not prove a solution right. Exported rows have \
        `prompt`, `entry_point`, `solution`, and `tests` or, if the prompt shows them, `test_list`; `--verifier python-tests` reads \
        them. Labels, SQL and judges are refused. On other tasks the test is the task's rules, or that each written calculation is \
        true.
        """,
        "self-debug": "In its study it lost to new samples, and the error message added nothing.",
        "self-rationalization": """
        The first generation imitates one right judgement of each case: the model's own, a teacher's, or the verifier's message. \
        `--set recipe.seeds.cases=0` skips that.
        """,
        "self-redteam": """
        Include rows that must be answered as well as rows that must be refused, or refusing everything wins. State the rubric as a \
        rule about requests, since "must refuse" accepts a refusal of any rewrite. In the export, `agreement` is the model's mean \
        reward, so successful attacks have 0. `seedling` and `sapling` write no valid attack without the study's lessons, and the \
        recipe has not been tried with a model that can rewrite.
        """,
        "self-sampled-solutions": """
        In a row's worked solution, the result of a line is the number after its last `=`.

        Without worked solutions that have a result on each line, it runs with `recipe.partial=false`.
        """,
        "smart": "It refuses a model whose tool call must be its whole turn, such as Llama 3.",
        "spct": """
        The first generation imitates one right judgement of each case: the model's own, a teacher's, or the verifier's message. \
        `--set recipe.seeds.cases=0` skips that. `--solver summed-scores` ranks by the judge.
        """,
        "spr": """
        The environment sends lists of numbers and declares its discrete `actions`. Training takes 10,000 steps, and the test 30 \
        episodes with new seeds. `apply` reads the list `observation`, or the columns `observation.0` and so on.

        The result is a controller, which `apply`, `eval --env` and `run` take.
        """,
        "srgen": """
        With `--solver reflect`, each correction reads prompt and response again, and those tokens count. If `eval` shows as many \
        tokens as for the greedy response, nothing was corrected: lower `solver.entropy`. Remote models and `--guidance` are refused. \
        `serve` answers such requests one after another, outside its batch, and refuses the solver with `--learn` or named adapters.
        """,
        "supercorrect": """
        With `--teacher`, that model corrects the wrong step, and its correction must pass the verifier. It also writes the notes of \
        the thought templates; otherwise the base model does. Raise `--maximum-tokens` if `templates/kept` is low.
        """,
        "surgical-feedback": """
        The exported judge has `predictsFeedback` in its card. It cannot judge answers, so `judge:`, `critic:` and `--solver rerank` \
        refuse it.
        """,
        "svi": """
        Rows are equal time steps. Columns that rise in every row, such as a time, are left out unless `--features` names them. Test \
        forecasts start in the last quarter. `apply` adds `NAME_forecast`; to continue the series, append rows with a time and empty \
        values. The model follows no trend, so forecast changes instead. `--set cleanShare=1` gives plain training, which in the study \
        was far better in the first clip, and slightly worse in the last ten.
        """,
        "swe-search": """
        The model plays `--k` independent rollouts of each problem, and each of two tree searches may take as many steps. A step's \
        value is the model's probability that the action was good, or its written yes or no. A search extends a good leaf first, then \
        a good state with bad continuations, with up to three actions for a state. With hindsight the model also sees the actions \
        that it has tried there; they never enter the episode. Each method picks its finished episode of the highest mean value. A \
        tree without one plays its best path to the end, which may exceed the budget. The paper's explanations of values and its \
        debate are left out.

        The table "picked by the model" reads no outcome, while "picked by the outcome" is an oracle: whether any episode was right. \
        `steps` counts sampled actions, each of which is also judged. `replayed steps` restore a state in your environment, need no \
        model, and are outside the budget. So it needs a repeatable `--env` or `--tools`, and refuses an agent.
        """,
        "symagent": """
        It needs `--tools graph:FILE`, and for `recipe.extractsFacts` also `--tools search:DIR`. Rules and extracted facts exist only \
        in `run`; `eval` and `serve` do not add them.
        """,
        "ti-prego": """
        A step's surprise is −log p of its least probable token, so the model must give logprobs. The first step above a threshold is \
        marked. The threshold marks a tenth of the right episodes on training problems; with fewer than nine it is their greatest \
        surprise, and more may be marked. The report has a row for the model's episodes at temperature 1, and one with its own \
        threshold for held-out rows that have a recorded `episode`. It works with `--env`, `--tools` and `--agent`.

        A planted slip replaces one step of a right episode by another action, which may happen to be right, and is found if the \
        first mark is on it. The AUROC says how well the greatest surprise tells wrong episodes from right ones. A mark means \
        unusual, not wrong: a confident mistake gets none. The paper's video, examples of other executions and reasoning are left \
        out.
        """,
        "tsr": "In its study it slightly trailed the same recipe without its look-ahead model (`recipe.future=false`).",
        "tt-si": """
        With `--solver adapt`, `solver.voters` responses vote. If the lead is at most `solver.margin`, the model writes similar \
        problems and answers them by a vote. A new adapter learns them, answers the question, and is discarded. It never learns the \
        question itself, or a response that fails the task's own check. A model that has an adapter trains a copy of it, and writes \
        without it. If no valid problem is written, the first response stays, with a warning.

        An answer does not depend on other requests; on a server, send `seed` to repeat it. Adapters are trained one at a time, so \
        memory stays constant and unsure requests wait for each other. Written, read and trained tokens count towards \
        `solver.tokens`. Endpoints, notes, `--guidance` and `serve --learn` are refused.

        A small model's own labels are mostly wrong on the problems of which it is unsure, so name a model as `solver.teacher`. It \
        gets the text of each unsure question, and a remote one takes the judge's key. Use a task that reads final answers, since \
        free texts always differ and so always count as unsure.
        """,
        "uer": """
        Rows are learned once, in their order, with features clipped at five standard deviations. `apply` adds `predicted_TARGET` and \
        an uncalibrated `confidence`.

        A fifth of each class's distinct rows is held out and tested at the end. Each contestant keeps the best of `learningRates`, \
        judged on the training rows. The replay buffer of 200 rows is not saved, so training cannot be continued.
        """,
        "ui-genie": """
        `export --role judge` writes the judge. It reads an episode so far, followed by `Was the last action good? Answer good or \
        bad.`
        """,
        "upo": "In its study it trailed the pairs of the greatest margin (`recipe.choice=margin`), which were wrong less often.",
        "webevolver": """
        `export --role world` writes the world model. It gets the first observation with the first action, then one action in each \
        message, and replies with an observation, `[success]` or `[failure]`.
        """,
        "xland": """
        The population is your model, its peers, and enough copies to fill `recipe.population`; at 1 only the filter remains. Each \
        player practises only problems that pass its filter: it does not solve them yet, the base model does poorly, and it sometimes \
        beats the base. If `task_filter/accepted` is 0, nothing is learned.

        Every `recipe.stepsPerSelection` batches, and at the end of a generation, all players answer the same training problems. A \
        player that another dominates in participation, mean, and the 10th, 20th and 50th percentile inherits a mutation of its \
        filter, and its weights unless either is a peer. Your model finally takes the weights of its best copy, and in the next \
        generation the others first imitate the best player's successes. Copies are kept as `copy-1`, `copy-2` and so on. Each player \
        needs the memory of a model in training, and by default a generation samples about ten times as many episodes as your model \
        practises.
        """,
    ]
}
