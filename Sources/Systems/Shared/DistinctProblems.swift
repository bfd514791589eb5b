import Autodidact

extension [Problem] {
    /// The first occurrence of each problem; a file's problems repeat once all have been drawn.
    var distinct: [Problem] { uniqued(on: \.id) }
}
