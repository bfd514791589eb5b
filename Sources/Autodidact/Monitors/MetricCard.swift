/// The metrics recorded by parts that recipes share; `docs/METRICS.md` gives their healthy ranges.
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
        MetricCard("reward", "0…1", "mean verdict of the training episodes; near 0 or 1 there is little to learn"),
        MetricCard("reward_std", "0…0.5", "standard deviation of verdicts within a problem's group; healthy above 0.1"),
        MetricCard("frac_reward_zero_std", "share of groups", "groups with equal verdicts, which give group-relative methods no signal"),
        MetricCard("completions/mean_length", "tokens", "mean length of an episode; should be steady and below the limit"),
        MetricCard("completions/clipped_ratio", "share", "episodes truncated at the token limit; healthy below 0.05"),
        MetricCard("completions/repetition", "share", "episodes whose response repeats itself; should be 0"),
        MetricCard("entropy", "nats a token", "mean −logprob of sampled tokens, at temperature 1 only; should fall slowly"),
        MetricCard("exploration/distinct_correct", "responses a problem", "distinct correct responses; falls as a policy loses diversity"),
        MetricCard("exploration/pass_gap", "share", "pass@k − pass@1: the gain from drawing more samples"),
        MetricCard("exploration/entropy", "nats a token", "mean −logprob of sampled tokens, at any temperature"),
        MetricCard("length/mean", "tokens", "mean length of responses"),
        MetricCard("length/drift", "share", "change in mean length since the previous generation; absent in the first"),
        MetricCard("length/correct_minus_wrong", "tokens", "mean length of correct responses minus that of wrong ones"),
        MetricCard("signal/mean", "the reward's", "the training reward, mean over problems"),
        MetricCard("signal/mean_error", "the reward's", "standard error of the mean training reward"),
        MetricCard("signal/trend", "the reward's", "rise in reward from the first half of a generation to the second; read by an alarm"),
        MetricCard("signal/trend_error", "the reward's", "standard error of the reward's trend"),
        MetricCard("loss", "the objective's", "mean over optimiser steps; about 0 for policy gradients, and uninformative there"),
        MetricCard("grad_norm", "L2 norm", "gradient norm before clipping to 1; should be steady"),
        MetricCard("learning_rate", "–", "mean over optimiser steps, warm-up included"),
        MetricCard("train/steps", "count", "optimiser steps that were applied; 0 if there was nothing to train on"),
        MetricCard("train/skipped_steps", "count", "steps whose gradient was not finite; should be 0"),
        MetricCard("num_tokens", "count", "tokens sampled plus tokens trained on"),
        MetricCard("kl/base", "nats a token", "KL (k3) from the sampling policy to the base model; in runs only, not in studies"),
    ]

    /// The metrics of runs at a training service: the disagreement between sampler and trainer on the same tokens.
    public static let served = [
        MetricCard("mismatch/mean", "nats a token", "mean |Δ| of sampler's and trainer's logprobs; healthy below 0.05"),
        MetricCard("mismatch/largest", "nats", "largest |Δ| of one token; healthy below 3"),
        MetricCard("mismatch/k3", "nats a token", "KL (k3) between sampler and trainer; healthy below 0.02"),
    ]

    /// The metrics of episodes that an agent or a loop of tool calls plays, and of recorded episodes.
    public static let harnessed = [
        MetricCard("calls/per_episode", "count", "mean number of model calls in an episode"),
        MetricCard("calls/joined", "share", "later calls that repeat a reply and get its sampled tokens back; lower costs more time"),
        MetricCard("labels/rejected", "share", "recorded episodes that did not end correctly when replayed; should be 0"),
    ]

    /// The metrics of scoring by references, judges or critics.
    public static let scored = [MetricCard("tokens_scored", "count", "tokens whose logprobs were computed outside training")]

    /// The metrics of `SupervisedFineTuning`.
    public static let supervised = [MetricCard("nll", "nats a token", "loss on trained tokens; should fall, near 0 they are memorised")]

    /// The metrics of policy-gradient objectives and of `NegativeAware`.
    public static let policyGradient = [
        MetricCard("entropy_proxy", "nats a token", "mean −logprob of the trained tokens; read it like entropy"),
        MetricCard("ratio/mean", "π/π_behaviour", "importance ratio: 1 on fresh samples; 0.9 to 1.1 after further updates"),
    ]

    /// The metrics of `GroupRelative`.
    public static let clipped = [
        MetricCard("clip_ratio/low_mean", "share of tokens", "tokens clipped at the lower bound; 0 with one update a batch"),
        MetricCard("clip_ratio/high_mean", "share of tokens", "tokens clipped at the upper bound"),
        MetricCard("clip_ratio/region_mean", "share of tokens", "tokens clipped at either bound of their own range"),
    ]

    /// The metrics of objectives with a KL penalty.
    public static let penalty = [MetricCard("kl", "nats a token", "KL (k3) to the reference on trained tokens; healthy below 0.1")]

    /// The metrics of `Pairwise`; `KahnemanTversky` records all but the first two and the last, for good and bad responses.
    public static let pairs = [
        MetricCard("rewards/margins", "β × log-ratio", "chosen minus rejected; should rise from 0"),
        MetricCard("rewards/accuracies", "share of pairs", "pairs with chosen above rejected; should be above 0.5 and rising"),
        MetricCard("rewards/chosen", "β × log-ratio", "implicit reward of the chosen response, policy to reference"),
        MetricCard("rewards/rejected", "β × log-ratio", "implicit reward of the rejected one; if both are far below 0, the policy drifts"),
        MetricCard("logps/chosen", "nats a response", "logprob of the chosen response; if it falls, likelihood moves to other responses"),
        MetricCard("logps/rejected", "nats a response", "logprob of the rejected response; should fall below that of the chosen"),
        MetricCard("pairs/tied", "share of pairs", "pairs with equal rewards, whose order carries no signal"),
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
            MetricCard("critic/loss", "the objective's", "loss of critics, mean over their steps; should fall"),
            MetricCard("critic/grad_norm", "L2 norm", "gradient norm of critics before clipping; should be steady"),
            MetricCard("critic/nll", "nats a token", "loss on the label; ln 2 = 0.69 is chance between yes and no"),
            MetricCard("critic/pair_accuracy", "share of pairs", "the critic prefers a right response to a wrong one; 0.5 is chance"),
            MetricCard("critic/picked", "share of problems", "the critic's top response is right; `reward` is chance"),
        ] + pairs.map { MetricCard("critic/" + $0.name, $0.unit, $0.meaning) }

    /// The metrics of `Workshop.ranked` with a process critic.
    public static let processCritics = [
        MetricCard("critic/certainty/ece", "0…1", "calibration error of the process critic's lowest step score; 0 is best"),
        MetricCard("critic/certainty/brier", "0…1", "mean squared error of the lowest step score against the verdicts; 0 is best"),
        MetricCard("critic/certainty/auroc", "0…1", "how well the lowest step score separates right from wrong; healthy above 0.7"),
    ]

    /// The metrics of judges, critics and searches whose inputs may exceed their context.
    public static let unread = [
        MetricCard("feedback/too_long", "count", "inputs too long for a judge's context, neither scored nor trained on; absent if none")
    ]

    /// The metrics of methods that build pairs or samples, or that use reference answers.
    public static let trainingData = [
        MetricCard("pairs/kept", "count", "pairs learned from"),
        MetricCard("lessons/kept", "count", "training samples assembled from attempts"),
        MetricCard("pairs/gap", "the reward's", "reward of the better response minus that of the worse; near 0 a pair says little"),
        MetricCard("labels/given", "count", "reference answers supplied by the task: the labels that the method uses"),
    ]

    /// The metrics of methods that assemble their training sequences.
    public static let unlearned = [
        MetricCard("lessons/too_long", "count", "sequences too long for the learner's context, not trained on; absent if none")
    ]

    /// The metrics of methods that learn from a user's preferences.
    public static let givenPreferences = [
        MetricCard("preferences/given", "count", "preferences of the user's file that the generation may learn from"),
        MetricCard("preferences/measured", "count", "preferences skipped because the run is evaluated on their prompts; absent if none"),
        MetricCard(
            "preferences/held_out_accuracy", "share of pairs",
            "held-out pairs whose chosen response has the higher logprob a token, after the generation's training"),
        MetricCard("preferences/held_out_accuracy_before", "share of pairs", "the same before that training; rises with promotions"),
    ]

    private static let kept = MetricCard("selection/kept", "sequences", "chosen for training; aim for many times `recipe.sequencesPerStep`")
    private static let precision = MetricCard("exploitation/precision", "share", "correct among the chosen, by the true verdicts")
    private static let own = MetricCard("reward/own", "the reward's", "the method's own reward, which is not the verifier's")
    private static let gap = MetricCard("reward/gap", "the reward's", "own reward minus verdict; growth indicates reward hacking")

    private static let noted = [
        MetricCard("notes/count", "count", "notes of the candidate"),
        MetricCard("notes/tokens", "tokens", "estimated tokens of the candidate's notes that every prompt gets"),
    ]
}
