public import Autodidact

/// A published system in the catalogue: its description, and its recipe and study if it has them.
public struct SystemEntry: Sendable {
    /// The kind of a system, which decides how it is used.
    public enum Form: String, Sendable, Hashable, Codable, CaseIterable {
        /// Trains a policy: `autodidact run SLUG`.
        case recipe
        /// Changes how a model answers, not its weights.
        case answering
        /// Watches models, judges or data.
        case monitor
        /// Asks a question about models or methods: `autodidact study SLUG`.
        case analysis
        /// Classifies the work of others and has no experiment; a page of the manual maps it to this program.
        case survey
    }

    /// The name on the command line.
    public let slug: String
    /// The system's usual name.
    public let name: String
    /// The family that it belongs to.
    public let family: String
    /// The paper's arXiv id.
    public let arxiv: String
    /// A description in one sentence.
    public let summary: String
    /// The kind of system.
    public let form: Form
    /// The recipe; nil if the system is not one.
    public let recipe: (any Recipe.Type)?
    /// Its study in miniature; nil for surveys, and for baselines, which are arms in the studies of others.
    public let study: (any Study)?
    /// The use that another module states for it; nil if it follows from its recipe or study.
    package var statedUse: OwnUse?
    /// The source file of another module's system.
    private var statedFile: String?

    /// The path of its source file in the repository; for a survey, the path of its page in the manual.
    public var file: String {
        if let statedFile { return statedFile }
        if let recipe { return recipe.file() }
        guard let study else { return "docs/guides/methods.md" }
        return "Sources/Systems/\(family)/\("\(type(of: study))".replacing("Study", with: "")).swift"
    }

    /// A recipe, with its study if it has one.
    public init(_ recipe: any Recipe.Type) {
        let card = recipe.card
        (slug, name, family, arxiv, summary) = (card.slug, card.name, card.family, card.arxiv, card.summary)
        (form, self.recipe, study) = (.recipe, recipe, (recipe as? any Studied.Type)?.study)
    }

    /// A system that is not a recipe; name and paper are those of its study.
    public init(_ form: Form, family: String, summary: String, study: any Study) {
        let card = study.card
        (slug, name, arxiv) = (card.slug, card.title, card.arxiv)
        (self.form, self.family, self.summary, self.study, recipe) = (form, family, summary, study, nil)
    }

    /// A system of another module; name and paper are those of its study.
    package init(study: any Study, recipe: (any Recipe.Type)?, family: String, summary: String, file: String, ownUse: OwnUse) {
        (slug, name, arxiv, form) = (study.card.slug, study.card.title, study.card.arxiv, recipe == nil ? .analysis : .recipe)
        (self.family, self.summary, self.study, self.recipe) = (family, summary, study, recipe)
        (statedFile, statedUse) = (file, ownUse)
    }

    /// A system whose study states its form, family and summary.
    init<System: StandaloneStudy>(_ system: System.Type) {
        self.init(System.form, family: System.family, summary: System.summary, study: System())
    }

    /// A survey.
    init(survey slug: String, name: String, arxiv: String, summary: String) {
        (self.slug, self.name, self.arxiv, self.summary) = (slug, name, arxiv, summary)
        (form, family, study, recipe) = (.survey, "Monitoring", nil, nil)
    }
}

/// A recipe with a study of its own, in the same file.
public protocol Studied: Recipe {
    /// The system against its baselines.
    static var study: any Study { get }
}

/// The study of a system that is not a recipe: an analysis, a monitor or a way of answering.
///
/// The type `NameStudy` is in the file `Name.swift` in the folder of its family.
protocol StandaloneStudy: Study {
    /// The kind of system.
    static var form: SystemEntry.Form { get }
    /// The family in the catalogue.
    static var family: String { get }
    /// A description in one line, for `autodidact recipes`.
    static var summary: String { get }

    init()
}
