public import Autodidact

extension ImprovedModel {
    /// Answers an image, with the text that stands beside it if the model has learned from both.
    ///
    /// ```swift
    /// let model = try await ImprovedModel(contentsOf: folder)
    /// let answer = try await model.answer(image: ImageAttachment(try Data(contentsOf: URL(fileURLWithPath: "photo.jpg"))))
    /// ```
    public func answer(image: ImageAttachment, text: String = "") async throws -> ModelAnswer {
        try await answer(AskedConversation([ConversationTurn(.user, text, images: [image])]))
    }
}
