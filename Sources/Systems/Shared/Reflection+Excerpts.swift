import Texts

extension Reflection {
    /// A text for a writer's prompt: without outer white space, and without its middle if it has more than 1,500 characters.
    static func shortened(_ text: String) -> String {
        let (text, half) = (text.withoutOuterSpace, 750)
        return text.count > 2 * half ? text.prefix(half) + " … " + text.suffix(half) : text
    }
}
