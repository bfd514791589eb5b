import Autodidact
import Composition
import Remote

extension ServeRequest {
    /// The rules for who can see and teach what on a server that learns, one sentence each; empty if it does not learn.
    ///
    /// Without a `LearningRequest.method` they are those of a local model; `RunningServer.access` has the rules in force.
    public var accessRules: [String] { accessRules(upstream: nil) }

    /// The same for a server that relays to the API at a URL, or for nil runs its model itself.
    func accessRules(upstream: String?) -> [String] {
        guard let learning else { return [] }
        let clients = token == nil ? "every client" : "every client with the token"
        let memory =
            learning.isPrivate
            ? "feedback serves only the 'user' who gave it, under the same system message; \(clients) can claim any 'user'"
            : "\(clients) can teach, and what it teaches serves all requests with the same system message; "
                + "--private-memory keeps it to its 'user'"
        let learned =
            switch (learning.method?.writesNotes ?? false, learning.isPrivate) {
            case (_, true) where fallback != nil: "no model is trained on users' requests"
            case _ where fallback != nil:
                "the local model answers everybody who sends its job's requests, and learns from the fallback's answers and all corrections"
            case _ where learning.method == .rewrites:
                "a wording with which several users succeeded is answered in the place of others' questions, under the same system message"
            case (false, true): "the weights answer everybody, and learn only from the owner's entries that name no user"
            case (false, false):
                "the weights answer everybody, and learn from all applications' lessons, system messages and earlier turns included"
            case (true, _) where learning.task.name != nil: "the notes go into all prompts, and learn from the rows of --task"
            case (true, true): "the notes learn only from the owner's entries that name no user, and keep to their applications"
            case (true, false): "notes that are learned from an application's lessons go only into that application's prompts"
            }
        let owner =
            ownerToken == nil
            ? "\(clients) can read and edit the whole memory, and roll back; --owner-token-file keeps that to the owner"
            : "only the owner's token can read or edit the memory, or roll back"
        let sent =
            fallback != nil ? "requests" : learning.method == .rewrites ? "requests and notes" : "requests, notes and the lessons of rounds"
        let relayed = upstream.map { ["\(sent) are sent to \($0)"] } ?? []
        let endpoint =
            embeddings?.hasPrefix(OpenAIAddress.prefix) == true && learning.usesMemory
            ? ["all questions are sent to the endpoint of --embeddings"] : []
        return (learning.usesMemory ? [memory] : []) + [learned, owner] + relayed + endpoint
    }
}
