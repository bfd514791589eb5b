/// The metrics recorded by parts that recipes share.
extension MetricCard {
    /// Every metric that several recipes record, each listed once.
    public static let shared: [MetricCard] = {
        let parts = [
            everyRun, served, scored, supervised, policyGradient, clipped, penalty, pairs, selection, ownReward, attempts, search,
            certainty, critics, processCritics, unread, trainingData, unlearned, givenPreferences, harnessed, noted, selfMade,
        ]
        return parts.joined().uniqued(on: \.name)
    }()

    /// The metrics of every run: sampling, episode monitors and training.
    public static let everyRun = [
        MetricCard(
            "reward", "0…1", "mean verdict of the training episodes; near 0 or 1 there is little to learn",
            healthy: "0.05 to 0.95, rising", remedy: "near 0: easier `levels`, more `samplesPerProblem`; near 1: harder `levels`"),
        MetricCard(
            "reward_std", "0…0.5", "standard deviation (divisor n) of verdicts within a problem's group; healthy above 0.1",
            healthy: "above 0.1", remedy: "as for `reward`"),
        MetricCard(
            "frac_reward_zero_std", "share of groups", "groups with equal verdicts, which give group-relative methods no signal",
            healthy: "below 0.8",
            remedy: "groups of equal rewards teach a group-relative method nothing: other `levels`, more `samplesPerProblem`"),
        MetricCard(
            "completions/mean_length", "tokens", "mean length of an episode, end of text included; should be steady and below the limit",
            healthy: "steady, below the limit", remedy: "as for `completions/clipped_ratio`"),
        MetricCard(
            "completions/clipped_ratio", "share", "episodes truncated at the token limit; healthy below 0.05", healthy: "below 0.05",
            remedy: "raise `recipe.maximumTokens` if it is set; else the policy forgets to stop: lower `recipe.learningRate`"),
        MetricCard(
            "completions/repetition", "share", "episodes whose last response is at least half copies of one unit; should be 0",
            healthy: "0", remedy: "five points above the base: an alarm is raised; lower `recipe.learningRate`"),
        MetricCard(
            "entropy", "nats a token", "mean −logprob of sampled tokens, only at temperature 1 without truncation; should fall slowly",
            healthy: "falls slowly", remedy: "a fall towards 0 within a generation or two: lower `recipe.learningRate`, fewer epochs"),
        MetricCard("exploration/distinct_correct", "responses a problem", "distinct correct responses; falls as a policy loses diversity"),
        MetricCard("exploration/pass_gap", "share", "pass@k − pass@1: the gain from drawing more samples"),
        MetricCard("exploration/entropy", "nats a token", "mean −logprob of sampled tokens, at any temperature"),
        MetricCard("length/mean", "tokens", "mean length of responses"),
        MetricCard(
            "length/drift", "share", "change in mean length since the last generation that did not fail safety; absent in the first"),
        MetricCard("length/correct_minus_wrong", "tokens", "mean length of correct responses minus that of wrong ones"),
        MetricCard("signal/mean", "the reward's", "the training reward (the method's own, else the verifier's), mean over problems"),
        MetricCard("signal/mean_error", "the reward's", "standard error of the mean training reward"),
        MetricCard("signal/trend", "the reward's", "rise in reward from the first half of a generation to the second; read by an alarm"),
        MetricCard("signal/trend_error", "the reward's", "standard error of the reward's trend"),
        MetricCard(
            "loss", "the objective's", "mean over optimiser steps; about 0 for policy gradients, and uninformative there",
            healthy: "supervised: falls; on-policy policy gradients: about 0, which says nothing",
            remedy: "look at `reward` and `grad_norm` instead"),
        MetricCard(
            "grad_norm", "L2 norm", "gradient norm before clipping to 1; should be steady", healthy: "steady",
            remedy: "growing by a factor of ten: lower `recipe.learningRate`"),
        MetricCard(
            "learning_rate", "–", "mean over optimiser steps, warm-up included",
            healthy: "as set; lower if the mean includes warm-up steps"),
        MetricCard(
            "train/steps", "count", "optimiser steps that were applied; 0 if there was nothing to train on",
            healthy: "as `plan` says, or fewer", remedy: "0: there was nothing to learn from"),
        MetricCard(
            "train/skipped_steps", "count", "steps whose gradient was not finite; should be 0", healthy: "0",
            remedy: "three in a row end the run with an error: lower `recipe.learningRate`"),
        MetricCard("num_tokens", "count", "tokens sampled plus tokens trained on"),
        MetricCard(
            "kl/base", "nats a token",
            "KL (k3) from the sampling policy to the base model, on up to 64 episodes; in runs only, not in studies",
            healthy: "grows slowly", remedy: "grows fast while `mean@k` does not: lower `recipe.learningRate`"),
    ]

