import Autodidact
import Composition
import Predictors
import Reports
import TaskLibrary

/// The scoring of answers by accuracy and by the measures of a job's field.
struct JobScoring {
    /// A response with its verdict, and with its statistics for each measure.
    struct Answer {
        let problem: Problem
        let isRight: Bool
        let statistics: [[Double]]
    }

    /// The measure that chooses and carries the claim; nil for accuracy.
    let primary: JobMeasure?
    private let measures: [JobMeasure]

    init(_ header: Job.Header) {
        primary = JobMeasure.primary(for: header)
        measures = JobMeasure.all(for: header)
    }

    func answer(_ response: String, to problem: Problem, isRight: Bool) -> Answer {
        let statistics = measures.map { $0.statistics(of: response, reference: problem.reference, prompt: problem.prompt) }
        return Answer(problem: problem, isRight: isRight, statistics: statistics)
    }

    func answer(in episode: Episode) -> Answer {
        Answer(problem: episode.problem, isRight: episode.verdict.isCorrect, statistics: measures.map { $0.statistics(ofApplied: episode) })
    }

    /// The judged responses of a baseline to some problems of a job.
    func answers(by respond: (Job.Row) -> String, to problems: [Problem], of job: JobTask) async -> [Answer] {
        var answers: [Answer] = []
        for problem in problems {
            let response = job.row(of: problem).map(respond) ?? ""
            let verdict = await job.verifier.verdict(on: response, for: problem)
            answers.append(answer(response, to: problem, isRight: verdict.isCorrect))
        }
        return answers
    }

    /// The score of some answers; `improved` holds the improved model's on the same rows.
    func score(_ name: String, of answers: [Answer], improved: [Answer]? = nil) -> ImprovementResult.Score {
        var score = ImprovementResult.Score(name, right: answers.map(\.isRight), improved: improved?.map(\.isRight))
        guard !measures.isEmpty, !answers.isEmpty else { return score }
        score.measures = measures.enumerated().map { index, measure in
            measure.measured(rows: answers.map { $0.statistics[index] }, improved: improved?.map { $0.statistics[index] })
        }
        return score
    }

    /// The primary measure of some episodes, or their accuracy.
    func value(of episodes: [Episode]) -> Double {
        guard let primary else { return Double(episodes.count(where: \.verdict.isCorrect)) / Double(max(1, episodes.count)) }
        return primary.value(of: primary.statistics(ofEpisodes: episodes))
    }

    /// The same value of a baseline's answers.
    func value(ofAnswers answers: [Answer]) -> Double {
        guard let index = measures.firstIndex(where: { $0.key == primary?.key }) else {
            return Double(answers.count(where: \.isRight)) / Double(max(1, answers.count))
        }
        return measures[index].value(of: answers.map { $0.statistics[index] })
    }

    /// Such a value for people, as `chrF 41.2` or `93.0 %`.
    func text(of value: Double) -> String { primary.map { "\($0.name) \($0.text(of: value))" } ?? Figures.percent(value) }

    /// The standard error of the difference in that value from other episodes on the same problems.
    func standardError(of episodes: [Episode], against others: [Episode]) -> Double {
        if let primary {
            return primary.standardError(of: primary.statistics(ofEpisodes: episodes), against: primary.statistics(ofEpisodes: others))
        }
        return Double(zip(episodes, others).count { $0.verdict.isCorrect != $1.verdict.isCorrect }).squareRoot() / Double(episodes.count)
    }

    /// The lead in that value over other episodes on the same problems, with its two-sided p-value.
    func comparison(of episodes: [Episode], with others: [Episode]) -> (lead: Double, pValue: Double) {
        if let primary {
            let found = primary.comparison(of: primary.statistics(ofEpisodes: episodes), with: primary.statistics(ofEpisodes: others))
            return (found.difference.value, found.pValue)
        }
        let won = zip(episodes, others).count { $0.verdict.isCorrect && !$1.verdict.isCorrect }
        let lost = zip(episodes, others).count { !$0.verdict.isCorrect && $1.verdict.isCorrect }
        return (value(of: episodes) - value(of: others), McNemarTest.pTwoSided(won: won, lost: lost))
    }
}
