"""Writes openpyxl.xlsx beside this script. Needs openpyxl."""

import datetime
import pathlib

import openpyxl

book = openpyxl.Workbook()
book.active.append(["Notes for the team"])
sheet = book.create_sheet("Data")
for row in [
    ["Our questions"],
    [],
    ["Text", "category"],
    ["Zoë & <co>", 3.0],
    ["when", datetime.date(2020, 1, 1)],
    ["so?", True],
    ["sum", 0.1 + 0.2],
]:
    sheet.append(row)
book.save(pathlib.Path(__file__).with_name("openpyxl.xlsx"))
