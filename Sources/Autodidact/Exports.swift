// A program that imports `Autodidact` also gets the public names of this module, such as `ContentHash` and `JudgedResponse`.

@_exported public import InnerLoops
