import ArgumentParser
import Composition
import Reports

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Check that this machine meets the requirements of a run.")

    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() async throws {
        let console = output.console
        let checks = await DoctorRequest(store: store.path).run(environment: RunEnvironment(console, models: models))
        try console.show(
            checks,
            text: table(
                columns: [TextColumn(""), TextColumn(""), TextColumn("")],
                rows: checks.map { [$0.isMet ? "ok" : "missing", $0.need, $0.finding] }, width: console.width, color: console.color))
        if let unmet = checks.first(where: { !$0.isMet && $0.isRequired }) { throw WorkFailed("\(unmet.need): \(unmet.finding)") }
    }
}
