"""Turns frames, data sets and dictionaries into JSON, without importing the libraries that they come from."""

import base64
import datetime
import decimal
import importlib
import io
import json
import math
import os
import sys
import uuid
from collections.abc import Iterable, Mapping
from typing import Any

from ._errors import RowsError


def is_instance(value: object, module: str, name: str) -> bool:
    return module in sys.modules and isinstance(value, getattr(sys.modules[module], name))


def listed(rows: Any, argument: str) -> list[Any]:
    """The rows of a table as dictionaries, or the items of any other collection."""
    if is_instance(rows, "pandas", "DataFrame"):
        if not rows.columns.is_unique:
            repeated = rows.columns[rows.columns.duplicated()][0]
            raise RowsError(f"{argument}: there are several columns '{repeated}'; give each a name of its own", argument)
        return list(rows.to_dict("records")) if len(rows.columns) else [{}] * len(rows)
    if is_instance(rows, "polars", "LazyFrame"):
        rows = rows.collect()
    if is_instance(rows, "polars", "DataFrame"):
        return list(rows.to_dicts())
    if is_instance(rows, "datasets", "DatasetDict"):
        raise RowsError(f"{argument}: the data set has the splits {', '.join(rows)}; give one of them, as in data['train']", argument)
    if is_instance(rows, "datasets", "Dataset"):
        return [with_label_names(row, rows.features) for row in rows.to_list()]
    if isinstance(rows, Mapping):
        return of_columns(rows, argument)
    if isinstance(rows, str):
        raise RowsError(f"{argument} is one text; give a list, even for one row", argument)
    if not is_collection(rows):
        raise RowsError(f"{argument} is of type {type(rows).__name__}; give a frame, a data set or a list", argument)
    return list(rows)


def questions(rows: Any, input_columns: list[str]) -> list[Any]:
    """The rows that a model is asked, as texts or as dictionaries."""
    columns = {name.lower() for name in input_columns}
    if is_instance(rows, "pandas", "Series") and columns & {str(name).lower() for name in rows.index}:
        raise RowsError("rows is one row of a frame; give the whole frame, or a list of dictionaries", "rows")
    items = listed(rows, "rows")
    if getattr(rows, "ndim", 1) == 2 and all(len(item) == 1 and not isinstance(item, Mapping) for item in items):
        return [cell for (cell,) in items]
    if len(input_columns) == 1 and all(isinstance(item, list) for item in items):
        return [{input_columns[0]: tokens} for tokens in items]
    return items


def is_collection(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, str | bytes | os.PathLike)


def of_columns(columns: Mapping[Any, Any], argument: str) -> list[Any]:
    if not all(is_collection(cells) and not isinstance(cells, Mapping) for cells in columns.values()):
        raise RowsError(f"{argument} is a dictionary, but not of columns; give a list of rows, even for one row", argument)
    lists = {name: list(cells) for name, cells in columns.items()}
    if len({len(cells) for cells in lists.values()}) > 1:
        lengths = ", ".join(f"'{name}' has {len(cells)}" for name, cells in lists.items())
        raise RowsError(f"{argument}: the columns must have equally many cells, but {lengths}", argument)
    return [dict(zip(lists, cells, strict=True)) for cells in zip(*lists.values(), strict=True)]


def with_label_names(value: Any, feature: Any) -> Any:
    """A value of a data set with the names of its classes in place of their numbers; -1 marks a missing label there."""
    if value is None:
        return None
    if is_instance(feature, "datasets", "ClassLabel"):
        return feature.names[value] if value >= 0 else None
    if isinstance(feature, Mapping) and isinstance(value, Mapping):
        return {name: with_label_names(cell, feature[name]) for name, cell in value.items()}
    if hasattr(feature, "feature") and isinstance(value, list):
        return [with_label_names(item, feature.feature) for item in value]
    return value


def is_missing(value: object) -> bool:
    if "pandas" in sys.modules and (value is sys.modules["pandas"].NA or value is sys.modules["pandas"].NaT):
        return True
    return value is None or isinstance(value, float | decimal.Decimal) and math.isnan(value)


def image(value: object) -> str | None:
    """The absolute path or the data URL of an image: a path object, the bytes of a file, or an image of Pillow; else None."""
    if isinstance(value, os.PathLike):
        return os.path.abspath(os.fsdecode(value))
    if is_instance(value, "PIL.Image", "Image"):
        file = io.BytesIO()
        try:
            upright = importlib.import_module("PIL.ImageOps").exif_transpose(value)
            # PNG has no form for the other modes, such as CMYK.
            kept = upright if upright.mode in ("1", "L", "LA", "I;16", "P", "RGB", "RGBA") else upright.convert("RGB")
            kept.save(file, "PNG", compress_level=1)
        except OSError as error:
            raise ValueError(f"an image that Pillow cannot read ({error})") from None
        value = file.getvalue()
    if not isinstance(value, bytes):
        return None
    for start, name in ((b"\xff\xd8\xff", "jpeg"), (b"\x89PNG", "png"), (b"RIFF", "webp")):
        if value.startswith(start):
            return f"data:image/{name};base64,{base64.b64encode(value).decode()}"
    return None


def plain(value: Any) -> Any:
    """A value in the types of JSON. It raises ValueError with a description of a value that JSON cannot hold."""
    if is_missing(value):
        return None
    if isinstance(value, str):
        try:
            value.encode()
        except UnicodeEncodeError:
            raise ValueError("a text with half of a surrogate pair") from None
        return value
    if isinstance(value, float) and math.isinf(value):
        raise ValueError("an infinite number")
    if isinstance(value, int | float):
        return value
    if isinstance(value, Mapping):
        return {str(name): plain(cell) for name, cell in value.items()}
    if isinstance(value, list | tuple):
        return [plain(item) for item in value]
    if isinstance(value, set | frozenset):
        return [plain(item) for item in sorted(value, key=str)]
    if isinstance(value, datetime.date | datetime.time):
        return value.isoformat()
    if isinstance(value, decimal.Decimal | uuid.UUID | datetime.timedelta):
        return str(value)
    if (found := image(value)) is not None:
        return found
    if hasattr(value, "tolist"):
        return plain(value.tolist())
    raise ValueError(f"a value of type {type(value).__name__}")


def json_rows(rows: list[Any], argument: str) -> list[str]:
    """Each row as the text of a JSON object."""
    texts = []
    for index, row in enumerate(rows):
        if not isinstance(row, Mapping):
            raise RowsError(f"{argument}[{index}] is of type {type(row).__name__}; give a dictionary of columns", argument, index)
        cells = {}
        for name, cell in row.items():
            try:
                cells[str(name)] = plain(cell)
            except ValueError as error:
                remedy = "leave the column out, or convert it to text"
                raise RowsError(f"{argument}[{index}]: column '{name}' has {error}; {remedy}", argument, index) from None
        texts.append(json.dumps(cells))
    return texts


def texts(rows: list[Any], argument: str) -> list[str]:
    """Each item as a text or an image, which is empty for a missing value."""
    found = []
    for index, item in enumerate(rows):
        try:
            item = image(item) or item
            if not isinstance(item, str) and not is_missing(item):
                raise ValueError(f"a value of type {type(item).__name__}")
            found.append(plain(item) or "")
        except ValueError as error:
            raise RowsError(f"{argument}[{index}] is {error}; give only texts and images, or only dictionaries", argument, index) from None
    return found
