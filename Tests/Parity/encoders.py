"""Sentence encoders as sentence-transformers computes them.

usage: encoders.py make OUT | check OUT | fixture | published OUT NAME_OR_FOLDER... [--texts FILE]

`make` writes small random encoders with their tokens and vectors to OUT/encoders, and `fixture` commits them. `published` does the same
for real encoders; FILE has more texts, one a line. `EncoderParityTests` compares every folder in OUT/encoders.
"""

import argparse
import base64
import json
import shutil
import struct
import sys
from pathlib import Path
from typing import Any

import torch
from sentence_transformers import SentenceTransformer
from tokenizers import Tokenizer, decoders, models, normalizers, pre_tokenizers, processors
from transformers import (
    BertConfig,
    BertModel,
    DistilBertConfig,
    DistilBertModel,
    ModernBertConfig,
    ModernBertModel,
    MPNetConfig,
    MPNetModel,
    PreTrainedModel,
    RobertaConfig,
    RobertaModel,
)

FIXTURES = Path(__file__).parent.parent / "ParityTests/Fixtures/encoders"

TEXTS = [
    "",
    " \t\n",
    "Where is my card?",
    "I can't top-up: £12.50 (fee_included) ~ $3+4=7 ^ `x` | <y>",
    "Café CAFE\u0301 naïve İstanbul Straße ǅ ÅΩ",
    "ΟΔΟΣ Πού είναι η κάρτα μου;",
    "Где моя карта? Её ещё нет",
    "我的卡在哪里？カードが届きません。ｶﾞｲﾄﾞ",
    "내 카드는 어디에 있나요 \u1112\u1161\u11ab",
    "أَيْنَ بطاقتي؟ איפה הכרטיס שָׁלוֹם",
    "मेरा कार्ड कहाँ है? क्षि บัตรของฉันอยู่ที่ไหน",
    "Thẻ của tôi ở đâu? Wo ist meine Karte",
    "a\x00b\x07c\u200bd\u00ade\ufffdf\ue000g\x85h\u2028i\u00a0j\u3000k\r\nl",
    "👩\u200d👩\u200d👧 🇩🇪 👍🏽 ❤️ 🫠🫠 x🦦y",
    "ﬁne ① ㎏ Ｆｕｌｌ ½ … ™ ²\u0301",
    "▁a▁▁b ▁ c▁",
    "e" + "\u0323\u0301" * 20 + " " + "a" * 100 + " " + "a" * 101,
    "the card is late. " * 200,
    "卡" * 700,
]


def character_map(replacements: dict[str, str]) -> bytes:
    """SentencePiece's double-array trie, with a block of 256 units for each node."""
    units, strings = [0] * 256, b""

    def add(position: int, entries: dict[bytes, int]) -> None:
        block = len(units)
        units.extend([0] * 256)
        units[position] |= (position ^ block) << 10
        if b"" in entries:
            units[position] |= 1 << 8
            units[block] = 1 << 31 | entries[b""]
        for byte in sorted({key[0] for key in entries if key}):
            units[block ^ byte] = byte
            add(block ^ byte, {key[1:]: value for key, value in entries.items() if key[:1] == bytes([byte])})

    starts = {}
    for old, new in replacements.items():
        starts[old.encode()] = len(strings)
        strings += new.encode() + b"\0"
    add(0, starts)
    return struct.pack(f"<I{len(units)}I", 4 * len(units), *units) + strings


def word_piece() -> Tokenizer:
    letters = "abcdefghijklmnopqrstuvwxyzοδσς"
    pieces = ["[PAD]", "[UNK]", "[CLS]", "[SEP]", *letters, *"?.'-$我卡\u1112", "card", "car", "where", "is", "cafe", "##ere", "##aa"]
    pieces += [f"##{letter}" for letter in letters + "\u1161\u11ab"]
    tokenizer = Tokenizer(models.WordPiece({piece: index for index, piece in enumerate(pieces)}, unk_token="[UNK]"))
    tokenizer.normalizer = normalizers.BertNormalizer()
    tokenizer.pre_tokenizer = pre_tokenizers.BertPreTokenizer()
    tokenizer.post_processor = processors.TemplateProcessing("[CLS] $A [SEP]", special_tokens=[("[CLS]", 2), ("[SEP]", 3)])
    tokenizer.add_special_tokens(pieces[:4])
    return tokenizer


