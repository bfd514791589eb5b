import Autodidact
import LanguageModel
import Tensors

/// The sampler with which an adapter practises under the shortcuts of some settings; the trainer computes with its model too.
struct PracticeShortcuts {
    let settings: TrainingSettings
    let sampler: Sampler

    init(_ settings: TrainingSettings, model: Transformer, adapter: LowRankAdapter, cores: Cores) {
        // A screen would gain nothing on a head in 8 bits, and could not foresee the update of a head's adapter.
        let screens = settings.vocabularyTolerance > 0 && model.parameters.frozen.map { $0 != .int8 } == true && adapter.head == nil
        let standIn =
            if settings.quantized {
                model.quantized()
            } else if screens {
                Transformer(screening: model, tolerance: Float(settings.vocabularyTolerance))
            } else {
                model
            }
        self.init(settings, standIn: standIn, adapter: adapter, cores: cores)
    }

    private init(_ settings: TrainingSettings, standIn: Transformer, adapter: LowRankAdapter, cores: Cores) {
        self.settings = settings
        sampler = Sampler(standIn, adapter: adapter, cores: cores, drafter: Drafter.suiting(standIn), endsLoops: settings.endsLoops)
    }

    /// The same shortcuts for another adapter.
    func with(_ adapter: LowRankAdapter) -> PracticeShortcuts {
        PracticeShortcuts(settings, standIn: sampler.transformer, adapter: adapter, cores: sampler.cores)
    }
}
