import AutodidactCore
import Foundation

let arguments = CommandLine.arguments.dropFirst()
let store = try RunStore(folder: URL(fileURLWithPath: RunStore.defaultFolderName))
if arguments.first == "--hub" {
    try await teachDates(to: arguments.dropFirst().first ?? "HuggingFaceTB/SmolLM2-135M-Instruct", store: store)
} else {
    try await teachSums(toModelIn: try arguments.first.map { URL(fileURLWithPath: $0) } ?? Seedling.folder(), store: store)
}
