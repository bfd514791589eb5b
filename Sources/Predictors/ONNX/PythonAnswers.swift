/// The parts of `predictor.py` that turn logits into an answer, as `OutputSpace.target` and `AnswerCodec.response` do.
enum PythonAnswers {
    /// `LabelForm.response`.
    static let labels = #"""
        def decoded(logits: Floats, texts: list[str], card: Json) -> Answer:
            output, form = card["output"], card["codec"]["form"]["labels"]["form"]
            chosen = np.arange(output["width"]) == logits[0].argmax()
            if output["kind"] == "label":
                shares = softmax(logits[0], 0)
                confidence = shares.max()
            else:
                shares = np.exp(-np.logaddexp(0, -logits[0].astype(np.float64)))
                reached = logits[0] >= np.float32(np.log(output["threshold"] / (1 - output["threshold"])))
                chosen = reached if reached.any() or output["allowsEmpty"] else chosen
                confidence = np.where(chosen, shares, 1 - shares).prod()
            return Answer(labels_text(chosen.tolist(), form), float(confidence), dict(zip(form["names"], shares.tolist(), strict=True)))


        def labels_text(chosen: list[bool], form: Json) -> str:
            """The labels in the notation of the given answers."""
            ((notation, style),) = form["notation"].items()
            names = [name for name, is_chosen in zip(form["names"], chosen, strict=True) if is_chosen]
            flags = [style.get("yes", "1") if is_chosen else style.get("no", "0") for is_chosen in chosen]
            if notation == "flags":
                return "{" + ", ".join(f"{quoted(name)}: {flag}" for name, flag in zip(form["names"], flags, strict=True)) + "}"
            items = flags if notation == "vector" else list(map(quoted, names)) if style.get("isNumeric") is False else names
            if notation == "name" or "separator" in style:
                return str(style.get("separator", "").join(items) if items else style.get("empty", ""))
            return "[" + ", ".join(items) + "]"
        """#

    /// `ScoreForm.response`.
    static let score = #"""
        def decoded(logits: Floats, texts: list[str], card: Json) -> Answer:
            output, form = card["output"], card["codec"]["form"]["score"]["form"]
            score = min(max(output["mean"] + output["deviation"] * float(logits[0, 0]), form["range"][0]), form["range"][1])
            scale = 10.0 ** form["decimals"]
            text = np.format_float_positional(np.copysign(np.floor(abs(score) * scale + 0.5), score) / scale + 0.0, trim="-")
            if form["hasDecimalComma"]:
                # Three digits after a comma would be read as thousands.
                text = text.replace(".", ",") + "0" * (len(text.partition(".")[2]) == 3)
            return Answer(text)
        """#

    /// The words with the highest sum of start and end logit.
    static let passage = #"""
        def decoded(logits: Floats, texts: list[str], card: Json) -> Answer:
            output = card["output"]
            text, words = words_of(texts, output)
            highest, first, last = logits[0].sum() if output["allowsEmpty"] else -np.inf, 0, 0
            for start in range(1, len(logits)):
                sums = logits[start, 0] + logits[start : start + output["longestAnswer"], 1]
                if sums.max() > highest:
                    highest, first, last = sums.max(), start, start + int(sums.argmax())
            shares = softmax(logits, 0)
            response = stripped(text[words[first - 1][0] : words[last - 1][1]]) if first else "no answer"
            return Answer(response, float(shares[first, 0] * shares[last, 1]))
        """#

    /// The Viterbi algorithm, `EntityForm.response`, `EntityOffsets` and `TagScheme.tags`.
    static let entities = #"""
        Entity = dict[str, Any]


