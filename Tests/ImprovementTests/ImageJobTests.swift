import Autodidact
import Foundation
import RunStore
import Synchronization
import TaskLibrary
import TestSupport
import Testing
import Texts

@testable import Composition
@testable import Improvement

@Suite("Jobs with images, from a folder to an endpoint")
struct ImageJobTests {
    private let scratch: Scratch

    /// The bodies that an endpoint has received.
    private final class Bodies: Sendable {
        let all = Mutex<[String]>([])
    }

    init() throws { scratch = try Scratch() }

    /// Writes 60 images; numbers that no other test uses keep their bytes out of the catalogue.
    private func draw(from first: Int = 0, name: (Int) -> String) throws {
        for number in 0..<60 { try DrawnImage(first + number).write(to: scratch.path(name(number))) }
    }

    private func drawLabelled(from first: Int = 0) throws { try draw(from: first) { "photos/\($0 % 2 == 0 ? "cat" : "dog")/\($0).png" } }

    private func job(_ name: String) async throws -> PreparedJob {
        let request = ImprovementRequest(file: scratch.path(name))
        return try await ProgramHost.with(.sandbox, in: RunEnvironment()) { try await PreparedJob(request, host: $0) }
    }

    /// Runs work with the name of an endpoint that answers `cat`, and returns the bodies that it received.
    private func withEndpoint(_ work: @escaping @Sendable (String) async throws -> Void) async throws -> [String] {
        let bodies = Bodies()
        let reply = #"{"choices": [{"index": 0, "message": {"role": "assistant", "content": "cat"}, "finish_reason": "stop"}]}"#
        try await FakeChat { fields, _ in
            guard let data = try? JSONSerialization.data(withJSONObject: fields, options: .withoutEscapingSlashes) else { return (400, "") }
            bodies.all.withLock { $0.append(String(decoding: data, as: UTF8.self)) }
            return fields["n"] == nil ? (200, reply) : (400, #"{"error": {"message": "'n' is not supported", "param": "n"}}"#)
        }.serving { try await work("openai+\($0)#eyes") }
        return bodies.all.withLock { $0 }
    }

    @Test("a folder for each label is a job of labels, whose summary names its images")
    func labels() async throws {
        try drawLabelled()
        try DrawnImage(70).write(to: scratch.path("photos/unlabelled/a.png"))
        let prepared = try await job("photos")
        #expect(prepared.job.header.labels == ["cat", "dog"] && prepared.job.rows.count { $0.reference == nil } == 1)
        #expect(prepared.introduction[0].contains("images in 'image', answers in 'label'"))
        #expect(prepared.introduction.contains { $0.contains("[image ") })
        let baselines = Baselines(of: prepared.job, files: prepared.files, within: 60, clock: TickingClock())
        #expect(baselines.responders.map { $0.name } == ["commonest answer"])
    }

    @Test("a broken file in a folder is named by its path")
    func broken() async throws {
        try drawLabelled()
        for name in ["a.jpg", "b.gif"] { try scratch.write("photos/cat/" + name, ["GIF89a"]) }
        let message = await refusal { _ = try await job("photos") }
        #expect(message.contains("at cat/a.jpg: field 'image' cannot be used") && message.contains("convert it to JPEG, PNG or WebP"))
    }

    @Test("JSON files with the names of images are their answers")
    func answerFiles() async throws {
        try draw { "data/img/\($0).png" }
        try FileManager.default.createDirectory(atPath: scratch.path("data/key"), withIntermediateDirectories: true)
        for number in 0..<50 {
            try scratch.write("data/key/\(number).json", ["{", #""shop": "S\#(number)", "total": "\#(number).50""#, "}"])
        }
        let job = try await job("data").job
        #expect(job.header.kind == .objects && job.rows.count { $0.reference == nil } == 10 && job.images.count == 60)
    }

    @Test("a folder with a table of its images is read as that table")
    func metadata() async throws {
        try draw { "set/\($0).png" }
        try scratch.write("set/metadata.csv", ["file_name,label"] + (0..<60).map { "\($0).png,\($0 % 3 == 0 ? "a" : "b")" })
        #expect(try await job("set").job.header.columns.images == ["file_name"])
    }

    @Test("a local model of text refuses rows with images, also those that would pass for a task file")
    func refused() async throws {
        try draw { "\($0).png" }
        let file = try scratch.write("rows.jsonl", (0..<60).map { #"{"image": "\#($0).png", "prompt": "How many?", "answer": \#($0)}"# })
        var request = EvalRequest(model: "seedling")
        request.task.name = file
        request.task.verifier = "number"
        let message = await refusal { _ = try await request.run(environment: NoteLog().environment()) }
        #expect(message.contains("rows.jsonl:") && message.contains("reads only text"), "\(message)")
    }

    @Test("apply sends an endpoint each image of a folder or of a column as a data URL", arguments: ["photos", "rows.csv"])
    func applied(input: String) async throws {
        for number in 0..<3 { try DrawnImage(number).write(to: scratch.path("photos/\(number).png")) }
        try scratch.write("rows.csv", ["path,question"] + (0..<3).map { "photos/\($0).png,What is it?" })
        let bodies = try await withEndpoint { [scratch] model in
            let request = ApplyRequest(run: model, file: scratch.path(input), output: scratch.path("out.csv"))
            let applied = try await request.run(environment: RunEnvironment())
            #expect(applied.unanswered == 0)
        }
        for number in 0..<3 { #expect(try bodies.contains { $0.contains(try DrawnImage(number).url) }) }
        #expect(try scratch.text("out.csv").contains(input == "photos" ? "2.png,cat" : "photos/2.png,What is it?,cat"))
    }

    @Test("an improvement keeps its images, so that it needs the user's files no more")
    func stored() async throws {
        try drawLabelled(from: 5_000)
        let store = try scratch.store()
        _ = try await withEndpoint { [scratch] model in
            var request = ImprovementRequest(file: scratch.path("photos"), seconds: 86_400)
            request.model = model
            request.calls = 400
            _ = try await request.run(in: store, environment: RunEnvironment())
        }
        try FileManager.default.removeItem(atPath: scratch.path("photos"))
        let job = try Job(storedAt: try ImprovementFolder(named: "last", in: store).jobFile.path)
        #expect(try job.images.count == 60 && job.images.allSatisfy { ImageID(of: try ImageCatalog.shared.bytes(of: $0)) == $0 })
    }
}
