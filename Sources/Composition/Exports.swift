// A program that imports `Composition` also gets the public names of this module, such as `BadInput`.

@_exported public import AutodidactRuntime
