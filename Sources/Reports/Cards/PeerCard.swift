package import Autodidact
import Foundation
import Texts

/// The model card of a player that learned beside a run's own model, and that no gate has tested.
package struct PeerCard {
    private let peer: Companion
    private let dossier: RunDossier
    private let owner: RunManifest
    private let kind: RunCard.Kind

    /// The card of a companion; nil if it is not a peer.
    ///
    /// - Parameter owner: The run's manifest with the peer's base model in the place of the run's.
    package init?(_ peer: Companion, in dossier: RunDossier, owner: RunManifest, of kind: RunCard.Kind) {
        guard peer.role.wholeMatch(of: /peer-[0-9]+/) != nil else { return nil }
        (self.peer, self.dossier, self.owner, self.kind) = (peer, dossier, owner, kind)
    }

    /// The card as Markdown.
    package var text: String {
        let (manifest, base) = (dossier.manifest, owner.baseName)
        let front = FrontMatter.head(of: kind, base: base, recipe: manifest.recipe)
        let others =
            ([manifest.baseName] + manifest.peerNames.enumerated().filter { Companion.peerRole($0.offset) != peer.role }.map(\.element))
        let origin =
            manifest.peers == nil
            ? "It began as a copy of the run's base, and learned beside the run's own model."
            : "It learned beside \(others.map(Markdown.code).joined(separator: ", "))."
        let paragraphs = [
            (["---"] + front + ["---"]).joined(separator: "\n"),
            "# \(Markdown.text("\(base), \(peer.role) of \(manifest.recipe) on \(manifest.task)"))",
            "\(kind == .model ? "A model" : "An adapter") that \(Markdown.code(base)) became by generation \(peer.generation) of run "
                + "\(Markdown.code(manifest.runID)), written by Autodidact. \(origin)",
            owner.parentRun.map { "It began with weights of the parent run \(Markdown.code($0))." },
            "**Not measured:** the gate tests the run's own model alone, so no figure of the run is of these weights. They may be worse "
                + "than their base; `autodidact eval` compares the two on held-out problems.",
            peer.isProvisional ? "The gate did not promote the run's own model in that generation." : nil,
            manifest.instructionParagraph { "It was trained with this system message, here as a JSON string: \($0)" },
            "Its weights have the SHA-256 \(Markdown.code(peer.weightsHash)) in the run's store. The limits, data and licences of all "
                + "players' base models may apply; Autodidact does not know them.",
        ]
        return paragraphs.compactMap(\.self).joined(separator: "\n\n") + "\n"
    }
}

extension RunManifest {
    /// The base model's name: of a folder its last part, of a model of the hub the one that it has there.
    var baseName: String { modelSource?.repository ?? URL(fileURLWithPath: model).lastPathComponent }

    /// The peers' names for others to read: a folder or an address is reduced to its last part.
    var peerNames: [String] { (peers ?? []).map { $0.hasPrefix("/") || $0.contains("://") ? shortName($0) : $0 } }

    /// A fact for each peer: its role and its model.
    package var peerFacts: [(String, String)] { (peers ?? []).enumerated().map { (Companion.peerRole($0), $1) } }
}
