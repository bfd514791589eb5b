package import Autodidact
import Synchronization

/// The notebooks of a server: one for everybody, and one for each application that has learned its own.
///
/// A request reads its notebook once, so new notes take over between requests.
package final class ServedNotes: Sendable {
    /// A notebook as it is served.
    package struct Edition: Sendable {
        let notebook: Notebook
        /// The `system_fingerprint` of its answers.
        let fingerprint: String
        let listing: Listing
        private let entries: [String: MemoryEntry.ID]

        /// The most characters of a notebook in a report, which every open page requests each second.
        private static let listed = 20_000

        /// - Parameter entries: The memory's entries that its examples came from, by `Topic.wording`.
        package init(_ notebook: Notebook, for application: String? = nil, entries: [String: MemoryEntry.ID] = [:]) {
            let text = notebook.text
            (self.notebook, self.entries, fingerprint) = (notebook, entries, "fp_" + ContentHash.hexadecimal(of: text).prefix(16))
            listing = Listing(
                application: application, summary: notebook.summary, text: String(text.prefix(Self.listed)), isCut: text.count > Self.listed
            )
        }

        /// The entries that a question gets as examples, so that forgetting one of them finds the answers that copied it.
        func entries(shownFor question: String) -> [MemoryEntry.ID] {
            entries.isEmpty ? [] : notebook.notes(for: question).compactMap { entries[Topic($0.topic, for: Audience()).wording] }
        }
    }

    /// A notebook in a report.
    struct Listing: Sendable, Hashable, Encodable {
        /// The application's id; nil for the notebook of all others.
        let application: String?
        let summary: String
        let text: String
        /// Whether `text` is only the beginning.
        let isCut: Bool
    }

    private let state: Mutex<(shared: Edition, own: [String: Edition])>

    /// The same notebook for everybody.
    package init(_ notebook: Notebook) { state = Mutex((Edition(notebook), [:])) }

    /// Serves other notebooks from now on; `own` has those of applications by their ids.
    package func replace(shared: Edition, own: [String: Edition]) { state.withLock { $0 = (shared, own) } }

    /// The number of notes of each kind in the notebook for everybody.
    package var summary: String { state.withLock { $0.shared.listing.summary } }

    /// The notebook for the requests of an application.
    func edition(for application: String?) -> Edition { state.withLock { state in application.flatMap { state.own[$0] } ?? state.shared } }

    /// All notebooks, the shared one first.
    var listings: [Listing] { state.withLock { [$0.shared.listing] + $0.own.sorted { $0.key < $1.key }.map(\.value.listing) } }
}
