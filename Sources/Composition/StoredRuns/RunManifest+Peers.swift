package import Autodidact
import LanguageModel
import Remote
import Texts

extension RunManifest {
    /// The manifest with the model that a companion's weights belong to: a peer's own with its conversation format, else the run's.
    package func owning(_ companion: Companion?) throws -> RunManifest {
        guard let peers, let index = peers.indices.first(where: { Companion.peerRole($0) == companion?.role }),
            case .object(var recorded) = try JSONNode.read(settings, keepsNumbers: true)
        else { return self }
        recorded["conversation"] = .string(versions[PeerVersion.conversation.key(index)] ?? ConversationFormat.automatic)
        if let instruction = versions[PeerVersion.instruction.key(index)] { recorded["instruction"] = .string(instruction) }
        var own = versions
        own[Versions.template] = versions[PeerVersion.template.key(index)]
        let source = HubModelName(peers[index]).flatMap { name in
            name.revision.map { ModelSource(repository: name.repository, commit: $0, weights: [:]) }
        }
        var manifest = RunManifest(
            runID: runID, recipe: recipe, task: task, taskFile: taskFile, preferences: preferences,
            model: source?.repository ?? peers[index],
            modelSource: source, seed: seed, settings: JSONNode.object(recorded).text, versions: own, createdAt: createdAt,
            isGated: isGated,
            confinement: confinement)
        (manifest.rows, manifest.parentRun) = (rows, versions[PeerVersion.inherited.key(index)] == nil ? nil : parentRun)
        return manifest
    }
}