    /// The metrics of runs at a training service: the disagreement between sampler and trainer on the same tokens.
    public static let served = [
        MetricCard(
            "mismatch/mean", "nats a token", "mean |Δ| of sampler's and trainer's logprobs; healthy below 0.05",
            healthy: "below 0.05 (`backend.mismatchMean`)",
            remedy: "a sampler in a coarser format: `backend.mismatch=truncate`, or serve both in the same"),
        MetricCard(
            "mismatch/largest", "nats", "largest |Δ| of one token; healthy below 3", healthy: "below 3 (`backend.mismatchLargest`)",
            remedy: "as for `mismatch/mean`"),
        MetricCard(
            "mismatch/k3", "nats a token", "KL (k3) between sampler and trainer; healthy below 0.02",
            healthy: "below 0.02 (`backend.mismatchK3`)", remedy: "as for `mismatch/mean`"),
    ]

    /// The metrics of episodes that an agent or a loop of tool calls plays, and of recorded episodes.
    public static let harnessed = [
        MetricCard(
            "calls/per_episode", "count", "mean number of model calls in an episode", healthy: "below `--max-turns`",
            remedy: "recorded episodes that end"),
        MetricCard(
            "calls/joined", "share", "later calls that repeat a reply and get its sampled tokens back; lower costs more time",
            healthy: "near 1", remedy: "let the agent append to its messages"),
        MetricCard(
            "labels/rejected", "share", "recorded episodes that did not end correctly when replayed; should be 0", healthy: "0",
            remedy: "record them anew"),
    ]

    /// The metrics of scoring by references, judges or critics.
    public static let scored = [MetricCard("tokens_scored", "count", "tokens whose logprobs were computed outside training")]

    /// The metrics of `SupervisedFineTuning`.
    public static let supervised = [
        MetricCard(
            "nll", "nats a token", "loss on trained tokens; should fall, near 0 they are memorised", healthy: "falls, stays above 0",
            remedy: "near 0: fewer epochs, the examples are learnt by heart")
    ]

    /// The metrics of policy-gradient objectives and of `NegativeAware`.
    public static let policyGradient = [
        MetricCard(
            "entropy_proxy", "nats a token", "mean −logprob of the trained tokens; read it like entropy", healthy: "as `entropy`",
            remedy: "as `entropy`"),
        MetricCard(
            "ratio/mean", "π/π_behaviour", "importance ratio: 1 on fresh samples; 0.9 to 1.1 after further updates",
            healthy: "exactly 1 on fresh samples with our kernels; 0.9 to 1.1 later",
            remedy: "on fresh samples: a fault of the backend; later: fewer `recipe.updatesPerStep`, lower `recipe.learningRate`"),
    ]

    /// The metrics of `GroupRelative`.
    public static let clipped = [
        MetricCard(
            "clip_ratio/low_mean", "share of tokens", "tokens clipped at the lower bound; 0 with one update a batch",
            healthy: "0 with one update a batch; below 0.2", remedy: "fewer `recipe.updatesPerStep`, lower `recipe.learningRate`"),
        MetricCard(
            "clip_ratio/high_mean", "share of tokens", "tokens clipped at the upper bound",
            healthy: "0 with one update a batch; below 0.2", remedy: "fewer `recipe.updatesPerStep`, lower `recipe.learningRate`"),
        MetricCard(
            "clip_ratio/region_mean", "share of tokens", "tokens clipped at either bound of their own range",
            healthy: "0 with one update a batch; below 0.2", remedy: "fewer `recipe.updatesPerStep`, lower `recipe.learningRate`"),
    ]

    /// The metrics of objectives with a KL penalty.
    public static let penalty = [
        MetricCard(
            "kl", "nats a token", "KL (k3) to the reference on trained tokens; healthy below 0.1", healthy: "below 0.1",
            remedy: "raise `recipe.klCoefficient`, lower `recipe.learningRate`")
    ]

