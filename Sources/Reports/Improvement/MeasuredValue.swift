public import Autodidact

/// The value of a measure that is specific to a kind of job, such as chrF or F1.
public struct MeasuredValue: Sendable, Hashable, Codable {
    /// The measure's identifier, such as `microF1`.
    public let key: String
    /// The measure's display name.
    public let name: String
    /// The value, formatted on the measure's customary scale, such as 0 to 100 for F1.
    public let text: String
    /// The value with its 95 % bootstrap interval.
    public let value: Estimate
    /// The difference between two models on the same rows, with its paired 95 % interval; nil if nothing is compared.
    ///
    /// In `improve` and `eval`, it is the value of the improved or evaluated model (or solver) minus `value`. In `compare`, it is `value`
    /// minus the base model's value.
    public let difference: Estimate?
    /// The two-sided p-value of `difference`.
    public let pValue: Double?
    /// The interval of `value`, formatted on the scale of `text`.
    public package(set) var intervalText: String?
    /// `difference` with its interval, formatted on the scale of `text`.
    public package(set) var differenceText: String?

    package init(key: String, name: String, text: String, value: Estimate, difference: Estimate? = nil, pValue: Double? = nil) {
        self.key = key
        self.name = name
        self.text = text
        self.value = value
        self.difference = difference
        self.pValue = pValue
    }

    /// Whether accuracy is worth showing beside the primary measure with this key; scores on a scale are hardly ever met exactly.
    package static func showsAccuracy(besidePrimary key: String?) -> Bool { key != "spearman" }
}
