"""Autodidact makes a model better at a task whose answers can be checked, and measures the gain.

import autodidact_ml as ad

model = ad.improve(frame, answer="category", time="5m")
model.predict(["Where is my parcel?"])
"""

from ._errors import ArgumentError, AutodidactError, ModelError, RowsError
from ._model import Answer, Model, load
from ._training import improve

__all__ = ["Answer", "ArgumentError", "AutodidactError", "Model", "ModelError", "RowsError", "improve", "load"]
