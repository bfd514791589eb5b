"""Writes images.parquet beside this script, with the features Image and ClassLabel. Needs datasets and Pillow."""

import io
import pathlib
import random

import PIL.Image
from datasets import ClassLabel, Dataset, Features, Image


def drawn(number):
    file = io.BytesIO()
    PIL.Image.frombytes("RGB", (6, 6), random.Random(number).randbytes(108)).save(file, "PNG")
    return {"bytes": file.getvalue(), "path": f"{number}.png"}


rows = [{"image": drawn(number), "label": number % 2} for number in range(60)]
features = Features(image=Image(), label=ClassLabel(names=["cat", "dog"]))
Dataset.from_list(rows, features).to_parquet(pathlib.Path(__file__).parent / "images.parquet", batch_size=25)
