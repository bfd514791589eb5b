/// The first elements of a sequence in some order, found without sorting the rest.
struct Shortlist<Element> {
    /// At most `capacity` elements, in order.
    private(set) var elements: [Element] = []
    private let capacity: Int
    private let precedes: (Element, Element) -> Bool

    init(capacity: Int, by precedes: @escaping (Element, Element) -> Bool) {
        precondition(capacity > 0, "a shortlist needs room")
        (self.capacity, self.precedes) = (capacity, precedes)
    }

    /// The element that a new one must precede; nil if there is still room.
    var limit: Element? { elements.count == capacity ? elements.last : nil }

    /// Adds the element if it is among the first.
    mutating func offer(_ element: Element) {
        if let limit {
            guard precedes(element, limit) else { return }
            elements.removeLast()
        }
        var (low, high) = (0, elements.count)
        while low < high {
            let middle = (low + high) / 2
            if precedes(element, elements[middle]) { high = middle } else { low = middle + 1 }
        }
        elements.insert(element, at: low)
    }
}