def unigram() -> Tokenizer:
    special = ["<pad>", "<unk>", "<s>", "</s>"]
    pieces = [*"▁abcdefghijklmnopqrstuvwxyzÉ1?.卡", "▁card", "▁car", "ard", "▁is", "▁a", "aa", "aaa", "fi", "卡卡", "ere", "her"]
    scored = [(piece, 0.0) for piece in special] + [(piece, -2.0 - index * 7 % 11 / 2) for index, piece in enumerate(pieces)]
    tokenizer = Tokenizer(models.Unigram(scored, unk_id=1))
    tokenizer.normalizer = normalizers.Precompiled(character_map({"ﬁ": "fi", "\u200b": " ", "\x07": "", "E\u0301": "É", "²": "1"}))
    tokenizer.pre_tokenizer = pre_tokenizers.Sequence([pre_tokenizers.WhitespaceSplit(), pre_tokenizers.Metaspace()])
    tokenizer.post_processor = processors.TemplateProcessing("<s> $A </s>", special_tokens=[("<s>", 2), ("</s>", 3)])
    tokenizer.add_special_tokens(special)
    return tokenizer


def byte_pairs() -> Tokenizer:
    special = ["<s>", "<pad>", "</s>", "<unk>"]
    merges = [("Ġ", "c"), ("a", "r"), ("Ġc", "ar"), ("Ġcar", "d"), ("'", "s"), ("'", "t"), (")", "."), ("a", "a")]
    pieces = special + sorted(pre_tokenizers.ByteLevel.alphabet()) + [left + right for left, right in merges]
    tokenizer = Tokenizer(models.BPE({piece: index for index, piece in enumerate(pieces)}, merges))
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    tokenizer.post_processor = processors.RobertaProcessing(("</s>", 2), ("<s>", 0), add_prefix_space=False)
    tokenizer.decoder = decoders.ByteLevel()
    tokenizer.add_special_tokens(special)
    return tokenizer


def modern_byte_pairs() -> Tokenizer:
    """As ModernBERT's: it composes characters, and has added tokens for runs of spaces and after its vocabulary."""
    tokenizer = byte_pairs()
    tokenizer.normalizer = normalizers.NFC()
    tokenizer.add_tokens(["  "])
    tokenizer.add_special_tokens(["[CLS]", "[SEP]"])
    marks = [(mark, tokenizer.token_to_id(mark)) for mark in ("[CLS]", "[SEP]")]
    tokenizer.post_processor = processors.TemplateProcessing("[CLS] $A [SEP]", "[CLS] $A [SEP] $B [SEP]", special_tokens=marks)
    return tokenizer


def write(file: Path, value: object) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(value) + "\n")


def network(vocabulary: int, name: str) -> PreTrainedModel:
    if name == "distilbert":
        sizes = {"dim": 12, "hidden_dim": 20, "n_layers": 2, "n_heads": 3, "max_position_embeddings": 48}
        return DistilBertModel(DistilBertConfig(vocab_size=vocabulary, **sizes))
    sizes = {"hidden_size": 12, "intermediate_size": 20, "num_hidden_layers": 2, "num_attention_heads": 3, "max_position_embeddings": 48}
    if name == "roberta":
        return RobertaModel(RobertaConfig(vocab_size=vocabulary, type_vocab_size=1, **sizes))
    if name == "mpnet":
        return MPNetModel(MPNetConfig(vocab_size=vocabulary, **sizes | {"max_position_embeddings": 162}))
    if name == "modernbert":
        special = {"bos_token_id": 0, "pad_token_id": 1, "eos_token_id": 2, "cls_token_id": 0, "sep_token_id": 2}
        sizes |= {"num_hidden_layers": 4, "local_attention": 8}
        return ModernBertModel(ModernBertConfig(vocab_size=vocabulary, **special, **sizes))
    return BertModel(BertConfig(vocab_size=vocabulary, **sizes))


