// The types of other modules that appear in the interface of `ImprovedModel`, so that one import is enough.

@_exported public import struct Autodidact.AskedConversation
@_exported public import struct Autodidact.ConversationTurn
@_exported public import struct Autodidact.ModelAnswer
@_exported public import struct Tensors.Cores
