extension JobMeasure {
    /// The measures of a job's field besides accuracy; may be empty.
    package static func all(for header: Job.Header) -> [JobMeasure] {
        var measures = usual(for: header)
        for index in measures.indices { measures[index].shape = header.shape }
        return measures
    }

    private static func usual(for header: Job.Header) -> [JobMeasure] {
        guard header.harness == nil else { return [] }
        if let verifier = header.verifier, verifier != header.kind.verifier {
            // Other verifiers have references of their own kind, and a judge needs none.
            guard header.kind == .text, JudgeRowVerifier.owns(verifier), header.lacksTexts != true else { return [] }
            return [chrF, rougeL, invented].map(\.readingJudgeReferences)
        }
        switch header.codec?.form {
        case .labels(let form)?: return form.isSingle ? [macroF1(form)] + ordinal(form) : [microF1(form), macroF1(form)]
        case .score(let form)?: return numeric(within: form.range) { ScoreVerifier.number(in: $0) }
        case .entities?: return [entityF1(header.tagSpelling)]
        case .passage?: return [wordF1]
        case nil: return header.kind.definition.measures(for: header)
        }
    }

    /// The measure that chooses among models and carries the claim, of which higher is better; nil if that is accuracy.
    package static func primary(for header: Job.Header) -> JobMeasure? {
        guard header.verifierName == header.kind.verifier, header.codec?.kind != Target.Kind.label else { return nil }
        if case .entities(let form)? = header.codec?.form, form.isRecord { return nil }
        return header.kind.definition.isChosenByAccuracy(header) ? nil : all(for: header).first
    }

    static let chrF = JobMeasure("chrF", name: "chrF", .chrF) { answer, reference, _ in
        ChrF.statistics(of: answer, references: TextVerifier.judgedTexts(in: reference))
    }

    static let rougeL = JobMeasure("rougeL", name: "ROUGE-L", .mean) { answer, reference, _ in
        [WordMeasures.rougeL(of: answer, references: TextVerifier.judgedTexts(in: reference))]
    }

    static let invented = JobMeasure("invented", name: "invented names or numbers", .mean, scale: .faults) { answer, reference, prompt in
        [WordMeasures.invents(answer, sources: [prompt, reference]) ? 1 : 0]
    }

    static let wordF1 = JobMeasure("wordF1", name: "word F1", .mean) { answer, reference, _ in
        [WordMeasures.wordF1(of: answer, references: TextVerifier.judgedTexts(in: reference))]
    }

    static func entityF1(_ spelling: TagSpelling?) -> JobMeasure {
        JobMeasure("entityF1", name: "entity F1", .microF1) { answer, reference, _ in
            // A job of objects may have a few answers that are not entities; only accuracy counts those.
            guard let expected = EntityAnswer(reference)?.respelled(by: spelling) else { return [0, 0, 0] }
            return expected.matches(of: EntityAnswer(answer)?.respelled(by: spelling)).statistics
        }
    }

    private static func microF1(_ form: LabelForm) -> JobMeasure {
        JobMeasure("microF1", name: "micro F1", .microF1) { answer, reference, _ in
            MatchCounts(form.classes(in: answer), expected: form.classes(in: reference)).statistics
        }
    }

    private static func macroF1(_ form: LabelForm) -> JobMeasure {
        JobMeasure("macroF1", name: "macro F1", .macroF1) { answer, reference, _ in
            let expected = form.classes(in: reference)
            let stated = form.classes(in: answer).filter { $0 >= 0 || expected.contains($0) }
            return Set(stated + expected).sorted().flatMap { label -> [Double] in
                let isStated: Double = stated.contains(label) ? 1 : 0
                let isExpected: Double = expected.contains(label) ? 1 : 0
                return [Double(label), isStated * isExpected, isStated, isExpected]
            }
        }
    }

    private static func ordinal(_ form: LabelForm) -> [JobMeasure] {
        guard let levels = form.levels, let low = levels.min(), let high = levels.max() else { return [] }
        return numeric(within: low...high) { answer in
            guard case .label(let label)? = form.target(of: answer) else { return ScoreVerifier.number(in: answer) }
            return levels[label]
        }
    }

    /// Spearman's correlation and the mean absolute error; a response without a number counts as the middle of the range.
    private static func numeric(within range: ClosedRange<Double>, number: @escaping @Sendable (String) -> Double?) -> [JobMeasure] {
        let middle = (range.lowerBound + range.upperBound) / 2
        let read: @Sendable (String) -> Double = { number($0) ?? middle }
        return [
            JobMeasure("spearman", name: "Spearman", .spearman, scale: .correlation) { answer, reference, _ in
                [read(answer), read(reference)]
            },
            JobMeasure("meanAbsoluteError", name: "mean absolute error", .mean, scale: .distance) { answer, reference, _ in
                [abs(read(answer) - read(reference))]
            },
        ]
    }
}
