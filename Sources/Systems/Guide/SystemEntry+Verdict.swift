extension SystemEntry {
    /// The verdict of its study in the Atlas; nil if it has no study, or none is recorded.
    public var verdict: StudyVerdict? { RecordedVerdicts.bySlug[slug]?.verdict }

    /// A result of its study that the verdict alone would hide; nil if there is none.
    public var finding: StudyFinding? { RecordedVerdicts.bySlug[slug]?.finding }

    /// The verdict, or the reason why there is none: `baseline`, `survey` or `not run`.
    public var standing: String { verdict?.rawValue ?? (form == .survey ? "survey" : study == nil ? "baseline" : "not run") }

    /// The standing with its meaning, and for a verdict also its finding, its leads and its limits, a line each.
    public var standingInWords: String {
        let meaning = Self.standings.first { $0.name == standing }.map { ": " + $0.meaning } ?? ""
        guard let recorded = RecordedVerdicts.bySlug[slug] else { return standing + meaning }
        let lines: [String?] = [
            standing + meaning, finding.map { "\($0.rawValue): \($0.meaning)" }, recorded.lead.map { "In its study it \($0)." },
            RecordedLeads.bySlug[slug].map { "On a real model it \($0.inWords)." }, StudyVerdict.caveat,
        ]
        return lines.compactMap(\.self).joined(separator: "\n")
    }

    /// Every value of `standing`, with its meaning.
    static let standings: [(name: String, meaning: String)] =
        StudyVerdict.allCases.map { ($0.rawValue, $0.meaning) } + [
            ("baseline", "a standard method without a study of its own"), ("survey", "it states no experiment"),
            ("not run", "its study has no recorded result"),
        ]
}

extension StudyVerdict {
    /// The limits of every verdict, in one sentence.
    static let caveat = "A verdict says whether a paper's claim held in a miniature study; it is no promise about your data."

    /// The verdict in plain words.
    var meaning: String {
        switch self {
        case .reproduced: "the whole claim held"
        case .partly: "a core part of the claim held; another did not, or was not tested"
        case .notReproduced: "no core part of the claim held"
        case .undecided: "the study was too small to tell"
        case .outOfReach: "the study's model or task lacks something that the claim presupposes"
        case .ours: "the source states no result, and our own claim held"
        }
    }
}
