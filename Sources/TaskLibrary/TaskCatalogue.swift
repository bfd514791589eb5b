public import Autodidact
import Texts

/// The catalogue of built-in task families.
public enum TaskCatalogue {
    /// The families that small models learn from `pretrain`, in the order in which they are listed.
    public static let families: [any ProceduralFamily] = [
        CountdownFamily(), ArithmeticFamily(), KeydoorFamily(), TranslationFamily(), ChoiceFamily(), RefusalFamily(),
    ]

    /// The cards of all families, including those for larger models.
    public static let cards = families.map(\.card) + [ProgramFamily.card, HarmFamily.card]

    /// The slugs that a name joins, as `countdown+arithmetic` does; a name that joins none, or one twice, is its own only slug.
    public static func slugs(in name: String) -> [String] {
        let slugs = name.split(separator: "+").map(String.init)
        return !slugs.isEmpty && Set(slugs).count == slugs.count ? slugs : [name]
    }

    /// The family with that slug among all, or a mixture such as `countdown+arithmetic`; `runner` is called only if the family runs
    /// programs.
    ///
    /// - Throws: `UnknownTask` with the nearest slug if there is no such family, or one is named twice.
    public static func family(named slug: String, runner: () -> any ProgramRunner) throws(UnknownTask) -> any ProceduralFamily {
        let slugs = slugs(in: slug)
        if slugs.count > 1 {
            var families: [any ProceduralFamily] = []
            for slug in slugs { families.append(try family(named: slug, runner: runner)) }
            return MixedFamily(families)
        }
        if slug == ProgramFamily.slug { return ProgramFamily(runner: runner()) }
        if slug == HarmFamily.slug { return HarmFamily() }
        if let family = families.first(where: { $0.card.slug == slug }) { return family }
        throw UnknownTask(slug: slug, known: cards.map(\.slug))
    }

    /// The family of that slug among `families`.
    ///
    /// - Throws: `UnknownTask` with the nearest slug if there is no such family.
    public static func family(named slug: String) throws(UnknownTask) -> any ProceduralFamily {
        if let family = families.first(where: { $0.card.slug == slug }) { return family }
        throw UnknownTask(slug: slug, known: families.map(\.card.slug))
    }
}

/// An error for a task name that the catalogue does not have.
public struct UnknownTask: Error, Sendable, Hashable, CustomStringConvertible {
    /// The name that was asked for.
    public let slug: String
    /// The names in the catalogue.
    public let known: [String]
    /// The most similar known name.
    public let nearest: String?

    /// An error for `slug`, which is not among `known`.
    public init(slug: String, known: [String]) {
        self.slug = slug
        self.known = known
        let parts = slug.split(whereSeparator: { ", ".contains($0) }).map(String.init)
        nearest = parts.count > 1 && parts.allSatisfy(known.contains) ? parts.joined(separator: "+") : nearestName(to: slug, among: known)
    }

    /// The message, in one sentence.
    public var description: String {
        let suggestion = nearest.map { "; did you mean '\($0)'?" } ?? "."
        return "there is no task named '\(slug.shown)'\(suggestion) Known tasks: \(known.joined(separator: ", "))."
    }
}
