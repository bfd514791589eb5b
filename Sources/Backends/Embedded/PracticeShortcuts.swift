import Autodidact
import LanguageModel
import Tensors

/// The sampler with which an adapter practises under the shortcuts of some settings; the trainer computes with its model too.
struct PracticeShortcuts {
    let settings: TrainingSettings
    let sampler: Sampler

    init(_ settings: TrainingSettings, model: Transformer, adapter: LowRankAdapter, cores: Cores) {
        let weights = settings.quantized ? model.quantized() : model
        let screens = settings.screensVocabulary && Self.canScreen(model, under: adapter)
        let standIn = Transformer(
            approximating: weights, quantizesCache: settings.quantizedCache,
            screenTolerance: screens ? Float(settings.vocabularyTolerance) : nil)
        self.init(settings, standIn: standIn, adapter: adapter, cores: cores)
    }

    private init(_ settings: TrainingSettings, standIn: Transformer, adapter: LowRankAdapter, cores: Cores) {
        self.settings = settings
        sampler = Sampler(standIn, adapter: adapter, cores: cores, drafter: Drafter.suiting(standIn), endsLoops: settings.endsLoops)
    }

    /// Whether a head can be screened; a screen cannot foresee the update of a head's adapter, so a step refuses the setting then.
    static func canScreen(_ model: Transformer, under adapter: LowRankAdapter) -> Bool {
        model.parameters.frozen != nil && adapter.head == nil
    }

    /// The same shortcuts for another adapter.
    func with(_ adapter: LowRankAdapter) -> PracticeShortcuts {
        PracticeShortcuts(settings, standIn: sampler.transformer, adapter: adapter, cores: sampler.cores)
    }
}