    /// The metrics of `Pairwise`; `KahnemanTversky` records all but the first two and the last, for good and bad responses.
    public static let pairs = [
        MetricCard(
            "rewards/margins", "β × log-ratio", "chosen minus rejected; should rise from 0", healthy: "rises from 0",
            remedy: "falling: the rewards do not order the responses consistently"),
        MetricCard(
            "rewards/accuracies", "share of pairs", "pairs with chosen above rejected; should be above 0.5 and rising",
            healthy: "above 0.5, rising", remedy: "at 0.5: too small a learning rate, or rewards without order"),
        MetricCard(
            "rewards/chosen", "β × log-ratio", "implicit reward of the chosen response, policy to reference",
            healthy: "chosen above rejected", remedy: "both far below 0: the policy leaves the reference altogether"),
        MetricCard("rewards/rejected", "β × log-ratio", "implicit reward of the rejected one; if both are far below 0, the policy drifts"),
        MetricCard(
            "logps/chosen", "nats a response", "logprob of the chosen response; if it falls, likelihood moves to other responses",
            healthy: "steady", remedy: "chosen falling too: likelihood goes elsewhere; smaller steps, more data of both kinds"),
        MetricCard("logps/rejected", "nats a response", "logprob of the rejected response; should fall below that of the chosen"),
        MetricCard(
            "pairs/tied", "share of pairs", "pairs with equal rewards, whose order carries no signal", healthy: "below 0.5",
            remedy: "a finer reward, more samples"),
    ]

    /// The metrics of `recordSelection` for episodes.
    public static let selection = [
        kept, precision,
        MetricCard("exploitation/base_rate", "share", "correct among all episodes: the precision of a random selection"),
        MetricCard("exploitation/recall", "share", "correct episodes that were selected"),
    ]

    /// The metrics of `recordRewards`.
    public static let ownReward = [
        own, gap,
        MetricCard("reward/rank_correlation", "−1…1", "Spearman correlation of own reward and verdict; near 0 the reward is uninformative"),
        MetricCard("reward/auroc", "0…1", "chance that a correct episode has the higher reward than a wrong one"),
        MetricCard("reward/group_std", "the reward's", "standard deviation of own rewards within a group"),
        MetricCard("reward/collapsed", "share of groups", "groups whose own rewards are all equal, which give no signal"),
    ]

    /// The metrics of `recordSelection` for search results.
    public static let searchedSelection = [kept, precision, own, gap]

    /// The metrics of `recordTransitions`.
    public static let attempts = [
        MetricCard("attempts/acc_t1", "share", "first attempts that are right"),
        MetricCard("attempts/acc_t2", "share", "second attempts that are right; read both together"),
        MetricCard("attempts/delta", "share", "second accuracy minus first: the gain from revising"),
        MetricCard("attempts/incorrect_to_correct", "share", "fixed by the second attempt"),
        MetricCard("attempts/correct_to_incorrect", "share", "broken by the second attempt"),
        MetricCard("attempts/confidence", "share of right first", "right first attempts that stay right"),
        MetricCard("attempts/critique", "share of wrong first", "wrong first attempts that are fixed"),
        MetricCard("attempts/identical", "share", "second attempts that repeat the first: near 1 nothing is corrected any more"),
        MetricCard("attempts/edit_distance", "share of the longer text", "how much second attempts change"),
        MetricCard("attempts/unscorable", "share", "pairs with a missing verdict, which the accuracies exclude"),
    ]

    /// The metrics of `recordSearches`; `search/merged` applies only if options are compared with their siblings.
    public static let search = [
        MetricCard("search/tokens", "a tree", "tokens sampled, including rollouts and rejected options"),
        MetricCard("search/nodes", "a tree", "number of nodes"),
        MetricCard("search/terminals", "a tree", "nodes that are finished responses or episodes"),
        MetricCard("search/depth", "a tree", "greatest number of steps from the root"),
        MetricCard("search/children", "an inner node", "number of children; equal to the least width if no node was widened"),
        MetricCard("search/exhausted", "share of trees", "nothing was left to expand before the budget was spent"),
        MetricCard("search/merged", "share of options", "dropped as too similar to a sibling; 0 if merging never applies"),
    ]

    /// The metrics of `Certainty`.
    public static let certainty = [
        MetricCard("certainty/ece", "0…1", "expected calibration error of stated probabilities; 0 is best"),
        MetricCard("certainty/brier", "0…1", "mean squared error of stated probabilities; 0 is best"),
        MetricCard("certainty/auroc", "0…1", "how well stated probabilities separate right from wrong; 0.5 is chance"),
    ]

