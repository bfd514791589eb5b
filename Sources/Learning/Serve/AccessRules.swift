import Autodidact
import Remote

extension ServeRequest {
    /// The rules for who can see and teach what on a server that learns, one sentence each; empty if it does not learn.
    public var accessRules: [String] {
        guard let learning else { return [] }
        let clients = token == nil ? "every client" : "every client with the token"
        let memory =
            learning.isPrivate
            ? "feedback serves only the 'user' who gave it, under the same system message; \(clients) can claim any 'user'"
            : "\(clients) can teach, and what it teaches serves all requests with the same system message; "
                + "--private-memory keeps it to its 'user'"
        let weights =
            learning.isPrivate
            ? "the weights answer everybody, and learn only from the owner's entries that name no user"
            : "the weights answer everybody, and learn from all applications' lessons, system messages and earlier turns included"
        let owner =
            ownerToken == nil
            ? "\(clients) can read and edit the whole memory, and roll back; --owner-token-file keeps that to the owner"
            : "only the owner's token can read or edit the memory, or roll back"
        let endpoint =
            embeddings?.hasPrefix(OpenAIAddress.prefix) == true && learning.usesMemory
            ? ["all questions are sent to the endpoint of --embeddings"] : []
        return (learning.usesMemory ? [memory] : []) + [weights, owner] + endpoint
    }
}
