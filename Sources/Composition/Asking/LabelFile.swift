import Autodidact
import Foundation
import Platform
import RunStore
package import Systems
import TaskLibrary
import Texts

/// The file of a person's answers: JSON lines such as `{"prompt": "Where is my card?", "label": "card_arrival"}`.
///
/// The label of a skipped row is null. The user may edit the file; of two lines with one prompt the later counts.
package struct LabelFile: AnswerRecord {
    package let path: String

    private static let example = #"{"prompt": "…", "label": "…"}"#, mostBytes = 1 << 28

    private var url: URL { URL(fileURLWithPath: path).resolvingSymlinksInPath() }

    /// A file that is only read.
    package init(reading path: String) { self.path = path }

    /// A file that answers are added to; it is created if necessary, and checked before anybody spends time on a question.
    ///
    /// - Throws: `BadInput` if it cannot be written, or has a faulty line.
    package init(extending path: String) throws {
        self.path = path
        _ = try OutputPath.file(path, for: "--answers")
        let (disk, isNew) = (SystemDisk(), !SystemDisk().exists(url))
        if !isNew { _ = try answers() }
        var text = isNew ? "" : try self.text()
        if text.last?.isNewline == false { text += "\n" }
        do {
            // Lines can only be appended to UTF-8 that ends with a line break.
            if try isNew || disk.read(url) != Data(text.utf8) { try disk.writeAtomically(Data(text.utf8), to: url) }
            _ = try AppendedFile(url.path)
        } catch {
            throw BadInput("the file of answers cannot be written (\(error)); name another with --answers")
        }
    }

    package func answers() throws -> [KeptAnswer] {
        var (answers, places) = ([KeptAnswer](), [String: Int]())
        let lines = try text().utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (number, line) in zip(1..., lines.map { String(decoding: $0, as: UTF8.self).withoutOuterSpace }) where !line.isEmpty {
            let answer = try answer(in: line, number: number)
            if let place = places[answer.prompt] {
                answers[place] = answer
            } else {
                places[answer.prompt] = answers.count
                answers.append(answer)
            }
        }
        return answers
    }

    package func append(_ answer: KeptAnswer) throws {
        try AppendedFile(url.path).append(Self.line(of: answer))
        try FileHandle(forWritingTo: url).synchronizeFully()
    }

    package func removeLast(_ answer: KeptAnswer) throws {
        let (content, line) = (try SystemDisk().read(url), Self.line(of: answer))
        guard content.suffix(line.count) == line else {
            throw BadInput("\(path) has changed since the last answer, which cannot be undone; correct the file, and repeat the command")
        }
        let file = try FileHandle(forWritingTo: url)
        try file.truncate(atOffset: UInt64(content.count - line.count))
        try file.synchronizeFully()
    }

    private func text() throws -> String { try InputFile(path, kind: "file of answers").text(most: Self.mostBytes) }

    private func answer(in line: String, number: Int) throws(BadInput) -> KeptAnswer {
        func fault(_ cause: String) -> BadInput { BadInput("\(path):\(number): \(cause); write the line as \(Self.example), or remove it") }
        let node: JSONNode
        do { node = try JSONNode.read(line, keepsNumbers: true) } catch { throw fault("the line is not JSON (\(error.reason))") }
        guard case .string(let prompt)? = node[["prompt"]] else { throw fault("field 'prompt' is missing or is not text") }
        switch node[["label"]] {
        case .null?: return KeptAnswer(prompt: prompt, label: nil)
        case .string(let text)?, .number(let text)?: return KeptAnswer(prompt: prompt, label: text.withoutOuterSpace.isEmpty ? nil : text)
        case .bool(let value)?: return KeptAnswer(prompt: prompt, label: "\(value)")
        default: throw fault("field 'label' is missing or is not one label")
        }
    }

    private static func line(of answer: KeptAnswer) -> Data {
        Data("{\"prompt\": \(answer.prompt.jsonLiteral), \"label\": \(answer.label?.jsonLiteral ?? "null")}\n".utf8)
    }
}
