"""Toy models of every family, with random weights and tokenizers of the kinds that the families use."""

import importlib
import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

WORDS = "apple pear plum fig lime kiwi date melon".split()
ROWS = [{"prompt": f"Parcel {i}: what's in it? {WORDS[i % 8]}", "answer": WORDS[i % 8]} for i in range(400)]
CHATML = (
    "{% for m in messages %}{{ '<|im_start|>' + m['role'] + '\\n' + m['content'] + '<|im_end|>\\n' }}{% endfor %}"
    "{% if add_generation_prompt %}{{ '<|im_start|>assistant\\n' }}"
    "{% if enable_thinking is defined and not enable_thinking %}{{ 'Briefly:\\n' }}{% endif %}{% endif %}"
)
INST = (
    "{{ bos_token }}{% for m in messages %}{% if m['role'] == 'system' %}{{ raise_exception('no system role') }}"
    "{% elif m['role'] == 'user' %}{{ '[INST] ' + m['content'] + ' [/INST]' }}"
    "{% else %}{{ m['content'] + eos_token }}{% endif %}{% endfor %}"
)
SPLIT = r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}%s| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
LLAMA3 = {"rope_type": "llama3", "factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0, "original_max_position_embeddings": 32}
QWEN35 = {
    "head_dim": 32,
    "full_attention_interval": 2,
    "linear_num_key_heads": 2,
    "linear_num_value_heads": 4,
    "linear_key_head_dim": 32,
    "linear_value_head_dim": 32,
}
GRANITE4 = {
    "layer_types": ["attention", "attention"],
    "num_local_experts": 0,
    "position_embedding_type": "rope",
    "shared_intermediate_size": 96,
    "mamba_n_heads": 4,
    "embedding_multiplier": 3.0,
    "attention_multiplier": 0.1,
    "residual_multiplier": 0.263,
    "logits_scaling": 0.5,
}


@dataclass
class Toy:
    """A model type, the kind of its tokenizer, its template, its configuration, and the options of its run."""

    family: str
    tokenizer: str
    template: str | None
    configuration: dict[str, Any] = field(default_factory=dict)
    options: list[str] = field(default_factory=list)


TOYS = {
    "qwen3": Toy("qwen3", "qwen2", CHATML, {"head_dim": 32}, ["--conversation", "template-no-think"]),
    "qwen2": Toy("qwen2", "qwen2", None, {}, ["--conversation", "chatml", "--instruction", 'Name the "fruit"; it\'s für Zoë.']),
    "llama3": Toy("llama", "llama3", CHATML, {"rope_parameters": LLAMA3 | {"rope_theta": 500.0}}),
    "llama2": Toy("llama", "prepend", INST, {"attention_bias": True, "mlp_bias": True}, ["--instruction", "Name the fruit."]),
    "mistral": Toy("mistral", "metaspace", INST, {"sliding_window": None, "rope_parameters": {"rope_type": "linear", "factor": 4.0}}),
    "gpt2": Toy("gpt2", "gpt2", None),
    "gemma3": Toy("gemma3_text", "replace", CHATML, {"head_dim": 32, "sliding_window": 8, "sliding_window_pattern": 2}),
    "smollm3": Toy("smollm3", "digits", CHATML, {"num_hidden_layers": 4}, ["--conversation", "plain"]),
    "olmo2": Toy("olmo2", "dbrx", CHATML, {"tie_word_embeddings": True}),
    "granite4": Toy("granitemoehybrid", "dbrx", CHATML, GRANITE4),
    "qwen35": Toy("qwen3_5_text", "qwen35", CHATML, QWEN35, ["--conversation", "template-no-think"]),
}


def tokenizer(kind: str) -> Any:
    t = importlib.import_module("tokenizers")
    special, texts = ["<unk>", "<s>", "</s>", "<|im_start|>", "<|im_end|>"], [row["prompt"] for row in ROWS] + ["user assistant system"]
    if kind in ("prepend", "metaspace", "replace"):
        made = t.Tokenizer(t.models.BPE(unk_token="<unk>"))
        made.pre_tokenizer = t.pre_tokenizers.Metaspace()
        single = [f"<0x{byte:02X}>" for byte in range(256)]
        made.train_from_iterator(texts, t.trainers.BpeTrainer(vocab_size=360, special_tokens=special + single, show_progress=False))
        learned = json.loads(made.to_str())["model"]
        merges = [tuple(pair) for pair in learned["merges"]]
        made = t.Tokenizer(t.models.BPE(learned["vocab"], merges, unk_token="<unk>", byte_fallback=True, fuse_unk=True))
        made.add_special_tokens(special)
        if kind == "metaspace":
            made.pre_tokenizer = t.pre_tokenizers.Metaspace(prepend_scheme="first", split=False)
        else:
            front = [t.normalizers.Prepend("▁")] if kind == "prepend" else []
            made.normalizer = t.normalizers.Sequence(front + [t.normalizers.Replace(" ", "▁")])
        made.decoder = t.decoders.Sequence([t.decoders.Replace("▁", " "), t.decoders.ByteFallback(), t.decoders.Fuse()])
    else:
        made = t.Tokenizer(t.models.BPE(ignore_merges=kind == "llama3"))
        steps = [t.pre_tokenizers.Digits(individual_digits=True)] if kind == "digits" else []
        if kind in ("qwen2", "llama3", "dbrx"):
            steps = [t.pre_tokenizers.Split(t.Regex(SPLIT % ("" if kind == "qwen2" else "{1,3}")), "isolated")]
        if kind == "qwen35":
            # Marks belong to letters.
            pattern = (SPLIT % "").replace(r"\p{L}+", r"[\p{L}\p{M}]+").replace(r"[^\s\p{L}", r"[^\s\p{L}\p{M}")
            steps = [t.pre_tokenizers.Split(t.Regex(pattern), "isolated")]
        level = t.pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=kind in ("gpt2", "digits"))
        made.pre_tokenizer, made.decoder = t.pre_tokenizers.Sequence(steps + [level]), t.decoders.ByteLevel()
        trainer = t.trainers.BpeTrainer(vocab_size=330, special_tokens=special, initial_alphabet=level.alphabet(), show_progress=False)
        made.train_from_iterator(texts, trainer)
    if kind in ("prepend", "metaspace", "replace", "llama3", "digits"):
        made.post_processor = t.processors.TemplateProcessing(single="<s> $A", special_tokens=[("<s>", 1)])
    return made


def make(toy: Toy, folder: Path) -> None:
    """Writes a model whose own generation settings are not those of a run, and that does not list the end of a turn as a stop token."""
    library = importlib.import_module("transformers")
    importlib.import_module("torch").manual_seed(1)
    names = {"bos_token": "<s>", "eos_token": "</s>", "unk_token": "<unk>"}
    words = library.PreTrainedTokenizerFast(tokenizer_object=tokenizer(toy.tokenizer), chat_template=toy.template, **names)
    words.save_pretrained(folder)
    sizes = {"hidden_size": 64, "num_hidden_layers": 2, "num_attention_heads": 4, "max_position_embeddings": 256}
    if toy.family != "gpt2":
        sizes |= {"intermediate_size": 96, "num_key_value_heads": 2}
    tokens = {"vocab_size": 384, "bos_token_id": 1, "eos_token_id": 2, "pad_token_id": 0, "initializer_range": 0.08}
    model = library.AutoModelForCausalLM.from_config(library.AutoConfig.for_model(toy.family, **(sizes | tokens | toy.configuration)))
    model.generation_config.update(do_sample=True, temperature=1.7, top_k=7, repetition_penalty=1.5)
    model.save_pretrained(folder)
