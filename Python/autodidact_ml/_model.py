"""A model that answers, and the opening of a saved one."""

import html
import io
import tempfile
import zipfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import _arguments, _rows
from ._arguments import PathName
from ._channel import Json
from ._progress import Progress
from ._session import Session


@dataclass(frozen=True)
class Answer:
    """A model's answer to one row."""

    response: str
    """The answer as text, in the form of those that the model has learned."""
    confidence: float | None
    """The chance that the response is right, or for free text its expected chrF; None if the model states none."""
    sure: bool
    """Whether the response is among those whose accuracy was certified; always False unless the model was trained with `sure`."""
    probabilities: dict[str, float] | None
    """A predictor's probability of each label."""
    expression: str | None
    """For calculations, the arithmetic that the model wrote."""
    truncated: bool
    """Whether the response reached the token limit."""
    input_truncated: bool
    """Whether the model read only a part of the row."""
    malformed: bool
    """Whether the response lacks the form of the answers that the model has learned."""


class Model:
    """The winner of an improvement, from `improve` or `load`. It stays loaded in a process of its own until it is closed or released.

    Attributes:
        name: The kind of model, such as "fine-tuned encoder" or "language model".
        labels: The labels or the types of entity that it knows; empty for other jobs.
        input_columns: The columns that it reads.
        certified_accuracy: The share of its sure answers that is certified to be right; None if no answer is sure.
        headline: The outcome of its test in one sentence.
        result: The outcome of its test, with the fields of `autodidact improve --json`.
        report: The report on its test as an HTML page.

    The last three are None if the training was interrupted, or the model comes from an export.
    """

    def __init__(self, session: Session, description: Json) -> None:
        self._session = session
        self.name: str = description["name"]
        self.labels: list[str] = description["labels"]
        self.input_columns: list[str] = description["inputColumns"]
        self.certified_accuracy: float | None = description.get("certifiedAccuracy")
        self.headline: str | None = description.get("headline")
        self.result: Json | None = description.get("result")
        self._course: str | None = description.get("course")
        page = Path(self.result["report"]) if self.result else None
        self.report: str | None = page.read_text(encoding="utf-8") if page and page.is_file() else None

    def predict(self, rows: Any) -> list[str | None]:
        """The response to each row; None for a row that is empty, or too long for a language model.

        `rows` is a list of texts, images or dictionaries, a frame, or a data set.
        """
        return [answer["response"] if answer else None for answer in self._answers(rows)]

    def answer(self, rows: Any) -> list[Answer | None]:
        """As `predict`, but each response comes with its confidence, and with whether it is sure."""
        return [self._answer(fields) if fields else None for fields in self._answers(rows)]

    def export(self, folder: PathName, *, onnx: bool = False) -> None:
        """Writes the model into a new folder, which `load` and the commands of `autodidact` can open.

        With `onnx`, it writes a predictor for ONNX Runtime instead, which needs no Autodidact and which `load` does not open.
        """
        with Progress() as progress:
            self._session.call("exportONNX" if onnx else "export", {"folder": _arguments.path(folder, "folder")}, progress)

    def close(self) -> None:
        """Frees the model's memory and its temporary files."""
        self._session.close()

    def __enter__(self) -> "Model":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Model: {self.name}, " + (f"{self._course}. {self.headline}>" if self.headline else "without a test result>")

    def _repr_html_(self) -> str | None:
        # The frame keeps the report's styles away from the notebook.
        style = "width: 100%; height: 40em; border: none"
        return self.report and f'<div><iframe sandbox="" style="{style}" srcdoc="{html.escape(self.report)}"></iframe></div>'

    def __reduce__(self) -> tuple[Any, ...]:
        archive = io.BytesIO()
        with tempfile.TemporaryDirectory() as folder, zipfile.ZipFile(archive, "w") as files:
            export = Path(folder) / "model"
            self.export(export)
            for path in sorted(export.rglob("*")):
                files.write(path, path.relative_to(export))
        return unpickle, (archive.getvalue(),), {name: getattr(self, name) for name in ("headline", "result", "report", "_course")}

    def _answers(self, rows: Any) -> list[Json | None]:
        items = _rows.questions(rows, self.input_columns)
        if items and isinstance(items[0], Mapping):
            reply = self._session.call("answerRows", {"rows": _rows.json_rows(items, "rows")}, Progress())
        else:
            reply = self._session.call("answerTexts", {"texts": _rows.texts(items, "rows")}, Progress()) if items else {"list": []}
        return list(reply["list"])

    def _answer(self, fields: Json) -> Answer:
        probabilities = fields.get("probabilities")
        return Answer(
            response=fields["response"],
            confidence=fields.get("confidence"),
            sure=fields["sure"],
            probabilities=dict(zip(self.labels, map(float, probabilities), strict=True)) if probabilities else None,
            expression=fields.get("expression"),
            truncated=fields["truncated"],
            input_truncated=fields["inputTruncated"],
            malformed=fields["malformed"],
        )


def load(path: PathName, *, store: PathName | None = None, cores: int | None = None, device: str | None = None) -> Model:
    """Opens an exported model.

    With `store`, the folder of a run store, `path` names a result in that store: an improvement's id, or "last".
    With `device`, a language model answers with PyTorch, as `improve` describes.
    """
    if store is None:
        place: Json = {"path": _arguments.path(path, "path")}
    else:
        place = {"path": _arguments.text(path, "path") or "", "store": _arguments.path(store, "store")}
    machine = {"cores": _arguments.whole_number(cores, "cores"), "device": _arguments.text(device, "device")}
    session = Session()
    with session.closing_on_error(), Progress() as progress:
        return Model(session, session.call("load", place | machine, progress)["description"])


def unpickle(archive: bytes) -> Model:
    """Pickles name this function, so it must keep its module and its name."""
    session = Session()
    with session.closing_on_error(), zipfile.ZipFile(io.BytesIO(archive)) as files:
        export = session.folder / "model"
        files.extractall(export)
        return Model(session, session.call("load", {"path": str(export)}, Progress())["description"])
