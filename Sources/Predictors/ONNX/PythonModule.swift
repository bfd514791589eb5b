import TaskLibrary

/// The file `predictor.py` of an ONNX export, which prepares the inputs of the graphs and decodes their logits.
///
/// It has only the parts that its predictor needs. They repeat rules of the Swift code, which each part names; `Scripts/onnx` compares
/// their answers with those of `apply`, and checks their types.
struct PythonModule {
    let kind: Target.Kind
    /// Whether a member is a model on words.
    let readsTerms: Bool
    /// Whether a member is an encoder.
    let readsTokens: Bool
    /// Whether the predictor has learned logged requests without their constant text.
    let removesTemplate: Bool

    /// The contents of `requirements.txt`.
    var requirements: String { "numpy\nonnxruntime\nregex\n" + (readsTokens ? "tokenizers>=0.20\n" : "") }

    var text: String {
        let marksWords = kind == .entities || kind == .passage
        let imports = Self.imports(normalizes: readsTerms && !marksWords, tokenizes: readsTokens)
        var parts = [imports + "\n\n" + Self.predictor, Self.texts, PythonRows.prompts]
        parts.append(removesTemplate ? PythonRows.template : PythonRows.noTemplate)
        if marksWords { parts.append(Self.words) }
        if readsTerms { parts += [PythonMembers.terms, marksWords ? PythonMembers.spelling : PythonMembers.ngrams] }
        if readsTokens { parts += [PythonMembers.tokens, marksWords ? PythonMembers.wordEncoder : PythonMembers.textEncoder] }
        switch kind {
        case .label, .labelSet: parts.append(PythonAnswers.labels)
        case .score: parts.append(PythonAnswers.score)
        case .entities: parts.append(PythonAnswers.entities)
        case .passage: parts.append(PythonAnswers.passage)
        }
        return parts.joined(separator: "\n\n\n") + "\n"
    }

