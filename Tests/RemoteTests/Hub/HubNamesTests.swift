import Autodidact
import Foundation
import Testing

@testable import Remote

@Suite("Names at the hub")
struct HubNamesTests {
    @Test(
        "are OWNER/NAME, with a revision where one is meant",
        arguments: [
            ("distilbert/distilgpt2", "distilbert/distilgpt2", nil), ("Qwen/Qwen3-0.6B@v1.0", "Qwen/Qwen3-0.6B", "v1.0"),
            ("a/b@refs/pr/1", "a/b", "refs/pr/1"), ("_a/b_", "_a/b_", nil),
        ] as [(String, String, String?)])
    func read(text: String, repository: String, revision: String?) throws {
        let name = try #require(HubModelName(text))
        #expect(name.repository == repository && name.revision == revision && "\(name)" == text)
    }

    @Test(
        "are not paths, addresses, or what would leave the cache",
        arguments: [
            "", "gpt2", "./a/b", "../b", "a/..", "/a/b", "a/b/c", "a//b", "a/b@", "a/b@../main", "a/b@/main", "a/b@x//y", "a/b@.x", "~/b",
            "a--b/c", "a/b.git", "a/-b", "a b/c", "a/b\n", "tinker+http://h/m", "a/é", "a/b.",
        ])
    func refused(text: String) { #expect(HubModelName(text) == nil) }

    @Test("find the cache as other tools do")
    func cache() {
        func folder(_ environment: [String: String]) -> String { HubCache(environment: environment).folder.path }
        let home = ["HOME": "/home/u"]
        #expect(folder(home) == "/home/u/.cache/huggingface/hub")
        #expect(folder(home.merging(["XDG_CACHE_HOME": "/x"]) { $1 }) == "/x/huggingface/hub")
        #expect(folder(home.merging(["XDG_CACHE_HOME": "/x", "HF_HOME": "~/hf"]) { $1 }) == "/home/u/hf/hub")
        #expect(folder(home.merging(["HF_HOME": "/hf", "HUGGINGFACE_HUB_CACHE": "/old"]) { $1 }) == "/old")
        #expect(folder(home.merging(["HUGGINGFACE_HUB_CACHE": "/old", "HF_HUB_CACHE": "/new"]) { $1 }) == "/new")
        #expect(folder(home.merging(["HF_HUB_CACHE": ""]) { $1 }) == "/home/u/.cache/huggingface/hub")
    }

    @Test("find hub and token as other tools do")
    func settings() throws {
        let usual = try HubSettings(environment: ["HOME": "/nowhere"])
        #expect(usual.endpoint == "https://huggingface.co" && !usual.isOffline && usual.token == nil)
        let other = try HubSettings(
            environment: ["HF_ENDPOINT": "https://mirror.example/hf/", "HF_HUB_OFFLINE": "true", "HF_TOKEN": "t", "HOME": "/nowhere"])
        #expect(other.endpoint == "https://mirror.example/hf" && other.isOffline && other.token?.matches("t") == true)
        let error = #expect(throws: HubError.self) { try HubSettings(environment: ["HF_ENDPOINT": "mirror", "HOME": "/nowhere"]) }
        #expect(error?.description.contains("HF_ENDPOINT is 'mirror', which is not a URL") == true)
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("hub-token-\(UUID().uuidString)")
        try Data("kept\n".utf8).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let loggedIn = try HubSettings(environment: ["HF_TOKEN_PATH": file.path])
        #expect(loggedIn.token?.matches("kept") == true)
    }

    @Test("refuse a timeout that is not a number of seconds")
    func timeout() throws {
        let settings = try HubSettings(environment: ["HF_HUB_DOWNLOAD_TIMEOUT": "300", "HOME": "/nowhere"])
        #expect(settings.patience == Duration.seconds(300))
        let error = #expect(throws: HubError.self) { try HubSettings(environment: ["HF_HUB_DOWNLOAD_TIMEOUT": "5m", "HOME": "/nowhere"]) }
        #expect(error?.description.contains("HF_HUB_DOWNLOAD_TIMEOUT is '5m'") == true)
    }

    /// The expected names are those of `git hash-object`.
    @Test(
        "of small files are git's",
        arguments: [
            (0, "e69de29bb2d1d6434b8b29ae775ad8c2e48c5391"), (1, "2e65efe2a145dda7ee51d1741299f848e5bf752e"),
            (55, "d1985ddc2983785702b9a90effd5aff2f7cfdca4"), (56, "1f973e890f52da1f22fa7e5620a628bc4ee74cb3"),
            (64, "71b7a71962774fa5c721e1163f935cb61a0e09e6"), (1000, "a50be72b20f0e3f078d252e8e56b11b4bec67509"),
        ])
    func gitBlob(count: Int, name: String) {
        #expect(FileHash.gitBlob([UInt8](repeating: UInt8(ascii: "a"), count: count)) == name)
    }
}
