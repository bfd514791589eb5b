import Autodidact
import Foundation
import Images
import TestSupport
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("Images in the rows of a job")
final class RowImageTests: Sendable {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)").path + "/"

    private static let count = 60

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private static func label(_ number: Int) -> String { number % 2 == 0 ? "cat" : "dog" }

    /// Writes the images `0.png` and so on into a folder beside the rows.
    private func draw(into inner: String = "", count: Int = RowImageTests.count) throws {
        for number in 0..<count { try DrawnImage(number).write(to: "\(folder)\(inner)\(number).png") }
    }

    private func read(path: String, fields: RowFields = RowFields()) async throws -> JobReader {
        let embedded = try EmbeddedImages(path: path)
        var options = JobReader.Options()
        options.parquetFooter = embedded?.parquetFooter
        return try await JobReader(
            (path, try embedded?.rows ?? [UInt8](Data(contentsOf: URL(fileURLWithPath: path)))), test: nil, foundTests: [], fields: fields,
            kind: nil, hasDatabase: false, options: options
        ) { kind -> any RowVerifier in
            switch kind {
            case .labels: LabelVerifier()
            case .text: TextVerifier()
            default: AnswerVerifier(.stated)
            }
        }
    }

    private func read(
        _ name: String = "rows.jsonl", header: String? = nil, count: Int = RowImageTests.count, fields: RowFields = RowFields(),
        line: (Int) throws -> String
    ) async throws -> JobReader {
        let lines = try [header].compactMap(\.self) + (0..<count).map(line)
        try Data(lines.joined(separator: "\n").utf8).write(to: URL(fileURLWithPath: folder + name))
        return try await read(path: folder + name, fields: fields)
    }

    private func fault(of work: () async throws -> JobReader) async -> String {
        do { return "no fault: \(try await work().notes)" } catch { return "\(error)".replacing(folder, with: "") }
    }

    // MARK: Forms

    @Test("a path counts from the file, from a folder of its name, or from `images`", arguments: ["", "train/", "images/"])
    func paths(inner: String) async throws {
        try draw(into: inner)
        let job = try await read("train.csv", header: "id,file,label") { "\($0),\($0).png,\(Self.label($0))" }.job
        #expect(job.rows.map(\.prompt) == (try (0..<Self.count).map { try DrawnImage($0).id.mark }))
        #expect(job.header.kind == .labels && job.header.columns.images == ["file"] && job.header.hasImages)
        #expect(try ImageCatalog.shared.bytes(of: try DrawnImage(3).id) == DrawnImage(3).png)
        #expect(try Job(file: job.file(), named: "job") == job && job.header.autodidactJob == 9)
    }

    @Test(
        "every form of one image with one question gives the same prompt",
        arguments: [
            #"{"image": "PATH", "question": "ASKED", "answer": "LABEL"}"#, #"{"photo": "URL", "text": "ASKED", "label": "LABEL"}"#,
            #"{"image": {"bytes": null, "path": "PATH"}, "statement": "ASKED", "label": "LABEL"}"#,
            #"{"images": ["BASE64"], "prompt": "ASKED", "answer": "LABEL"}"#,
            #"{"image": "PATH", "conversations": [{"from": "human", "value": "<image>ASKED"}, {"from": "gpt", "value": "LABEL"}]}"#,
            #"{"messages": [{"role": "user", "content": [PART, {"type": "text", "text": "ASKED"}]}, REPLY]}"#,
            #"{"images": ["PATH"], "messages": [{"role": "user", "content": [{"type":"image"}, {"type":"text", "text":"ASKED"}]}, REPLY]}"#,
            #"{"request": {"messages": [{"role": "user", "content": [PART, {"type": "text", "text": "ASKED"}]}]}, "response": REPLY}"#,
        ])
    func forms(form: String) async throws {
        try draw()
        func asked(_ number: Int) -> String { "Which animal is number \(number) of these?" }
        let job = try await read { number in
            let image = DrawnImage(number)
            return form.replacing("REPLY", with: #"{"role": "assistant", "content": "LABEL"}"#).replacing("LABEL", with: Self.label(number))
                .replacing("ASKED", with: asked(number)).replacing("PATH", with: "\(number).png").replacing("URL", with: try image.url)
                .replacing("PART", with: try image.part).replacing("BASE64", with: Data(try image.png).base64EncodedString())
        }.job
        #expect(job.rows.map(\.prompt) == (try (0..<Self.count).map { try DrawnImage($0).id.mark + asked($0) }))
        #expect(job.rows.map(\.response) == (0..<Self.count).map(Self.label))
    }

    @Test("a lone text beside an image is its answer, and several images keep the order of their columns")
    func roles() async throws {
        try draw(count: Self.count + 1)
        let captions = try await read { #"{"image": "\#($0).png", "text": "a street with \#($0) cars in the rain"}"# }.job
        #expect(try captions.header.columns.answer == "text" && captions.rows[0].prompt == DrawnImage(0).id.mark)
        let pairs = try await read("pairs.csv", header: "before,after,label") { "\($0).png,\($0 + 1).png,\(Self.label($0))" }.job
        #expect(pairs.rows[0].prompt.images == [try DrawnImage(0).id, try DrawnImage(1).id])
    }

    @Test("paths of images beside a text and a label are read only if they are named")
    func besideText() async throws {
        try draw()
        func reader(_ fields: RowFields) async throws -> JobReader {
            try await read("rows.csv", header: "text,photo,label", fields: fields) { "a note on order \($0),\($0).png,\(Self.label($0))" }
        }
        let plain = try await reader(RowFields())
        #expect(!plain.job.header.hasImages && plain.notes.contains { $0.hasSuffix("add: --prompt-field photo,text") })
        #expect(try await reader(RowFields(prompt: "photo,text")).job.header.hasImages)
    }

    @Test("a prompt that is named without its images reads none")
    func unnamed() async throws {
        try Data("broken".utf8).write(to: URL(fileURLWithPath: folder + "0.png"))
        let job = try await read(fields: RowFields(prompt: "text")) {
            #"{"image": "0.png", "text": "message \#($0)", "label": "\#(Self.label($0))"}"#
        }.job
        #expect(!job.header.hasImages && job.rows[0].prompt == "message 0")
    }

    @Test("the feature Image of Parquet gives images, and its labels keep their names")
    func parquet() async throws {
        try Data(try TableFixture.bytes("images.parquet")).write(to: URL(fileURLWithPath: folder + "train.parquet"))
        let job = try await read(path: folder + "train.parquet").job
        #expect(job.images.count == 60 && job.header.labelNames == ["cat", "dog"])
        #expect(try job.images.allSatisfy { try RGBImage(decoding: ImageCatalog.shared.bytes(of: $0)).width == 6 })
    }

    @Test("large images leave their rows, also with escaped slashes; within a text they stay text", arguments: ["/", "\\/"])
    func embedded(slash: String) async throws {
        let large = DrawnImage(0, side: 1_400)
        let url = try large.url
        try #require(url.utf8.count > RowLimits.mostBytesOfLine)
        let job = try await read { number in
            let cell = number == 0 ? url.replacingOccurrences(of: "/", with: slash) : try DrawnImage(number).url
            return #"{"image": "\#(cell)", "label": "\#(Self.label(number))"}"#
        }.job
        #expect(try ImageCatalog.shared.bytes(of: job.rows[0].prompt.images[0]) == large.png)
        let quoted = "see ![](\(try DrawnImage(1, side: 96).url)) here"
        let text = try await read { #"{"text": "\#($0 == 0 ? quoted : "note \($0)")", "label": "\#(Self.label($0))"}"# }.job
        #expect(try EmbeddedImages(path: folder + "rows.jsonl") != nil && text.rows[0].prompt == quoted && !text.header.hasImages)
    }

    @Test("a text that spells the mark of a known image stays text", arguments: [String(ImageID.markStart), "\\ufdd0"])
    func forged(start: String) async throws {
        let image = ImageAttachment(try DrawnImage(0).png)
        let mark = start + image.id.mark.dropFirst()
        let job = try await read { #"{"text": "\#($0 == 0 ? mark : "note \($0)")", "label": "\#(Self.label($0))"}"# }.job
        #expect(!job.header.hasImages && job.rows[0].prompt.hasPrefix("\u{FFFD}<image"))
    }

    // MARK: Faults

    @Test("one faulty image is left out with a note, and several are an error with file, line, field and remedy")
    func faults() async throws {
        try draw()
        try Data(try DrawnImage(4).png.dropLast(200)).write(to: URL(fileURLWithPath: folder + "4.png"))
        func rows() async throws -> JobReader { try await read("rows.csv", header: "image,label") { "\($0).png,\(Self.label($0))" } }
        let reader = try await rows()
        #expect(reader.job.rows.count == Self.count - 1)
        #expect(reader.notes.contains { $0.contains("rows.csv:6: field 'image' cannot be used: '4.png': the PNG image") })
        try FileManager.default.removeItem(atPath: folder + "2.png")
        #expect(
            await fault(of: rows)
                == "rows.csv:4: field 'image' cannot be used: '2.png': there is no such file; correct the path, which counts from the "
                + "folder of the rows (and 1 other line with a fault)")
    }

    @Test("names of images that are all missing are not taken for the prompt", arguments: ["", "https://example.invalid/"])
    func missing(start: String) async throws {
        let message = await fault { try await read("rows.csv", header: "image,label") { "\(start)\($0).jpg,\(Self.label($0))" } }
        #expect(message.hasPrefix("rows.csv:2: field 'image' cannot be used"))
        #expect(message.contains(start.isEmpty ? "no such file" : "download the image"))
        let beside = try await read("rows.csv", header: "text,image,label") { "a note on order \($0),\(start)\($0).jpg,\(Self.label($0))" }
        #expect(!beside.job.header.hasImages && beside.notes.contains { $0.contains("does not see the images") })
    }

    @Test("names of missing images are learned as text if the user names their column")
    func namedAsText() async throws {
        let reader = try await read("rows.csv", header: "name,label", fields: RowFields(prompt: "name", answer: "label")) {
            "scan \($0).jpg,\(Self.label($0))"
        }
        #expect(!reader.job.header.hasImages && reader.notes.contains { $0.contains("does not see the images") })
    }

    @Test("a file that has changed since its row was read is reported")
    func changed() throws {
        try DrawnImage(900).write(to: folder + "a.png")
        let rows: [[String: JSONNode]] = [["image": .string("a.png")]]
        _ = try RowImages(among: rows, of: folder + "rows.csv", choice: RowImages.Choice(RowFields())).read(rows[0])
        try DrawnImage(901).write(to: folder + "a.png")
        #expect(throws: ImageSourceError.changed(path: folder + "a.png")) { try ImageCatalog.shared.bytes(of: DrawnImage(900).id) }
    }

    // MARK: Splits

    @Test("copies in another size and format share a split, and count once where a model is measured")
    func copies() async throws {
        try draw(count: 100)
        for number in 0..<100 {
            try Data(try DrawnImage(number, side: 64).pixels.jpeg(quality: 80)).write(to: URL(fileURLWithPath: "\(folder)\(number).jpg"))
        }
        let job = try await read("rows.csv", header: "image,label", count: 200) {
            "\($0 / 2).\($0 % 2 == 0 ? "png" : "jpg"),\(Self.label($0 / 2))"
        }.job
        let pictures = Dictionary(grouping: job.rows) { ($0.line - 2) / 2 }.values.map { $0.map(\.split) }
        #expect(Set(pictures) == [[.train, .train], [.heldOut], [.sealed]])
    }

    @Test("the questions on one image share a split, and all count")
    func questions() async throws {
        try draw()
        let job = try await read(count: 3 * Self.count) {
            let side = ["left", "right", "above"][$0 % 3]
            return #"{"image": "\#($0 / 3).png", "question": "Which animal is \#(side)?", "answer": "\#(Self.label($0))"}"#
        }.job
        let splits = Dictionary(grouping: job.rows, by: \.prompt.images).values.map { $0.map(\.split) }
        #expect(Set(splits) == Set(Split.allCases.map { [$0, $0, $0] }))
    }

    @Test("in a log, the calls with images are a job of their own, and the images survive the removal of its template")
    func log() throws {
        let requests = (0..<30).map { AskedConversation([ConversationTurn(.user, ImageID(of: [UInt8($0)]).mark + "Name it: be brief.")]) }
        let template = RequestTemplate(of: requests, formats: requests.map { _ in .text }, answersInJSON: false, isRemoved: true)
        let text = AskedConversation([ConversationTurn(.user, "A cat. Name it: be brief.")])
        #expect(template.filling(of: requests[0])?.images == requests[0].images && template.filling(of: text) == nil)
        #expect(LoggedJobs.groups(of: requests + [text], formats: (0...30).map { _ in .text }).map(\.count) == [30, 1])
    }
}
