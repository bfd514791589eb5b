import csv
import gc
import html
import json
import os
import pickle
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import autodidact_ml as ad
import numpy
import pandas
import polars
import pytest

QUESTIONS = ["my parcel is late", "the invoice is wrong", "I forgot my password"]
LABELS = ["delivery", "billing", "account"]


def test_a_model_answers_and_knows_its_test(model):
    assert model.predict(QUESTIONS) == LABELS
    assert sorted(model.labels) == sorted(LABELS)
    assert model.result["isProved"]
    assert model.result["file"] == "rows"
    assert model.headline in repr(model)


def test_an_answer_has_confidence_and_probabilities(model):
    (answer,) = model.answer(QUESTIONS[:1])
    assert answer.confidence == pytest.approx(answer.probabilities["delivery"], abs=0.05)
    assert sum(answer.probabilities.values()) == pytest.approx(1, abs=1e-4)
    assert not answer.sure


def test_sure_answers_are_certified(tickets, quick):
    model = ad.improve(tickets[:150], test=tickets[150:], sure=0.9, **quick)
    assert model.certified_accuracy == 0.9
    assert any(answer.sure for answer in model.answer(tickets[150:]))


@pytest.mark.parametrize(
    "form",
    [
        tuple,
        iter,
        numpy.array,
        pandas.Series,
        polars.Series,
        lambda texts: [{"Text": text, "other": 1} for text in texts],
        lambda texts: pandas.DataFrame({"Text": texts}, index=[7, 3, 5]),
        lambda texts: polars.DataFrame({"Text": texts}),
        lambda texts: {"Text": texts},
        lambda texts: numpy.array(texts).reshape(-1, 1),
    ],
)
def test_every_form_of_questions_gets_the_same_answers(model, form):
    assert model.answer(form(QUESTIONS)) == model.answer(QUESTIONS)


def test_missing_texts_have_no_response(model):
    assert model.predict(["", None, float("nan"), pandas.NA, QUESTIONS[0]]) == [None] * 4 + ["delivery"]
    assert model.predict([]) == []


def test_line_breaks_and_other_scripts_stay_within_their_text(model):
    assert model.predict(["parcel\r\nlate\u2028包裹 📦\x00", QUESTIONS[1]]) == LABELS[:2]


@pytest.mark.parametrize(
    ("rows", "words", "row"),
    [
        ("my parcel", "rows is one text", None),
        ({"Text": "my parcel"}, "give a list of rows", None),
        (pandas.Series({"Text": "my parcel", "category": "delivery"}), "one row of a frame", None),
        (["parcel", 3], r"rows\[1\] is a value of type int", 1),
        (["parcel", "\ud800"], r"rows\[1\] is a text with half", 1),
        ([{"Text": "parcel"}, {"Txt": "parcel"}], r"rows\[1\]: the row lacks", 1),
    ],
)
def test_faulty_questions_are_refused_and_the_model_goes_on(model, rows, words, row):
    with pytest.raises(ad.RowsError, match=words) as caught:
        model.predict(rows)
    assert caught.value.row == row
    assert model.predict(QUESTIONS) == LABELS


def test_an_export_answers_as_the_model_and_as_apply(model):
    model.export("shipped")
    assert ad.load("shipped").answer(QUESTIONS) == model.answer(QUESTIONS)
    Path("new.csv").write_text("\n".join(["Text", *QUESTIONS]))
    subprocess.run([os.environ["AUTODIDACT_PROGRAM"], "apply", "shipped", "new.csv", "--output", "out.csv"], check=True)
    applied = [(row["response"], float(row["confidence"])) for row in csv.DictReader(Path("out.csv").read_text().splitlines())]
    assert applied == [(answer.response, round(answer.confidence, 4)) for answer in model.answer(QUESTIONS)]
    with pytest.raises(ad.ArgumentError, match="exists already") as caught:
        model.export("shipped")
    assert caught.value.argument == "folder"


def test_a_predictor_is_exported_to_onnx_from_anywhere(model):
    model.export("trained", onnx=True)
    pickle.loads(pickle.dumps(model)).export("loaded", onnx=True)
    graphs = [[graph.read_bytes() for graph in Path(folder).glob("*/model.onnx")] for folder in ("trained", "loaded")]
    assert graphs[0] and graphs[0] == graphs[1]
    with pytest.raises(ad.ArgumentError) as caught:
        model.export("trained", onnx=True)
    assert caught.value.argument == "folder"


def test_an_interrupted_call_leaves_the_model_whole(model, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(model._session, "_wait", interrupt)
        model.predict(QUESTIONS[:1] * 5000)
    assert model.predict(QUESTIONS) == LABELS


def test_a_missing_export_is_refused():
    with pytest.raises(ad.ModelError, match="there is no folder") as caught:
        ad.load("absent")
    assert caught.value.argument == "path"
    with pytest.raises(ad.ArgumentError, match="no run store"):
        ad.load("last", store="absent")
    assert os.listdir() == []


def test_a_pickled_model_answers_alike(model):
    copy = pickle.loads(pickle.dumps(model))
    assert copy.answer(QUESTIONS) == model.answer(QUESTIONS)
    assert copy.result == model.result


def test_a_store_keeps_the_model(tickets, quick):
    with ad.improve(tickets, store="kept", **quick) as model:
        answers = model.answer(QUESTIONS)
    assert ad.load("last", store="kept").answer(QUESTIONS) == answers


def test_a_model_can_be_continued(model, tickets, quick):
    more = [{"Text": "broken " + row["Text"].partition(" ")[2], "category": "damage"} for row in tickets[:90]]
    continued = ad.improve(tickets + more, start=model, **quick)
    assert continued.predict([*QUESTIONS, "it is broken"]) == [*LABELS, "damage"]


def test_threads_get_their_own_answers(model):
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda text: model.predict([text])[0], QUESTIONS * 20)) == LABELS * 20


def test_the_report_is_shown_as_text_within_a_frame(model):
    assert "<html" in model.report
    assert html.escape(model.report) in model._repr_html_()
    assert 'sandbox=""' in model._repr_html_()


def test_a_released_model_leaves_neither_process_nor_files(model):
    copy = pickle.loads(pickle.dumps(model))
    process, folder = copy._session._process, copy._session.folder
    del copy
    gc.collect()
    assert process.returncode is not None
    assert not folder.exists()


def test_a_closed_or_killed_model_says_so(model):
    closed, killed = (pickle.loads(pickle.dumps(model)) for _ in range(2))
    closed.close()
    with pytest.raises(ad.ModelError, match="closed"):
        closed.predict(QUESTIONS)
    killed._session._process.send_signal(signal.SIGKILL)
    with pytest.raises(ad.AutodidactError, match="killed"):
        killed.predict(QUESTIONS)


def test_the_program_tidies_up_if_python_has_gone():
    os.makedirs("temporary/store")
    request = json.dumps({"answerTexts": {"texts": ["a"]}}) + "\n"
    command = [os.environ["AUTODIDACT_PROGRAM"], "python-session", "--temporary", "temporary"]
    ended = subprocess.run(command, input=request, text=True, capture_output=True, check=True)
    assert not os.path.exists("temporary")
    assert json.loads(ended.stdout)["error"]["code"] == "invalidModel"
