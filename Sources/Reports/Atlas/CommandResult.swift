/// The result of a card's own commands on public data, as `Scripts/bench-cards` records it.
package struct CommandResult: CardResult, Hashable, Decodable {
    package let system: String
    /// The command lines as they were run.
    private let commands: [String]
    /// A paragraph on the model, the rows and the machine, in Markdown.
    private let setup: String
    /// The figures and their causes, in Markdown; each is an item of a list.
    private let findings: [String]

    /// The path of the record, relative to the folder of the Atlas.
    package static let file = "use/commands.json"

    package var section: String {
        """
        ## This card's command on real data

        ```sh
        \(commands.joined(separator: "\n"))
        ```

        \(setup) Brackets hold 95 % intervals ([method](../docs/background/measuring-improve.md#the-commands-of-the-cards)).

        \(findings.map { "- " + $0 }.joined(separator: "\n"))
        """
    }
}
