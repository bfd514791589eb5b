// A program that imports `TaskLibrary` also gets the public names of these modules, such as `AnswerRule` and `RowFile`.

@_exported public import Answers
@_exported public import RowFiles
