import Composition
import Foundation
import TestSupport
import Testing

@Suite("The default place of the Atlas page")
struct AtlasFolderTests {
    @Test("is in the manual only if the manual has that page")
    func defaultPage() {
        let inManual = URL(fileURLWithPath: "docs/reference/atlas.md").standardizedFileURL.path
        let disk = MemoryDisk([inManual: Data()])
        #expect(AtlasFolder(disk: MemoryDisk()).page.path.hasSuffix("/docs/ATLAS.md"))
        #expect(AtlasFolder(disk: disk).page.path == inManual)
        #expect(AtlasFolder(output: "/out", disk: disk).page.path == "/out/ATLAS.md")
    }
}
