#!/usr/bin/env python3
"""Invents a shop: writes shop.sqlite, and questions.jsonl with 600 questions about it and their SQL, into the working directory."""

import json
import random
import sqlite3
from pathlib import Path

draw = random.Random(1)
CITIES = ["oslo", "lima", "cairo", "perth", "quito", "turin", "kyoto", "accra"]
COLORS = ["red", "blue", "green", "black", "white", "brown", "grey", "pink"]
THINGS = ["lamp", "chair", "desk", "kettle", "mirror", "shelf", "rug", "clock", "vase", "stool"]
TRADES = ["works", "trading", "supply", "imports", "factory"]
suppliers = [(f"{name} {trade}", draw.choice(CITIES)) for name in ["north", "river", "eagle", "maple", "harbor"] for trade in TRADES]
products = [
    (f"{color} {thing}", thing, draw.randrange(5, 900), draw.randrange(200), draw.choice(suppliers)[0])
    for color in COLORS
    for thing in THINGS
]

Path("shop.sqlite").unlink(missing_ok=True)
with sqlite3.connect("shop.sqlite") as database:
    database.executescript("create table supplier (name, city); create table product (name, kind, price, stock, supplier)")
    database.executemany("insert into supplier values (?, ?)", suppliers)
    database.executemany("insert into product values (?, ?, ?, ?, ?)", products)

names, makers = [product[0] for product in products], sorted({product[4] for product in products})
FORMS = [
    (names, "select price from product where name = '{}'", ["what does the {} cost", "how much is the {}"]),
    (names, "select stock from product where name = '{}'", ["how many of the {} are in stock", "what is left of the {}"]),
    (names, "select supplier from product where name = '{}'", ["who supplies the {}", "from whom do we buy the {}"]),
    (
        names,
        "select city from supplier where name = (select supplier from product where name = '{}')",
        ["which city does the {} come from", "where is the supplier of the {}"],
    ),
    (makers, "select name from product where supplier = '{}'", ["what does {} supply", "which products come from {}"]),
    (makers, "select count(*) from product where supplier = '{}'", ["how many products does {} supply"]),
    (makers, "select city from supplier where name = '{}'", ["where is {}", "in which city is {}"]),
    (THINGS, "select name from product where kind = '{}' order by price limit 1", ["which {} is cheapest", "name the cheapest {}"]),
    (THINGS, "select max(price) from product where kind = '{}'", ["what is the highest price of a {}"]),
    (THINGS, "select sum(stock) from product where kind = '{}'", ["what is the total stock of every {}"]),
    (CITIES, "select name from supplier where city = '{}'", ["which suppliers are in {}", "who is based in {}"]),
]
rows = [{"question": text.format(name), "query": query.format(name)} for found, query, texts in FORMS for name in found for text in texts]
Path("questions.jsonl").write_text("".join(json.dumps(row) + "\n" for row in draw.sample(rows, 600)), encoding="utf-8")
