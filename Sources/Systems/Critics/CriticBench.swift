import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// A benchmark of how well critics judge plausible answers, and of a vote that checks itself if it is unsure.
///
/// Critics with three amounts of training judge the answers of three authors, each further trained than the one before. Of each problem
/// they see a right answer and the wrong one that its author gives most often, so that half are right and always yes earns one half.
struct CriticBenchStudy: StandaloneStudy {
    static let form = SystemEntry.Form.analysis
    static let family = "Critics"
    static let summary = "measure critics on answers that look right, and let a vote check itself"

    /// Problems whose verified answers each critic was taught on.
    private static let schoolings = [128, 512, 1536]
    private static let authors = 3
    private static let samples = 16

    var card: StudyCard {
        StudyCard(
            slug: "criticbench", title: "CriticBench", arxiv: "2310.04815",
            claim: [
                .clause("Critics improve with training.", by: "training improves critics"),
                .clause("They judge worse if the authors are unsure.", by: "judges better if authors are sure"),
                .clause("They improve a vote that drops the answers they reject.", by: "checking a vote helps"),
            ],
            planned: [
                "Larger critics judge better, and each judges its own answers worse than those of weaker models.",
                "Accuracy rises with the author's certainty, and a self-check removes 2 to 15 % of a vote's errors.",
            ],
            departures: [
                "The amount of training stands for size.",
                "No author is weaker than the critic, so the check on its own answers has no vote.",
                "The self-check is judged in points of accuracy, not as a share of errors.",
            ],
            baselines: .nothingToTune,
            quantity: StudyQuantity("accuracy", title: "judgements that are right; 50 % is chance"), curves: [],
            notes: [
                "Countdown, level 1; answers are whole derivations. The amount of training replaces the paper's model size; critics say "
                    + "yes or no without writing a critique.",
                "Authors are the base and the base after one and two generations of expert iteration.",
                "Certainty is the log of the ratio of the two most frequent answers of 16, a reconstruction (not confirmed). The vote "
                    + "checks itself below 1, the paper's value, which was not tuned here.",
                "Reading an answer costs more than writing one: a vote over twice the samples is the honest rival.",
            ], draw: 1, pilot: StudyPilot(.partly, shows: 0.057, others: ["self-check gain": 0.055]))
    }

    private static func arm(_ schooling: Int) -> String { "taught on \(schooling)" }

    var criteria: [StudyCriterion] {
        let (worst, best) = (Self.arm(128), Self.arm(1536))
        return [
            .isPositive("judges better than chance", best, on: "accuracy", above: 0.55, weight: .presupposed),
            .exceeds("training improves critics", best, over: worst, on: "accuracy", weight: .core),
            .isPositive("judges better if authors are sure", best, on: "gain by certainty", weight: .required),
            .isPositive("checking a vote helps", best, on: "self-check gain", weight: .core),
            .isPositive("checking beats twice the samples", best, on: "self-check gain over twice the samples", weight: .reported),
            .isPositive("its own answers are hardest", best, on: "accuracy gained on trained authors", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        Self.schoolings.map { schooling in
            let critic = Teacher(judging: .judge, problems: schooling, scale)
            var practice = ExpertIteration.Settings()
            practice.problems = scale.pick(320, quick: 8)
            let count = scale.pick(300, quick: 12)
            let settings = StudyArm.text(
                of: critic.settings, in: Teacher.self, besides: ["authors": "\(Self.authors)", "problems": "\(count)"])
            return StudyArm(
                Self.arm(schooling), "says yes or no after training on \(schooling) problems",
                budget: .own(because: "the amount of training is the subject of the comparison"), settings: settings
            ) { [practice] bench in
                let family = CountdownFamily()
                var authors = [try await bench.policy.frozen()]
                try await bench.train(ExpertIteration(settings: practice), on: family, levels: [1], generations: Self.authors - 1) { _ in
                    authors.append(try await bench.policy.frozen())
                }
                try await bench.policy.restore(bench.base)
                try await bench.train(critic, on: family, levels: [1], generations: 1)
                return try await Self.judge(authors, of: family, problems: count, on: bench)
            }
        }
    }

    /// Measures the bench's policy as a critic: on the answers of each author, and as a check on votes over those of the first.
    private static func judge(
        _ authors: [any Policy], of family: any TaskFamily, problems count: Int, on bench: StudyBench
    ) async throws -> Measurements {
        let problems = try bench.problems(count, of: family, levels: [1])
        var measurements = Measurements()
        measurements.rest(onProblems: count)
        func said(of episodes: [Episode]) async throws -> [Double?] {
            try await bench.probability(of: episodes.map { TaughtRole.judge.probe(about: $0, among: []) }, by: bench.policy)
        }
        for (number, author) in authors.enumerated() {
            let groups_P = try await bench.attempts(
                on: problems, of: family, samplesPerProblem: number == 0 ? 2 * samples : samples,
                options: bench.sampling(family, temperature: 1), stream: "author \(number), seed \(bench.seed)", by: author)
            let votes_P = groups_P.map { CheckedVote($0.prefix(samples), in: family) }
            let pairs = votes_P.compactMap(CriticPair.init)
            let accuracy = CriticPair.accuracy(of: try await said(of: pairs.flatMap { [$0.right, $0.wrong] }), on: pairs)
            measurements["accuracy on author \(number)"] = accuracy.all
            guard number == 0 else { continue }
            (measurements["accuracy"], measurements["gain by certainty"]) = (accuracy.all, accuracy.gainByCertainty)
            var (plain, checked, double) = (0.0, 0.0, 0.0)
            var accepted = try await said(of: votes_P.flatMap(\.episodes)).map { $0 ?? 1 > 0.5 }[...]
            for (group, vote) in zip(groups_P, votes_P) {
                let accepts = Array(accepted.prefix(vote.episodes.count))
                accepted = accepted.dropFirst(accepts.count)
                plain += vote.isRight() ? 1 : 0
                checked += vote.isRight(accepts: accepts) ? 1 : 0
                double += CheckedVote(group[...], in: family).isRight() ? 1 : 0
            }
            (measurements["vote"], measurements["self-check gain"]) = (plain / Double(count), (checked - plain) / Double(count))
            measurements["self-check gain over twice the samples"] = (checked - double) / Double(count)
        }
        let last = measurements["accuracy on author \(authors.count - 1)"] ?? 0
        measurements["accuracy gained on trained authors"] = last - (measurements["accuracy"] ?? 0)
        return measurements
    }
}
