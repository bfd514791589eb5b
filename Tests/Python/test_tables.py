"""openpyxl and pyarrow read the workbooks and Parquet files that `apply` writes."""

import json
import os
import subprocess
from pathlib import Path

import openpyxl
import pyarrow.parquet

TEXTS = ["=1+1", "@SUM(A1)", "007", "1e5", "TRUE", "2024-03-05", " both ends ", "a\r\nb\t<c>&", "_x0041_", "👩‍🔬 שלום"]


def apply(model, file, output):
    model.export("shipped")
    subprocess.run([os.environ["AUTODIDACT_PROGRAM"], "apply", "shipped", file, "--output", output], check=True)


def write(rows):
    Path("new.jsonl").write_text("".join(json.dumps({"Text": "parcel late", **row}) + "\n" for row in rows))


def test_a_text_stays_a_text_in_a_workbook(model):
    write({"note": text, "count": 3, "id": 2**60, "open": True} for text in TEXTS)
    apply(model, "new.jsonl", "out.xlsx")
    header, *rows = openpyxl.load_workbook("out.xlsx").active.rows
    assert [cell.value for cell in header] == ["Text", "note", "count", "id", "open", "response", "confidence"]
    assert [(row[1].value, row[1].data_type, row[1].number_format) for row in rows] == [(text, "s", "@") for text in TEXTS]
    assert [cell.value for cell in rows[0][2:6]] == [3, str(2**60), True, "delivery"]
    assert 0.5 < rows[0][6].value <= 1


def test_parquet_keeps_types_lists_and_objects(model):
    spans = [[{"at": [0, 6], "type": "thing"}, None, {"at": [], "type": None}], [], None]
    rows = [
        {"note": text, "id": 2**60 + row, "share": row / 7, "open": row % 3 == 0, "nothing": None, "spans": spans[row % 3]}
        for row, text in enumerate(TEXTS)
    ]
    write(rows)
    apply(model, "new.jsonl", "out.parquet")
    table = pyarrow.parquet.read_table("out.parquet")
    assert table.select(list(rows[0])).to_pylist() == rows
    assert table["response"].to_pylist() == ["delivery"] * len(rows)
    assert table["confidence"].type == pyarrow.float64()


def test_only_plain_numbers_of_csv_become_numbers(model):
    Path("new.csv").write_text("Text,amount,code\nparcel late,12.5,007\ninvoice refund,,12\n")
    apply(model, "new.csv", "out.xlsx")
    rows = openpyxl.load_workbook("out.xlsx", read_only=True).active.iter_rows(min_row=2, values_only=True)
    assert [row[1:4] for row in rows] == [(12.5, "007", "delivery"), (None, "12", "billing")]
