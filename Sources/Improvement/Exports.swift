// A program that imports `Improvement` also gets `ImprovedModel`, which this module teaches to train.

@_exported public import AutodidactRuntime
