public import InnerLoops

extension JudgedResponse {
    /// The verdict on a response that ends inside its reasoning, regardless of the content.
    public static let unfinished = Verdict.wrong("the response ends within its thoughts, before an answer")
}
