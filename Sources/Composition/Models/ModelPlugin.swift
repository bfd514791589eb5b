package import Autodidact
package import Foundation
package import Reports
package import RunStore
import Synchronization

/// A kind of local model that a module above this one implements, so that runs, evaluations, reports and exports serve it too.
package protocol ModelPlugin: Sendable {
    /// The name of the file that makes a folder such a model; the weights of a snapshot are this file's content.
    var fileName: String { get }

    /// Reads the model in a folder that has that file.
    func model(in folder: URL) throws -> PluginModel

    /// The sections that the report of a run on such a model gains.
    func sections(of run: RunOverview, in store: RunStore) throws -> [Markup]
}

/// The model of a `ModelPlugin`, with the rules of its runs.
package struct PluginModel: Sendable {
    package let policy: any TrainablePolicy
    /// The kind of model, which its runs record.
    package let kind: String
    /// The most tokens of a response.
    package let responseTokens: Int
    /// The default assignments of a run with this recipe, in a harness or not; it throws if the recipe cannot train the model.
    package let defaults: @Sendable (any Recipe.Type, _ hasHarness: Bool) throws -> [String]
    /// The task file at a path, as JSON lines with a prompt each.
    package let taskRows: @Sendable (String) throws -> [UInt8]

    package init(
        policy: any TrainablePolicy, kind: String, responseTokens: Int,
        defaults: @escaping @Sendable (any Recipe.Type, Bool) throws -> [String], taskRows: @escaping @Sendable (String) throws -> [UInt8]
    ) {
        (self.policy, self.kind, self.responseTokens, self.defaults, self.taskRows) = (policy, kind, responseTokens, defaults, taskRows)
    }

    private static let installed = Mutex<(any ModelPlugin)?>(nil)

    /// The plugin of this process; nil unless one was installed.
    package static var plugin: (any ModelPlugin)? {
        get { installed.withLock { $0 } }
        set { installed.withLock { $0 = newValue } }
    }

    /// Whether the folder at a path holds a plugin's model.
    package static func exists(at path: String) -> Bool {
        plugin.map { FileManager.default.fileExists(atPath: path + "/" + $0.fileName) } ?? false
    }

    /// The model in the folder at a path; nil if it is not a plugin's.
    static func open(at path: String) throws -> PluginModel? {
        exists(at: path) ? try plugin?.model(in: URL(fileURLWithPath: path).standardizedFileURL) : nil
    }

    /// The error of a command that needs a language model, and got a plugin's.
    static func refusal(of subject: String) -> BadInput {
        BadInput("\(subject) is a model of numbers, and this needs a language model; only run, eval, export and apply take it")
    }

    /// Refuses a task that is neither a file with a verifier program nor played in an environment.
    func check(_ task: TaskRequest) throws(BadInput) {
        guard task.name.map(TaskName.isFile) == true, task.harness.map({ $0.environment != nil }) ?? (task.verifier?.contains("/") == true)
        else { throw BadInput("a \(kind) needs --task FILE, with --verifier ./PROGRAM or --env COMMAND to judge its numbers") }
    }
}

extension RunManifest {
    /// The plugin whose model the run trained; nil for a language model.
    ///
    /// - Throws: `BadInput` if this program lacks it.
    package func modelPlugin() throws(BadInput) -> (any ModelPlugin)? {
        guard let kind = versions[Self.pluginKey] else { return nil }
        guard let plugin = PluginModel.plugin else {
            throw BadInput("run \(runID) trained a \(kind); call Numbers.install() before using it")
        }
        return plugin
    }
}
