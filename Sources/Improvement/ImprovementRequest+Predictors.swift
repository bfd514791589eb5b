// The part that predictors, the models with a task head, take in an improvement.

import Autodidact
import Composition
import Foundation
import Predictors
import Reports
import RunStore
import TaskLibrary
import Texts

extension ImprovementRequest {
    /// The request with its start resolved, and with the decision whether predictors compete.
    ///
    /// They do unless the user has named a language model or a part of one, now or for the result that is continued.
    func resolvingContest(in environment: RunEnvironment) throws -> ImprovementRequest {
        var request = self
        guard model == nil, by == nil || by == .encoder else {
            if by == .encoder { try checkNeedsNoLanguageModel() }
            return try resolvingStart(in: environment)
        }
        if let from, let winner = try environment.winner(named: from, prefersRuns: true) {
            guard winner.isFinished || winner.name != winner.improvement else {
                throw BadInput("improvement \(winner.name) is not finished; finish it with 'autodidact improve --resume \(winner.name)'")
            }
            request.fromWinner = winner.name
            if winner.runID == nil || by == .encoder {
                request.from = nil
                request.by = .encoder
            }
        } else if let from, by == .encoder {
            throw BadInput("--by predictor: no encoder or model on words answers for '\(from.shown)'; leave --by or --from out")
        }
        request = try request.resolvingStart(in: environment)
        if from == nil || request.fromWinner != nil {
            request.admitsPredictors = true
        } else if case .stored(let run, let store)? = try request.start(in: environment) {
            request.admitsPredictors = try ImprovementFolder.record(ofRun: run.manifest, in: store)?.request.admitsPredictors
        }
        return request
    }

    /// The request with predictors alone if they can learn a job with images, which the default language models cannot see.
    func resolvingMeans(for job: Job) -> ImprovementRequest {
        guard job.header.hasImages, by == nil, languageModelOption == nil, contestedCodec(of: job) != nil else { return self }
        var request = self
        request.by = .encoder
        return request
    }

    /// The predictor that answers for the continued result; nil if there is none.
    func earlierWinner(in environment: RunEnvironment) throws -> Winner? {
        guard let fromWinner else { return nil }
        guard let winner = try environment.winner(named: fromWinner, prefersRuns: true) else {
            throw BadInput("--from: '\(fromWinner.shown)' no longer holds the model that is continued; put it back, or start anew")
        }
        return winner
    }

    /// The codec with which predictors learn a job; nil if none competes.
    func contestedCodec(of job: Job) -> AnswerCodec? { admitsPredictors == true ? job.header.codec : nil }

    /// The first option that only a language model can follow; nil if there is none.
    var languageModelOption: String? {
        let given: KeyValuePairs<String, Bool> = [
            "--model": model != nil, "--instruction": instruction != nil, "--set": !settings.isEmpty, "--precision": precision != nil,
            "--maximum-tokens": maximumTokens != nil, "--calls": calls != nil, "--tokens": tokens != nil, "--notes": notes != nil,
            "--teacher": teacher != nil, "--device": workerDevice != nil,
        ]
        return given.first(where: { $0.value })?.key ?? harness?.option
    }

    /// Refuses such an option.
    func checkNeedsNoLanguageModel() throws(BadInput) {
        guard let option = languageModelOption else { return }
        let remedy = option == "--model" ? "name the encoder with --embeddings" : "leave it out"
        let other = fromWinner == nil ? "leave --by out" : "start afresh without --from"
        throw BadInput("\(option) is for a language model, and --by predictor trains none; \(remedy), or \(other)")
    }

    /// The command that trains only predictors on the same rows.
    var encoderCommand: String {
        let options: KeyValuePairs<String, String?> = [
            "--test": test, "--kind": kind?.rawValue, "--prompt-field": fields.prompt, "--answer-field": fields.answer,
            "--answers": answersPath, "--embeddings": embeddings, "--sure": sure.map { "\($0)" }, "--job": job.map { "\($0)" },
            "--prefer": prefer?.rawValue, "--time": seconds < Self.defaultSeconds ? "\(Int(seconds.rounded(.up)))s" : nil,
        ]
        return "autodidact improve \(file.shellWord) --by predictor" + options.map { CommandPlaces.option($0.key, $0.value) }.joined()
    }

    /// Chooses the encoders for a job, and downloads them while the clock is stopped; none if no predictor competes.
    func fetchEncoders(for job: Job, environment: RunEnvironment, pausing watch: inout Stopwatch) async throws -> [EncoderSource] {
        guard let codec = contestedCodec(of: job) else { return [] }
        let before = watch.seconds
        let encoders = try await environment.encoders(
            for: job, codec: codec, named: embeddings, seconds: seconds, onlyFirst: needsFastAnswers(to: job))
        watch = Stopwatch(clock: environment.world.clock, from: before)
        return encoders
    }
}

extension Winner {
    /// The rows of its job; nil for an export, which holds none.
    func rows(in environment: RunEnvironment) throws -> [Job.Row]? {
        guard !name.hasPrefix("/"), let store = try environment.openStore() else { return nil }
        return try ImprovementFolder(named: name, in: store).rows()
    }
}
