/// A policy that can practise faster than it answers, by approximations that its sampler and its trainer share.
package protocol ShortcutPolicy: TrainablePolicy {
    /// Lets it sample, score and learn with the shortcuts of these settings; the default settings have none.
    func takeShortcuts(of settings: TrainingSettings) async
}