def make_encoder(folder: Path, tokenizer: Tokenizer, pooling: str) -> None:
    """A random encoder in the layout of the published ones."""
    torch.manual_seed(1)
    model = network(tokenizer.get_vocab_size(), folder.name)
    for name, parameter in model.named_parameters():
        parameter.data.normal_(1.0 if name.lower().endswith("norm.weight") else 0.0, 0.4)
    model.save_pretrained(folder, state_dict=model.state_dict() | {"embeddings.position_ids": torch.arange(48)[None]})
    tokenizer.save(str(folder / "tokenizer.json"), pretty=False)
    padding = tokenizer.id_to_token(model.config.pad_token_id)
    write(folder / "tokenizer_config.json", {"tokenizer_class": "PreTrainedTokenizerFast", "pad_token": padding})
    modules = enumerate([("", "Transformer"), ("1_Pooling", "Pooling")])
    write(
        folder / "modules.json",
        [
            {"idx": index, "name": str(index), "path": path, "type": f"sentence_transformers.models.{kind}"}
            for index, (path, kind) in modules
        ],
    )
    flags = {"pooling_mode_cls_token": pooling == "cls", "pooling_mode_mean_tokens": pooling == "mean"}
    write(folder / "1_Pooling/config.json", {"word_embedding_dimension": 12, **flags})
    length = 160 if folder.name == "mpnet" else 40  # MPNet's bias changes up to a distance of 128
    write(folder / "sentence_bert_config.json", {"max_seq_length": length, "do_lower_case": False})


def record(folder: Path, texts: list[str], token_texts: list[str]) -> None:
    """Writes tokens and vectors of `texts`, and tokens alone of `token_texts`; a text is in base64, which keeps every code point."""
    model = SentenceTransformer(str(folder), device="cpu")
    vectors: list[Any] = model.encode(texts, normalize_embeddings=True).tolist()
    tokens = model.tokenizer(texts + token_texts, truncation=True, max_length=model.max_seq_length)["input_ids"]
    cases = [
        {"text": base64.b64encode(text.encode()).decode(), "tokens": ids} for text, ids in zip(texts + token_texts, tokens, strict=True)
    ]
    for case, vector in zip(cases, vectors, strict=False):
        case["vector"] = [round(number, 7) for number in vector]
    write(folder / "expected.json", cases)


def code_points() -> list[str]:
    """Every character of the first three planes and the tags, after a letter."""
    points = [point for point in [*range(0x30000), *range(0xE0000, 0xE0200)] if not 0xD800 <= point < 0xE000]
    return [" ".join(f"a{chr(point)}" for point in points[start : start + 4]) for start in range(0, len(points), 4)]


def make(root: Path, token_texts: list[str]) -> None:
    encoders = [("wordpiece", word_piece(), "mean"), ("unigram", unigram(), "cls"), ("distilbert", word_piece(), "mean")]
    encoders += [("roberta", byte_pairs(), "mean"), ("mpnet", byte_pairs(), "mean"), ("modernbert", modern_byte_pairs(), "mean")]
    for name, tokenizer, pooling in encoders:
        make_encoder(root / name, tokenizer, pooling)
        record(root / name, TEXTS, token_texts)


def published(root: Path, names: list[str], more: list[str]) -> None:
    for name in names:
        folder = root / Path(name).name
        if Path(name).is_dir():
            shutil.copytree(name, folder, dirs_exist_ok=True)
        else:
            SentenceTransformer(name, device="cpu").save(str(folder))
        record(folder, TEXTS + more, code_points())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["make", "check", "fixture", "published"])
    parser.add_argument("out", type=Path, nargs="?", default=Path())
    parser.add_argument("names", nargs="*")
    parser.add_argument("--texts", type=Path)
    arguments = parser.parse_args()
    root = arguments.out / "encoders"
    if arguments.action == "make":
        make(root, code_points())
    elif arguments.action == "fixture":
        make(FIXTURES, [])
    elif arguments.action == "published":
        published(root, arguments.names, arguments.texts.read_text().splitlines() if arguments.texts else [])
    elif missed := [folder.name for folder in root.iterdir() if not (folder / "compared").exists()]:
        sys.exit(f"error: ParityTests did not compare {', '.join(missed)}")


if __name__ == "__main__":
    main()
