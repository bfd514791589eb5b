// Answers each line of the standard input with the exported model whose folder is the argument.

import AutodidactRuntime
import Foundation

func fail(_ message: String) -> Never {
    FileHandle.standardError.write(Data((message + "\n").utf8))
    exit(2)
}

guard CommandLine.arguments.count == 2 else { fail("usage: answer FOLDER < QUESTIONS") }

do {
    let model = try await ImprovedModel(contentsOf: URL(fileURLWithPath: CommandLine.arguments[1]))
    while let question = readLine() {
        let answer = try await model.answer(question)
        print(answer.response, answer.confidence.map { String(format: "%.2f", $0) } ?? "", separator: "\t")
    }
} catch {
    fail("error: \(error)")
}
