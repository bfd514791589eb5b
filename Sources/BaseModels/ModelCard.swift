import Autodidact
import Foundation
package import Reports
import Tensors
import Texts

/// The model card of a base model: its training and its measured abilities.
public struct ModelCard: Encodable, Sendable {
    /// The name of the model's folder.
    public let name: String
    /// The command that trains this model again.
    let command: String
    /// The architecture, training data and optimiser settings.
    let plan: PretrainingPlan
    /// The number of weights.
    public let parameters: Int
    /// The number of cores that trained it.
    let cores: Int
    /// The size of its vocabulary.
    let tokens: Int
    /// The training time in minutes.
    let minutes: Double
    /// The accuracy on each level of each task.
    public let figures: [LevelFigures]
    /// Its skill as a judge, for each kind of judgement, task and level that it was taught.
    let judging: [JudgeFigures]
    /// Nil if the plan teaches no checking of lines.
    let checking: LineFigures?

    /// The card as Markdown.
    public var text: String {
        let making = """
            # \(name)

            A base model for Autodidact: \(parameters) parameters, made from nothing. It knows the form of every task and solves some \
            problems of each, which is what a self-improvement run needs to start from. \
            \(checking == nil ? "It" : "It can also check solutions line by line, and") knows nothing else.

            ## How it was made

                \(command)

            \(String(format: "%.1f", minutes)) minutes on \(counted(cores, "core")) (\(MatrixProduct.instructionSet)), seed \(plan.seed). \
            \(plan.steps) steps of \(plan.sequencesPerStep) demonstrations; AdamW, learning rate \(plan.learningRate), \
            \(plan.warmUp) steps of warm-up, cosine to a tenth, weight decay \(plan.weightDecay).

            \(data) Held-out and sealed problems do not occur among them.

            Qwen3 architecture: \(plan.layers) blocks, \(plan.width) wide, feed-forward \(plan.feedForward), \(plan.heads) query and \
            \(plan.keyHeads) key heads, tied head. Byte-level BPE of \(tokens) tokens, learnt from the same texts. Weights in bf16.
            """
        return ([making] + abilities).joined(separator: "\n\n") + "\n"
    }

    /// Returns the main measurements as tables for a terminal.
    package func tables(color: TerminalColor) -> [String] {
        let parts = [(LevelFigures.heads, figures.map(\.cells)), (LineFigures.heads, checking?.rows ?? [])].filter { !$0.1.isEmpty }
        return parts.map { heads, rows in
            Reports.table(columns: heads.map { TextColumn(PlainWords.sentence($0)) }, rows: rows, color: color)
        }
    }

    /// A description of the demonstrations.
    private var data: String {
        let mixture = plan.mixture.map { share in
            "\(share.form == .answer ? "" : "\(share.form.name) of ")\(share.task) level \(share.level) ×\(share.weight)"
        }.joined(separator: ", ")
        return """
            The demonstrations are answers of imperfect demonstrators to random training problems (\(mixture)): right in form, but \
            not always in substance. Second answers follow a request to revise and are drawn independently of the first. Verdicts, \
            scores and judged steps answer the texts of `FeedbackPrompts`; \(Int((100 * plan.labelNoise).rounded())) % of their labels are \
            random.
            """
                + (checking == nil
                    ? "" : " Of the solutions whose lines are checked one in three is right, and what is said of them is exact.")
    }

    /// The measurements, a section for each kind.
    private var abilities: [String] {
        var sections: [String] = []
        if !figures.isEmpty {
            sections.append(
                """
                ## What it can do

                Held-out problems; greedy, and 8 samples at temperature 1; in brackets the 95 % interval in percent.

                \(Self.table(LevelFigures.heads, figures.map(\.cells)))
                """)
        }
        if !judging.isEmpty {
            sections.append(
                """
                ## How it judges

                Held-out problems. Verdicts and scores are on its own responses at temperature 1, judged steps on demonstrated actions, \
                half of them good; the truth is exact. The accuracy takes the more probable answer, the rank correlation the expected one.

                \(Self.table(JudgeFigures.heads, judging.map(\.cells)))
                """)
        }
        if let checking {
            sections.append(
                """
                ## How it checks solutions

                Solutions to held-out problems, of which one in three is right; greedy. An answer is right if it names exactly the first \
                wrong line, or says that there is none. F1 is the harmonic mean of the accuracies on solutions with and without an error.

                \(Self.table(LineFigures.heads, checking.rows))
                """)
        }
        return sections
    }

    private static func table(_ heads: [String], _ rows: [[String]]) -> String {
        ([heads, heads.map { _ in "---" }] + rows).map { "| " + $0.joined(separator: " | ") + " |" }.joined(separator: "\n")
    }
}
