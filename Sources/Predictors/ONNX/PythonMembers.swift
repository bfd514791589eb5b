/// The parts of `predictor.py` that make the inputs of a member's graph.
enum PythonMembers {
    /// `TermHash`, and the buckets of `TextFeatures`.
    static let terms = #"""
        def hashed(values: Iterable[int], state: int = 0xCBF29CE484222325) -> int:
            for value in values:
                state = (state ^ value) * 0x9E3779B97F4A7C15 & 0xFFFFFFFFFFFFFFFF
                state ^= state >> 29
            return state


        def bucket(state: int, is_of_characters: bool = False) -> int:
            return state >> 42 & ~1 | is_of_characters
        """#

    /// The n-grams of `TextFeatures`.
    static let ngrams = #"""
        TERM = regex.compile(
            r"[[\p{Alphabetic}\p{Grapheme_Extend}\P{Numeric_Type=None}]--\p{Ideographic}]+|[^\x00-\x20\p{White_Space}]", regex.VERSION1
        )


        class NgramMember(Member):
            """A model on the hashes of a text's words, pairs of words, and runs of 2 to 5 characters."""

            def logits(self, texts: list[str], output: Json) -> Floats:
                text, limit, is_whole = "\n".join(texts), self.reading["termLimit"], self.reading["input"] == "ngrams"
                words: list[int] = []
                runs: list[int] = []
                previous = None
                for word in TERM.findall(lowered(unicodedata.normalize("NFKC", text if is_whole else text[: 8 * limit]))):
                    if not is_whole and len(words) >= limit:
                        break
                    codes = [ord(character) for character in f" {word} "]
                    own = hashed(codes[1:-1])
                    words += [bucket(own)] if previous is None else [bucket(own), bucket(hashed([0, own], previous))]
                    previous = own
                    for first in range(len(codes) - 1):
                        if len(runs) < limit:
                            runs += [bucket(hashed(codes[first:end]), True) for end in range(first + 2, min(first + 5, len(codes)) + 1)]
                return self.run(terms=padded([list(dict.fromkeys(words + runs))], -1))


        MEMBERS["terms"] = NgramMember
        """#

    /// `WordModel.texts` for entities.
    static let spelling = #"""
        class SpellingMember(Member):
            """A model on the spelling of each word and of its neighbours."""

            def logits(self, texts: list[str], output: Json) -> Floats:
                text, places = words_of(texts, output)
                if not places:
                    return np.zeros((0, output["width"]), np.float32)
                words = ["^", "^", *(lowered(text[start:end]) for start, end in places), "$", "$"]
                shapes = ["^", "^", *("".join(map(shape, CHARACTER.findall(text[start:end])[:2])) for start, end in places), "$", "$"]
                rows = []
                for at in range(2, len(words) - 2):
                    letters = CHARACTER.findall(words[at])
                    terms = [f"word{step}={words[at + step]}" for step in range(-2, 3)]
                    terms += [f"bigram{step}={words[at + step]}_{words[at + step + 1]}" for step in range(-2, 2)]
                    terms += [f"shapes{step}={shapes[at + step]}_{shapes[at + step + 1]}" for step in (-1, 0)]
                    terms += [f"shape={shapes[at]}", f"prefix={''.join(letters[:3])}", f"suffix={''.join(letters[-3:])}"]
                    parts = " ".join([*terms, f"first={words[2]}"]).encode().split(b" ")
                    rows.append(list(dict.fromkeys(bucket(hashed(part)) for part in parts if part)))
                return self.run(terms=padded(rows, -1))


        def shape(character: str) -> str:
            is_upper = len(character) == 1 and character.isupper() or character.upper() == character != character.lower()
            return "X" if is_upper else "x" if LETTER.match(character) else "0" if NUMBER.match(character) else character


        MEMBERS["terms"] = SpellingMember
        """#

    /// `EncoderTokenizer`, by the library `tokenizers` before or after its version 1.
    static let tokens = #"""
        class Encoder(Member):
            """An encoder with its tokenizer, for which a special token that a text spells stays text."""

            def __init__(self, folder: Path, reading: Json, options: Any) -> None:
                super().__init__(folder, reading, options)
                self.layout = reading["tokens"]
                stated = json.loads((folder / "tokenizer.json").read_text(encoding="utf-8")) | {"padding": None, "truncation": None}
                self.is_bytewise = "merges" in stated["model"]
                if isinstance(pieces := stated["model"]["vocab"], list):
                    # No word has a space, so a Unigram model never finds these pieces.
                    for special in stated.pop("added_tokens", []):
                        if special["id"] < len(pieces):
                            pieces[special["id"]][0] += " "
                library: Any = tokenizers  # Its interface changed in version 1.
                self.tokenizer = library.Tokenizer.from_str(json.dumps({"added_tokens": []} | stated))
                self.flags = {"add_special_tokens": False}
                if hasattr(self.tokenizer, "compile"):
                    self.tokenizer, self.flags["encode_special_tokens"] = self.tokenizer.compile(), True
                else:
                    self.tokenizer.encode_special_tokens = True

            def tokens(self, text: str, most: int | None = None) -> list[int]:
                if most is not None:
                    text = text[: (most + len(self.framed([[]])[0])) * self.layout["charactersPerToken"]]
                ids: list[int] = self.tokenizer.encode(lowered(text) if self.layout["lowercases"] else text, **self.flags).ids
                return ids[:most]