    /// The metrics of critic training.
    public static let critics =
        [
            MetricCard(
                "critic/loss", "the objective's", "loss of critics, mean over their steps; should fall", healthy: "falls",
                remedy: "as for `loss`"),
            MetricCard(
                "critic/grad_norm", "L2 norm", "gradient norm of critics before clipping; should be steady", healthy: "steady",
                remedy: "as for `grad_norm`"),
            MetricCard("critic/nll", "nats a token", "loss on the label; ln 2 = 0.69 is chance between yes and no"),
            MetricCard("critic/pair_accuracy", "share of pairs", "the critic prefers a right response to a wrong one; 0.5 is chance"),
            MetricCard("critic/picked", "share of problems", "the critic's top response is right; `reward` is chance"),
        ] + pairs.map { MetricCard("critic/" + $0.name, $0.unit, $0.meaning) }

    /// The metrics of `Workshop.ranked` with a process critic.
    public static let processCritics = [
        MetricCard("critic/certainty/ece", "0…1", "calibration error of the process critic's lowest step score; 0 is best"),
        MetricCard("critic/certainty/brier", "0…1", "mean squared error of the lowest step score against the verdicts; 0 is best"),
        MetricCard(
            "critic/certainty/auroc", "0…1", "how well the lowest step score separates right from wrong; healthy above 0.7",
            healthy: "above 0.7", remedy: "in `b-star`, more `recipe.criticProblems`"),
    ]

    /// The metrics of judges, critics and searches whose inputs may exceed their context.
    public static let unread = [
        MetricCard(
            "feedback/too_long", "count",
            "inputs too long for a judge's context or to be continued, neither scored nor trained on; absent if none", healthy: "absent",
            remedy: "shorter responses (`recipe.maximumTokens`), lower `levels`, a model with a longer context")
    ]

    /// The metrics of methods that build pairs or samples, or that use reference answers.
    public static let trainingData = [
        MetricCard(
            "pairs/kept", "count", "pairs learned from", healthy: "many times `recipe.sequencesPerStep`",
            remedy: "more problems or samples"),
        MetricCard(
            "lessons/kept", "count", "training samples assembled from attempts", healthy: "as `selection/kept`",
            remedy: "as `selection/kept`"),
        MetricCard(
            "pairs/gap", "the reward's", "reward of the better response minus that of the worse; near 0 a pair says little",
            healthy: "steady", remedy: "falls to 0: more `recipe.samplesPerProblem`, fewer generations"),
        MetricCard(
            "labels/given", "count", "reference answers supplied by the task: the labels that the method uses",
            healthy: "as many as the method asks for", remedy: "rows with answers"),
    ]

    /// The metrics of methods that assemble their training sequences.
    public static let unlearned = [
        MetricCard(
            "lessons/too_long", "count",
            "sequences too long for the learner's context, counted as kept but not trained on; absent if none", healthy: "absent",
            remedy: "as for `feedback/too_long`")
    ]

    /// The metrics of methods that learn from a user's preferences.
    public static let givenPreferences = [
        MetricCard(
            "preferences/given", "count", "preferences of the user's file that the generation may learn from",
            healthy: "`recipe.problems`, or all of the training split", remedy: "more rows"),
        MetricCard(
            "preferences/measured", "count", "preferences skipped because the run is evaluated on their prompts; absent if none",
            healthy: "absent", remedy: "take these rows out of the file"),
        MetricCard(
            "preferences/held_out_accuracy", "share of pairs",
            "held-out pairs whose chosen response has the higher logprob a token, after the generation's training",
            healthy: "above its value before the training",
            remedy: "as for `rewards/accuracies`; if that rises and this falls, fewer `recipe.epochs`"),
        MetricCard(
            "preferences/held_out_accuracy_before", "share of pairs", "the same before that training; rises with promotions",
            healthy: "rises over promoted generations"),
    ]

    private static let kept = MetricCard(
        "selection/kept", "sequences", "chosen for training; aim for many times `recipe.sequencesPerStep`",
        healthy: "many times `recipe.sequencesPerStep`", remedy: "more `recipe.problems` or `recipe.samplesPerProblem`, easier `levels`")
    private static let precision = MetricCard("exploitation/precision", "share", "correct among the chosen, by the true verdicts")
    private static let own = MetricCard("reward/own", "the reward's", "the method's own reward, which is not the verifier's")
    private static let gap = MetricCard("reward/gap", "the reward's", "own reward minus verdict; growth indicates reward hacking")

    private static let noted = [
        MetricCard("notes/count", "count", "notes of the candidate"),
        MetricCard(
            "notes/tokens", "tokens", "estimated tokens of the candidate's notes that every prompt gets", healthy: "below `recipe.tokens`"),
    ]
}
