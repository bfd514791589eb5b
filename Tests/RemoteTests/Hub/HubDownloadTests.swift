import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Remote

/// Over real sockets, on free ports of loopback; the clock is not the real one, so that nothing waits.
@Suite("A model of the hub")
struct HubDownloadTests {
    private static let commit = String(repeating: "0123456789", count: 4)
    private static let configuration = Array(
        #"{"model_type":"llama","hidden_size":8,"intermediate_size":8,"num_hidden_layers":1,"num_attention_heads":1,"vocab_size":8}"#.utf8)
    private static let weights = (0..<300_000).map { UInt8(truncatingIfNeeded: $0 &* 7 ^ $0 >> 8) }
    private static let files: [String: [UInt8]] = [
        "config.json": configuration, "tokenizer.json": Array("{}".utf8), "chat_template.jinja": Array("{{ x }}".utf8),
        "tokenizer_config.json": Array(#"{"a":1}"#.utf8), "model.safetensors": weights, "pytorch_model.bin": [1], "README.md": [2],
        "onnx/config.json": [3], "../escape.json": [4], ".hidden.json": [5],
    ]

    /// A hub with a cache of its own.
    private struct Place: Sendable {
        let hub: FakeHub
        let endpoint: String
        let cache: HubCache
        let told = Recorder<HubDownload.Progress>()

        func fetch(
            _ name: String = "owner/name", token: String? = nil, isOffline: Bool = false, isRead: Bool = false
        ) async throws -> HubSnapshot {
            let settings = HubSettings(
                endpoint: endpoint, isOffline: isOffline, token: try token.map { try Secret($0, from: .environment("HF_TOKEN")) },
                patience: .seconds(3600))
            let download = HubDownload(into: cache, settings: settings, pacing: FakeWorld().pacing) { [told] in told.record($0) }
            return try await download.fetch(try #require(HubModelName(name)), isRead: isRead)
        }

        /// The model, where all of it is in the cache.
        var snapshot: HubSnapshot? { HubModelName("owner/name").flatMap(cache.snapshot) }

        /// The folder of the model in the cache.
        var folder: URL { cache.place(of: "owner/name") }

        func content(_ path: String) -> [UInt8]? { (try? Data(contentsOf: folder.appendingPathComponent(path))).map { [UInt8]($0) } }

        var growing: URL { folder.appendingPathComponent("blobs/\(ContentHash.hexadecimal(of: HubDownloadTests.weights)).incomplete") }
    }

    private func with<Result: Sendable>(
        _ files: [String: [UInt8]] = files, refusal: (status: Int, code: String)? = nil,
        _ work: @escaping @Sendable (Place) async throws -> Result
    ) async throws -> Result {
        let hub = FakeHub(gitBlob: FileHash.gitBlob)
        hub.publish(FakeHub.Model(commit: Self.commit, files: files, refusal: refusal), as: "owner/name")
        return try await FakeAdapter.withFolder { folder in
            try await hub.serving { try await work(Place(hub: hub, endpoint: $0, cache: HubCache(folder: folder))) }
        }
    }

    @Test("lies in the cache as other tools write it, and nobody is asked for it again")
    func layout() async throws {
        try await with { place in
            #expect(place.snapshot == nil && place.cache.models.isEmpty)
            let snapshot = try await place.fetch()
            #expect(snapshot.commit == Self.commit && snapshot.name == "owner/name@" + Self.commit)
            let links = try FileManager.default.contentsOfDirectory(atPath: snapshot.folder.path).sorted()
            #expect(links == ["chat_template.jinja", "config.json", "model.safetensors", "tokenizer.json", "tokenizer_config.json"])
            let hash = ContentHash.hexadecimal(of: Self.weights)
            let link = snapshot.folder.appendingPathComponent("model.safetensors").path
            #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == "../../blobs/" + hash)
            #expect(place.content("blobs/" + hash) == Self.weights && place.content("refs/main") == Array(Self.commit.utf8))
            #expect(place.content(".no_exist/\(Self.commit)/generation_config.json") == [])
            #expect(try FileManager.default.contentsOfDirectory(atPath: place.folder.appendingPathComponent("blobs").path).count == 5)
            #expect(try snapshot.weightsHashes() == ["model.safetensors": hash])
            let total = links.reduce(0) { $0 + (Self.files[$1]?.count ?? 0) }
            #expect(place.told.values.last == HubDownload.Progress(present: total, received: total, total: total))
            _ = place.hub.questions()
            let found = try #require(place.snapshot)
            #expect(found.folder == snapshot.folder && found.isSettled && place.hub.questions().isEmpty)
            #expect(place.cache.models.map { "\($0.name)" } == ["owner/name"])
            // What is there is not sent again.
            _ = try await place.fetch("owner/name@v1")
            #expect(place.hub.questions().allSatisfy { $0.method == "HEAD" || $0.path.hasPrefix("/api/models/") })
            #expect(place.cache.models.map { "\($0.name)" } == ["owner/name", "owner/name@v1"])
        }
    }

    @Test("follows the hub's redirection of a small file, which states no size")
    func redirectedSmallFile() async throws {
        try await with { place in
            let snapshot = try await place.fetch()
            #expect(place.content("snapshots/\(snapshot.commit)/config.json") == Self.files["config.json"])
            let redirected = place.hub.questions().filter { $0.path.hasPrefix(FakeHub.smallFiles) }
            #expect(Set(redirected.filter { $0.path.contains("/config.json?") }.map(\.method)) == ["HEAD", "GET"])
            #expect(!redirected.contains { $0.path.contains("model.safetensors") })
        }
    }

    @Test("goes on where the connection was cut, as often as something comes")
    func cut() async throws {
        try await with { place in
            place.hub.cut("model.safetensors", after: 100_000, 1, 1, 1, 1, 1, 50_000)
            _ = try await place.fetch()
            let ranges = place.hub.questions().filter { $0.isElsewhere && $0.method == "GET" }.map(\.range)
            #expect(ranges.first == .some(nil) && ranges.dropFirst().first == "bytes=100000-" && ranges.last == "bytes=150005-")
            #expect(place.told.values.map(\.present) == place.told.values.map(\.present).sorted())
        }
    }

    @Test("goes on where an earlier call was stopped, and begins anew where that has left something else")
    func leftover() async throws {
        for (left, range) in [(Array(Self.weights.prefix(200_000)), "bytes=200000-"), ([UInt8](repeating: 9, count: 300_000), nil)] {
            try await with { place in
                try FileManager.default.createDirectory(
                    at: place.growing.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(left).write(to: place.growing)
                let snapshot = try await place.fetch()
                #expect(place.content("snapshots/\(snapshot.commit)/model.safetensors") == Self.weights)
                #expect(place.hub.questions().filter { $0.isElsewhere }.map(\.range) == [range])
                #expect(place.told.values.last?.present == place.told.values.last?.total)
            }
        }
    }

    @Test("can be stopped half-way, at once, and keeps what has come")
    func stopped() async throws {
        try await with { place in
            place.hub.stall("model.safetensors")
            let fetching = Task { try await place.fetch() }
            await place.told.reaches { $0.received > 100_000 }
            fetching.cancel()
            await #expect(throws: CancellationError.self) { try await fetching.value }
            let size = try FileManager.default.attributesOfItem(atPath: place.growing.path)[.size] as? Int
            #expect((100_000..<300_000).contains(size ?? 0))
            #expect(place.snapshot == nil)
        }
    }

    @Test("is refused where a file has another hash, or ends too soon")
    func wrongFile() async throws {
        let other = Array(Self.weights.reversed())
        let cases = [(other, "sent a file with the wrong hash: it is"), (Self.weights + [0], "shorter than its stated size")]
        for (stated, words) in cases {
            try await with { place in
                place.hub.state(stated, of: "model.safetensors")
                let error = await #expect(throws: HubError.self) { try await place.fetch() }
                #expect(error?.description.contains(words) == true, "\(String(describing: error))")
                #expect(place.snapshot == nil)
                #expect(place.content("snapshots/\(Self.commit)/model.safetensors") == nil)
            }
        }
    }

    @Test("is asked for with the token, which no other host gets")
    func token() async throws {
        try await with { place in
            _ = try await place.fetch(token: "planted")
            let questions = place.hub.questions()
            #expect(questions.contains { $0.isElsewhere } && questions.filter { $0.isElsewhere }.allSatisfy { $0.token == nil })
            #expect(questions.filter { !$0.isElsewhere }.allSatisfy { $0.token == "Bearer planted" })
        }
    }

    @Test(
        "that cannot be had is told in one sentence, with what to do",
        arguments: [
            (404, "RepoNotFound", nil, "no model of that name", "set HF_TOKEN"),
            (401, "RepoNotFound", "t", "no model of that name", "whether the account of your token may see it"),
            (401, "GatedRepo", nil, "is gated; accept its terms", "set HF_TOKEN to a token of yours"),
            (403, "GatedRepo", "t", "is gated; accept its terms", "use a token of that account"),
            (401, "", "t", "rejects your token", "unset it for public models"),
            (404, "RevisionNotFound", nil, "has no branch, tag or commit 'main'", "/commits"),
            (503, "", nil, "answered 503", "try later"),
        ] as [(Int, String, String?, String, String)])
    func refused(status: Int, code: String, token: String?, what: String, remedy: String) async throws {
        try await with(refusal: (status, code)) { place in
            let error = await #expect(throws: HubError.self) { try await place.fetch(token: token) }
            let text = error?.description ?? ""
            #expect(text.contains(what) && text.contains(remedy) && !text.contains("\n"), "\(text)")
        }
    }

    @Test("that cannot be read here is refused before its weights come")
    func unread() async throws {
        let cases: [(change: [String: [UInt8]?], words: [String])] = [
            (["model.safetensors": nil], ["has no model.safetensors", "only pytorch_model.bin", "save_pretrained"]),
            (["tokenizer.json": nil], ["has no tokenizer.json"]),
            (["tokenizer.json": nil, "vocab.txt": [0x61]], ["has vocab.txt and no tokenizer.json", "AutoTokenizer"]),
            (["config.json": nil, "adapter_config.json": [1]], ["it is an adapter", "--adapter"]),
            (["config.json": Array(#"{"model_type":"mamba"}"#.utf8)], ["was not downloaded", "mamba"]),
            (["model.safetensors.index.json": Array(#"{"weight_map":{"a":"../../x.safetensors"}}"#.utf8)], ["lists no safetensors"]),
            (["model.safetensors.index.json": Array(#"{"weight_map":{"a":"b.safetensors"}}"#.utf8)], ["has no b.safetensors"]),
        ]
        for (change, words) in cases {
            var files = Self.files
            for (name, content) in change { files[name] = content }
            try await with(files) { place in
                let error = await #expect(throws: HubError.self) { try await place.fetch(isRead: true) }
                for word in words { #expect(error?.description.contains(word) == true, "\(String(describing: error))") }
                #expect(!place.hub.questions().contains { $0.isElsewhere })
            }
        }
    }

    @Test("in shards comes with those that its index names")
    func shards() async throws {
        let index = Array(#"{"weight_map":{"a":"one.safetensors","b":"two.safetensors","c":"one.safetensors"}}"#.utf8)
        let shards = ["model.safetensors.index.json": index, "one.safetensors": [1, 2], "two.safetensors": Self.weights]
        try await with(Self.files.merging(shards) { $1 }) { place in
            let snapshot = try await place.fetch()
            #expect(try snapshot.weightsHashes().keys.sorted() == ["one.safetensors", "two.safetensors"])
            #expect(place.content("snapshots/\(snapshot.commit)/model.safetensors") == nil)
            try FileManager.default.removeItem(at: snapshot.folder.appendingPathComponent("two.safetensors"))
            #expect(place.snapshot == nil)
        }
    }

    @Test("comes with all tokenizer files and no other JSON, also under a former name and from a listing in pages")
    func selection() async throws {
        let wanted = ["vocab.json", "merges.txt", "tokenizer.model", "added_tokens.json", "additional_chat_templates/tool_use.jinja"]
        var files = Self.files
        for name in wanted + ["trainer_state.json"] + (0..<1500).map({ "a\($0).json" }) { files[name] = Array(name.utf8) }
        try await with(files) { place in
            place.hub.redirect("former/name", to: "owner/name")
            let snapshot = try await place.fetch("former/name")
            for name in wanted { #expect(try Data(contentsOf: snapshot.folder.appendingPathComponent(name)) == Data(name.utf8)) }
            #expect(snapshot.isWhole && !snapshot.has("trainer_state.json") && !snapshot.has("a1.json"))
        }
    }

    @Test("waits for the end of a rate limit and says so once, unless that takes too long")
    func rateLimit() async throws {
        try await with { place in
            let (world, notes) = (FakeWorld(), Recorder<String>())
            var pacing = world.pacing
            pacing.tell = { notes.record($0) }
            let settings = HubSettings(endpoint: place.endpoint, patience: .seconds(3600))
            let (download, name) = (
                HubDownload(into: place.cache, settings: settings, pacing: pacing), try #require(HubModelName("owner/name"))
            )
            place.hub.limit { [clock = world.clock] in 280 - Int(clock.monotonic() / .seconds(1)) }
            #expect(try await download.fetch(name, isRead: false).isWhole)
            #expect(notes.values.count == 1 && notes.values.first?.hasPrefix("waiting 281 s") == true, "\(notes.values)")
            place.hub.limit { 7200 }
            await #expect(throws: HubError.rateLimited(hub: place.endpoint, seconds: 7200, hasToken: false)) {
                try await download.fetch(name)
            }
        }
    }

    @Test("that is cached without its template is used with a note, whatever the hub answers", arguments: [0, 401, 403, 404, 429, 503])
    func cached(status: Int) async throws {
        try await with { place in
            let (snapshot, notes) = (try await place.fetch(), Recorder<String>())
            try FileManager.default.removeItem(at: snapshot.folder.appendingPathComponent("chat_template.jinja"))
            var pacing = FakeWorld().pacing
            pacing.tell = { notes.record($0) }
            place.hub.publish(FakeHub.Model(commit: Self.commit, files: Self.files, refusal: (status, "")), as: "owner/name")
            _ = place.hub.questions()
            let settings = HubSettings(endpoint: place.endpoint, isOffline: status == 0)
            try await HubDownload(into: place.cache, settings: settings, pacing: pacing).complete(snapshot)
            #expect(notes.values.count == 1 && notes.values.first?.contains("may lack chat_template.jinja") == true, "\(notes.values)")
            #expect(place.hub.questions().count <= 1)
            place.hub.publish(FakeHub.Model(commit: Self.commit, files: Self.files), as: "owner/name")
            #expect(try await place.fetch().isSettled)
        }
    }

    @Test("that is cached in part is judged by huggingface_hub's list of its files, and offline the error names the missing ones")
    func partial() async throws {
        try await with { place in
            let snapshot = try await place.fetch()
            let tree = place.folder.appendingPathComponent("trees/\(Self.commit).json")
            try FileManager.default.createDirectory(at: tree.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(#"{"format_version":1,"files":{"config.json":{},"merges.txt":{},"README.md":{}}}"#.utf8).write(to: tree)
            #expect(snapshot.uncachedFiles == (["merges.txt"], true))
            try FileManager.default.removeItem(at: place.growing.deletingPathExtension())
            let error = await #expect(throws: HubError.self) { try await place.fetch(isOffline: true) }
            #expect(error?.description.contains("it lacks model.safetensors") == true)
            #expect(try await place.fetch().isWhole)
        }
    }

    @Test("is not asked for offline")
    func offline() async throws {
        try await with { place in
            let error = await #expect(throws: HubError.self) { try await place.fetch(isOffline: true) }
            #expect(error?.description.contains("HF_HUB_OFFLINE forbids") == true && place.hub.questions().isEmpty)
        }
    }

    @Test("whose weights were changed in the cache is found out")
    func damaged() async throws {
        try await with { place in
            let snapshot = try await place.fetch()
            let blob = place.growing.deletingPathExtension()
            try Data(Self.weights.reversed()).write(to: blob)
            let error = #expect(throws: HubError.self) { try snapshot.weightsHashes() }
            #expect(error?.description.contains("'\(blob.resolvingSymlinksInPath().path)' is damaged") == true)
        }
    }
}