            def framed(self, parts: list[list[int]]) -> tuple[list[int], list[int]]:
                """The tokens of a text or a pair among the special ones, and their types."""
                is_pair = len(parts) > 1
                first = self.layout["before"] + (parts[0] + self.layout["between"] if is_pair else [])
                last = parts[-1] + self.layout["after"]
                return first + last, [0] * len(first) + [self.layout["secondType"] if is_pair else 0] * len(last)
        """#

    /// `EncoderCheckpoint.input` and `windows(of:mostTokens:)`.
    static let textEncoder = #"""
        class TextEncoder(Encoder):
            """An encoder whose head reads a whole text, a pair, or the product of two texts' vectors."""

            def logits(self, texts: list[str], output: Json) -> Floats:
                groups = [texts] if self.reading["input"] == "sentence" else [texts[:1], texts[1:] or [""]]
                windows = [(owner, *self.framed(parts)) for owner, group in enumerate(groups) for parts in self.windows(group)]
                owners, ids, types = zip(*windows, strict=True)
                mask = padded([[1] * len(own) for own in ids], 0)
                return self.run(input_ids=padded(ids, 0), attention_mask=mask, token_type_ids=padded(types, 0), text_ids=owners)

            def windows(self, texts: list[str]) -> list[list[list[int]]]:
                """The tokens in as many windows of equal length as they need; a pair's short text stands in each."""
                room = self.layout["context"] - len(self.framed([[] for _ in texts])[0])
                if "mostTokens" not in self.reading:
                    ids = [self.tokens(text, room) for text in texts]
                    first = ids[0][: max(room // 2, room - len(ids[-1]))]
                    return [ids if len(ids) == 1 else [first, ids[1][: room - len(first)]]]
                ids = [self.tokens(text) for text in texts]
                short = [place for place, own in enumerate(ids) if len(ids) > 1 and len(own) <= room // 2]
                repeated = min(short, key=lambda place: len(ids[place]), default=None)
                total, fixed = sum(map(len, ids)), 0 if repeated is None else len(ids[repeated])
                free = room - fixed - (2 if len(ids) > 1 and repeated is None else 0)
                count = 1 if total <= room else (total - fixed + free - 1) // free
                at_each_end = max(1, self.reading["mostTokens"] // self.layout["context"] // 2)
                return [
                    [own if at == repeated else own[n * len(own) // count : (n + 1) * len(own) // count] for at, own in enumerate(ids)]
                    for n in range(count)
                    if n < at_each_end or n >= count - at_each_end
                ]


        MEMBERS["tokens"] = TextEncoder
        """#

    /// `EncoderCheckpoint.windows(over:question:)` and `WordTokens`.
    static let wordEncoder = #"""
        class WordEncoder(Encoder):
            """An encoder whose head marks words, which it reads in overlapping windows that each begin with the question."""

            def logits(self, texts: list[str], output: Json) -> Floats:
                is_passage, context = self.reading["input"] == "passage", self.layout["context"]
                text, words = words_of(texts, output)
                spaced = [" " * (at > 0 and words[at - 1][1] < start) + text[start:end] for at, (start, end) in enumerate(words)]
                ids, places = self.word_tokens(spaced, context // 4)
                question = [self.tokens(texts[0], context // 4)] if is_passage else []
                frame = len(self.framed([*question, []])[0])
                room, offset = context - frame, frame - len(self.layout["after"])
                margin = room // 8
                rows: list[Any] = []
                start = done = 0
                while start == 0 or done < len(places):
                    end = min(len(ids), start + room)
                    window, types = self.framed([*question, ids[start:end]])
                    found = self.run(input_ids=[window], attention_mask=[[1] * len(window)], token_type_ids=[types])[0]
                    if is_passage and start == 0:
                        rows.append(found[0])  # The first token stands for "no answer".
                    while done < len(places) and (end == len(ids) or places[done][0] < end - margin):
                        first, last = (found[min(offset + index - start, len(window) - 1)] for index in places[done])
                        rows.append([first[0], last[1]] if is_passage else first)
                        done += 1
                    start = max(1, end - 2 * margin)
                return np.array(rows, np.float32).reshape(-1, output["width"])

            def word_tokens(self, words: list[str], most: int) -> tuple[list[int], list[tuple[int, int]]]:
                """The tokens of the words, and the first and the last of each word."""
                ids: list[int] = []
                places = []
                if not self.is_bytewise:
                    for own in (self.tokens(word, most) for word in words):
                        places.append((len(ids), len(ids) + max(0, len(own) - 1)))
                        ids += own
                    return ids, places
                # A token of bytes such as 's can belong to several words, so they are encoded as one text.
                cased = [lowered(word) if self.layout["lowercases"] else word for word in words]
                kept = [word.encode()[:most].decode(errors="replace").encode() for word in cased]
                ids = self.tokenizer.encode(b"".join(kept).decode(), **self.flags).ids
                owners = [place for place, token in enumerate(ids) for _ in self.tokenizer.id_to_token(token)]
                at = max(0, len(owners) - sum(map(len, kept)))
                for word in kept:
                    own = owners[at + word.startswith(b" ") : at + len(word)] or [len(ids)]
                    places.append((own[0], own[-1]))
                    at += len(word)
                return ids, places


        MEMBERS["tokens"] = WordEncoder
        """#
}
