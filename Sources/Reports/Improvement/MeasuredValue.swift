public import Autodidact

/// The value of one measure of a job's field, such as chrF or F1.
public struct MeasuredValue: Sendable, Hashable, Codable {
    /// The measure's name for programs, such as `microF1`.
    public let key: String
    /// The measure's name for people.
    public let name: String
    /// The value as its field prints it.
    public let text: String
    /// The value with its 95 % bootstrap interval.
    public let value: Estimate
    /// The improved model's value minus this one on the same rows, with its paired 95 % interval; nil if nothing is compared.
    public let difference: Estimate?
    /// The two-sided p-value of that difference.
    public let pValue: Double?
    /// The interval of the value, on the scale of `text`.
    public package(set) var intervalText: String?
    /// The difference with its interval, on the scale of `text`.
    public package(set) var differenceText: String?

    package init(key: String, name: String, text: String, value: Estimate, difference: Estimate? = nil, pValue: Double? = nil) {
        self.key = key
        self.name = name
        self.text = text
        self.value = value
        self.difference = difference
        self.pValue = pValue
    }
}
