"""The errors of the package."""


class AutodidactError(Exception):
    """Work has failed. `argument` names the argument to change, and `row` is the index of the faulty row; both may be None."""

    def __init__(self, message: str, argument: str | None = None, row: int | None = None) -> None:
        super().__init__(message)
        self.argument = argument
        self.row = row


class ArgumentError(AutodidactError, ValueError):
    """An argument is out of range, or does not suit the rows."""


class RowsError(AutodidactError, ValueError):
    """The rows cannot be read, hold no job that can be learned, or cannot be answered."""


class ModelError(AutodidactError):
    """The model is missing, damaged, closed, or of a newer release."""


# The classes for the codes of the program's errors.
BY_CODE: dict[str, type[AutodidactError]] = {
    "invalidArgument": ArgumentError,
    "invalidRows": RowsError,
    "unanswerable": RowsError,
    "invalidModel": ModelError,
    "failed": AutodidactError,
}