    private static func imports(normalizes: Bool, tokenizes: Bool) -> String {
        #"""
        """Answers rows as `autodidact apply` does, with the ONNX graphs beside this file. Autodidact has generated this file."""

        from __future__ import annotations

        import json\#(normalizes ? "\nimport unicodedata" : "")
        from collections.abc import Callable, Iterable, Mapping, Sequence
        from dataclasses import dataclass
        from pathlib import Path
        from typing import Any

        import numpy as np
        import onnxruntime  # type: ignore[import-untyped, unused-ignore]
        import regex\#(tokenizes ? "\nimport tokenizers" : "")
        """#
    }

    private static let predictor = #"""
        Json = Mapping[str, Any]
        Row = str | Json | Sequence[Json] | Sequence[str]
        Floats = np.ndarray[Any, np.dtype[np.float32]]


        @dataclass(frozen=True)
        class Answer:
            """A response, with its probability unless it is a score, and with that of each label if the job has labels."""

            response: str
            confidence: float | None = None
            probabilities: dict[str, float] | None = None


        class Predictor:
            """The exported predictor. A row is a text, a dictionary of its columns, a list of messages, or a list of tokens."""

            def __init__(self, folder: str | Path = Path(__file__).parent, options: Any = None) -> None:
                """Loads the graphs; `options` are the `SessionOptions` of ONNX Runtime."""
                self.card: Json = json.loads(Path(folder, "autodidact-onnx.json").read_text(encoding="utf-8"))
                entries = [(Path(folder, entry["folder"]), entry["reading"]) for entry in self.card["members"]]
                self.members = [MEMBERS["tokens" if "tokens" in how else "terms"](place, how, options) for place, how in entries]

            def predict(self, rows: Iterable[Row]) -> list[str | None]:
                """The response to each row; None for an empty one."""
                return [answer.response if answer else None for answer in self.answer(rows)]

            def answer(self, rows: Iterable[Row]) -> list[Answer | None]:
                """The answer to each row; None for an empty one, and for a request that lacks the constant text of a learned log."""
                if isinstance(rows, str | Mapping) or hasattr(rows, "columns"):
                    raise TypeError('give a list of rows, even for one row; for a data frame, give frame.to_dict("records")')
                answers = []
                for index, row in enumerate(rows):
                    try:
                        answers.append(self._answer(row))
                    except ValueError as error:
                        raise ValueError(f"rows[{index}]: {error}") from error
                return answers

            def _answer(self, row: Row) -> Answer | None:
                prompt = prompt_of(plain(row), self.card)
                if prompt is None:
                    return None
                texts = texts_of(prompt, self.card["codec"]["layout"])
                logits = np.sum([member.logits(texts, self.card["output"]) for member in self.members], axis=0)
                if not np.isfinite(logits).all():
                    raise ValueError("the weights overflow; export the model again")
                return decoded(logits, texts, self.card)


        class Member:
            """One graph of the blend; its logits include its weight."""

            def __init__(self, folder: Path, reading: Json, options: Any) -> None:
                self.reading = reading
                self.session = onnxruntime.InferenceSession(str(folder / "model.onnx"), options, providers=["CPUExecutionProvider"])

            def logits(self, texts: list[str], output: Json) -> Floats:
                """A row of logits for the whole text, or for each word."""
                raise NotImplementedError

            def run(self, **inputs: Any) -> Floats:
                found: Floats = self.session.run(None, {name: np.asarray(value, np.int64) for name, value in inputs.items()})[0]
                return found


        MEMBERS: dict[str, Callable[[Path, Json, Any], Member]] = {}
        """#

    /// Swift's rules for characters, `VisibleText` and `PromptLayout`.
    private static let texts = #"""
        CHARACTER = regex.compile(r"\X")
        SPACE = regex.compile(r"\p{White_Space}")
        INVISIBLE = regex.compile(r"[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]")


        def stripped(text: str) -> str:
            kept = [found.span() for found in CHARACTER.finditer(text) if not SPACE.match(found[0])]
            return text[kept[0][0] : kept[-1][1]] if kept else ""


        def lowered(text: str) -> str:
            """The text in lower case, without Python's rule for a final sigma."""
            return text.replace("\u03a3", "\u03c3").lower()


        def padded(rows: Sequence[Sequence[int]], filler: int) -> list[list[int]]:
            length = max(1, *map(len, rows))
            return [[*row, *[filler] * (length - len(row))] for row in rows]


        def softmax(logits: Floats, axis: int) -> Any:
            shares = np.exp(logits.astype(np.float64) - logits.max(axis, keepdims=True))
            return shares / shares.sum(axis, keepdims=True)


        def texts_of(prompt: str, layout: Json) -> list[str]:
            """One text, the two of a pair, or a question and its passage."""
            if "whole" in layout:
                return [prompt]
            if "columns" in layout:
                names = layout["columns"]["names"]
                first, _, second = f"\n{prompt}".partition(f"\n{names[-1]}: ")
                first = first.removeprefix(f"\n{names[0]}: ") if first.startswith(f"\n{names[0]}: ") else first[1:]
                return [second, first] if layout["columns"]["isReversed"] else [first, second]
            gaps = [found.start() for found in regex.finditer(r"(?<!\r)\n\n", prompt)]
            if not gaps:
                return ["", prompt]
            if "questionLast" in layout:
                return [prompt[gaps[-1] + 2 :], prompt[: gaps[-1]]]
            return [prompt[: gaps[0]], prompt[gaps[0] + 2 :]]
        """#

    /// `Word.all`, and the texts that `AnswerCodec.texts` gives a tagger.
    private static let words = #"""
        LETTER = regex.compile(r"\p{Alphabetic}")
        NUMBER = regex.compile(r"\P{Numeric_Type=None}")
        UNSPACED = regex.compile(r"[\p{Ideographic}\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3040-\u30ff]")
        HANGUL = regex.compile(r"[\u1100-\u11ff\uac00-\ud7a3]")


        def words_of(texts: list[str], output: Json) -> tuple[str, list[tuple[int, int]]]:
            """The text that is marked, and the start and end of its words: runs of letters and digits, and single other characters."""
            text = INVISIBLE.sub("", texts[-1]) if output["kind"] == "entities" else texts[-1]
            division = output.get("wordDivision")
            words: list[tuple[int, int]] = []
            is_in_run = was_number = False
            for found in CHARACTER.finditer(text):
                is_number = bool(NUMBER.match(found[0]))
                is_alone = UNSPACED.search(found[0]) or division == "syllables" and HANGUL.search(found[0])
                continues = bool(is_number or LETTER.match(found[0])) and not is_alone
                if is_in_run and continues and (division is None or is_number == was_number):
                    words[-1] = (words[-1][0], found.end())
                elif not SPACE.match(found[0]):
                    words.append(found.span())
                is_in_run, was_number = continues, is_number
            return text, words
        """#
}