        def decoded(logits: Floats, texts: list[str], card: Json) -> Answer:
            form = card["codec"]["form"]["entities"]["form"]
            tags, words = likeliest_tags(logits, card["output"]), words_of(texts, card["output"])[1]
            origins = [place for place, character in enumerate(texts[-1]) if not INVISIBLE.match(character)]
            spans: list[tuple[int, int, str]] = []
            for tag, (start, end) in zip(tags, words, strict=True):
                if tag:
                    spans.append((origins[start] if tag % 2 else spans.pop()[0], origins[end - 1] + 1, form["names"][(tag - 1) // 2]))
            confidence = softmax(logits, 1)[np.arange(len(tags)), tags].prod() if tags else 1
            return Answer(entities_text(spans, texts[-1], form), float(confidence))


        def likeliest_tags(logits: Floats, output: Json) -> list[int]:
            """The likeliest tags O, B-0, I-0, B-1, … in which each I follows a B or an I of its type."""
            width = output["width"]
            steps = np.array(output.get("transitions", {}).get("scores", [0] * width**2), np.float32).reshape(width, width)
            for inside in range(2, width, 2):
                steps[inside, : inside - 1] = steps[inside, inside + 1 :] = -np.inf
            scores, predecessors = np.array([0] + [-np.inf] * (width - 1), np.float32), []
            for row in logits:
                predecessors.append((steps + scores).argmax(1))
                scores = (steps + scores).max(1) + row
            tags = [int(scores.argmax())]
            for previous in reversed(predecessors):
                tags.append(int(previous[tags[-1]]))
            return tags[-2::-1]


        def entities_text(spans: list[tuple[int, int, str]], text: str, form: Json) -> str:
            """The spans in the notation of the given answers, with offsets in their unit."""
            offsets = form["offsets"]
            if offsets["unit"] == "tokens":
                units = [found.span() for found in regex.finditer(r"[^ \n]+", text)]
            else:
                encoding, size = {"scalars": ("utf-32-le", 4), "utf16": ("utf-16-le", 2), "utf8": ("utf-8", 1)}[offsets["unit"]]
                units = [(at, at + 1) for at, character in enumerate(text) for _ in range(len(character.encode(encoding)) // size)]
            entities: list[Entity] = []
            free, base = 0, int(offsets.get("countsFromOne", False))
            for start, end, name in spans:
                visible = [at for at in range(start, end) if not (SPACE.match(text[at]) or INVISIBLE.match(text[at]))]
                own = [at for at in range(free, len(units)) if visible and units[at][0] <= visible[-1] and units[at][1] > visible[0]]
                if not own:
                    continue
                free, part = own[-1] + 1, text[units[own[0]][0] : units[own[-1]][1]]
                if not (form.get("listsOnce") and any((known["type"], known["text"]) == (name, part) for known in entities)):
                    entities.append({"type": name, "text": part, "start": own[0] + base, "end": free + base - offsets["includesEnd"]})
            ((notation, style),) = form["notation"].items()
            if notation == "fields":
                return fields_text(entities, form["fields"])
            if notation == "tags":
                tags = tags_of(entities, len(units), form["scheme"])
                whole = listed(map(quoted, tags) if style["isQuoted"] else tags) if style["isList"] else " ".join(tags)
            else:
                rows = [[quoted(own[role]) if role in ("type", "text") else str(own[role]) for role in style["roles"]] for own in entities]
                whole = listed(listed(row) if notation == "tuples" else keyed(zip(style["keys"], row, strict=True)) for row in rows)
            return keyed([(form["wrapper"], whole)]) if "wrapper" in form else whole


        def tags_of(entities: list[Entity], count: int, scheme: Json) -> list[str]:
            inside, first, last, only, first_after_same, only_after_same = scheme["prefixes"]
            tags, before = [scheme["outside"]] * count, None
            for entity in entities:
                start, end, follows = entity["start"], entity["end"], before == (entity["start"], entity["type"])
                prefixes = [first_after_same if follows else first, *[inside] * (end - start - 2), last]
                prefixes = prefixes if end - start > 1 else [only_after_same if follows else only]
                tags[start:end], before = [prefix + entity["type"] for prefix in prefixes], (end, entity["type"])
            return tags


        def fields_text(entities: list[Entity], fields: list[Json]) -> str:
            members = []
            for field in fields:
                texts = [entity["text"] for entity in entities if entity["type"] == field["name"]]
                found = [number_text(text) if field["isNumeric"] else quoted(text) for text in texts]
                if (first := found[0] if found else field.get("blank")) is not None:
                    members.append((field["name"], listed(found) if field["isList"] and first != "null" else first))
            return keyed(members)


        def number_text(text: str) -> str:
            """A number in its shortest form; any other text in quotes."""
            if regex.fullmatch(r"[+-]?[0-9]{1,20}", text) and -(2**63) <= int(text) < 2**64:
                return str(int(text))
            if regex.fullmatch(r"[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?", text) and np.isfinite(number := float(text)):
                return str(int(number)) if number.is_integer() and abs(number) < 2**53 else repr(number)
            return quoted(text)


        def listed(values: Iterable[str]) -> str:
            return "[" + ", ".join(values) + "]"


        def keyed(members: Iterable[tuple[str, str]]) -> str:
            return "{" + ", ".join(f"{quoted(name)}: {value}" for name, value in members) + "}"
        """#
}
