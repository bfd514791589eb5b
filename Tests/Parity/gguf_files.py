"""GGUF files written with the gguf package: how it unpacks each number format, and small models of each architecture.

usage: gguf_files.py make OUT | check OUT

make writes OUT/gguf: formats.gguf with a tensor of each format, and formats.safetensors with what the package unpacks them to;
sentencepiece.gguf with a vocabulary with scores, and sentencepiece.json with texts and the tokens of the tokenizer that transformers makes of
it; and for each architecture a folder with model.gguf, and expected.safetensors with the logits of transformers for the weights that went into
it.
"""

import json
import pathlib
import shutil
import sys

import gguf
import numpy
import torch
from safetensors.torch import save_file
from tokenizers import Tokenizer, decoders, normalizers
from tokenizers import models as tokenizer_models
from transformers import (
    Gemma3TextConfig,
    GPT2Config,
    GraniteConfig,
    LlamaConfig,
    Olmo2Config,
    Qwen2Config,
    Qwen3_5TextConfig,
    Qwen3Config,
    SmolLM3Config,
)
from transformers.convert_slow_tokenizer import generate_merges

import models

FORMATS = ["F32", "F16", "BF16", "Q4_0", "Q4_1", "Q5_0", "Q5_1", "Q8_0", "Q4_K", "Q5_K", "Q6_K"]
LLAMA3 = dict(rope_type="llama3", rope_theta=500000.0, factor=32.0, low_freq_factor=1.0, high_freq_factor=4.0,
              original_max_position_embeddings=8192)
# Architecture in the file: configuration class, what differs from the sizes of models.py, the format of its matrices.
ARCHITECTURES = {
    "llama": (LlamaConfig, dict(rope_parameters=LLAMA3), "F16"),
    "qwen2": (Qwen2Config, dict(tie_word_embeddings=True), "Q8_0"),
    "qwen3": (Qwen3Config, dict(head_dim=16), "F32"),
    "gpt2": (GPT2Config, dict(), "F16"),
    "gemma3": (Gemma3TextConfig, dict(num_hidden_layers=7, head_dim=16, sliding_window=9, query_pre_attn_scalar=16), "F16"),
    "smollm3": (SmolLM3Config, dict(num_hidden_layers=5), "Q4_1"),
    "olmo2": (Olmo2Config, dict(), "Q4_0"),
    "qwen35": (Qwen3_5TextConfig, models.QWEN35, "Q8_0"),
    "granite": (GraniteConfig, models.GRANITE, "F16"),
}


def write_formats(folder):
    """Random blocks: every pattern of bits may occur, the scales are finite."""
    generator = numpy.random.default_rng(1)
    writer = gguf.GGUFWriter(folder / "formats.gguf", "llama")
    expected = {}
    for name in FORMATS:
        format = gguf.GGMLQuantizationType[name]
        if name in ("F32", "F16", "BF16"):
            packed = gguf.quantize(generator.normal(size=(3, 256)).astype(numpy.float32), format)
        else:
            numbers, size = gguf.GGML_QUANT_SIZES[format]
            blocks = generator.integers(0, 256, (3 * 512 // numbers, size), dtype=numpy.uint8)
            scales = generator.normal(size=(len(blocks), 2)).astype(numpy.float16).view(numpy.uint8)
            if name == "Q6_K":
                blocks[:, -2:] = scales[:, :2]
            else:
                count = 4 if name in ("Q4_1", "Q5_1", "Q4_K", "Q5_K") else 2
                blocks[:, :count] = scales[:, :count]
            packed = blocks.reshape(3, -1)
        writer.add_tensor(name, packed, raw_dtype=format)
        expected[name] = torch.from_numpy(numpy.ascontiguousarray(gguf.dequantize(packed, format)).astype(numpy.float32))
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()
    save_file(expected, folder / "formats.safetensors")


def write_sentencepiece(folder):
    """All pieces of some words, in an order of their own, so that a text can be cut in many ways."""
    words = ["▁the", "▁then", "▁there", "there", "▁▁", "other", "▁on", "▁one", "é", "▁caf"]
    pieces = sorted({word[i:j] for word in words for i in range(len(word)) for j in range(i + 1, len(word) + 1)})
    order = numpy.random.default_rng(2).permutation(len(pieces))
    tokens = ["<unk>", "<s>"] + [f"<0x{byte:02X}>" for byte in range(256)] + [pieces[i] for i in order]
    scores = [0.0] * 258 + [-float(i // 2) for i in range(len(pieces))]  # two of each score
    kinds = [gguf.TokenType.UNKNOWN, gguf.TokenType.CONTROL] + [gguf.TokenType.BYTE] * 256 + [gguf.TokenType.NORMAL] * len(pieces)
    writer = gguf.GGUFWriter(folder / "sentencepiece.gguf", "llama")
    writer.add_tokenizer_model("llama")
    writer.add_token_list(tokens)
    writer.add_token_scores(scores)
    writer.add_token_types(kinds)
    writer.add_bos_token_id(1)
    writer.add_unk_token_id(0)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()
    vocabulary = {token: i for i, token in enumerate(tokens)}
    merges = generate_merges(vocabulary, dict(zip(tokens, scores)))
    reference = Tokenizer(tokenizer_models.BPE(vocabulary, merges, unk_token="<unk>", fuse_unk=True, byte_fallback=True))
    reference.normalizer = normalizers.Sequence([normalizers.Prepend("▁"), normalizers.Replace(" ", "▁")])
    reference.decoder = decoders.Sequence([decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse(), decoders.Strip(" ", 1, 0)])
    texts = ["the other one", "there then  on", "café on there", "o t h e r", "thereother then", "日本 the\n", "onetheothere"]
    cases = [dict(text=text, tokens=reference.encode(text).ids) for text in texts]
    (folder / "sentencepiece.json").write_text(json.dumps(cases))


def interleaved(tensor, heads):
    """Rows of heads as llama.cpp wants them: the two of each rotated pair next to each other."""
    return tensor.reshape(heads, 2, -1, *tensor.shape[1:]).transpose(1, 2).reshape(tensor.shape)


def regrouped(tensor, path, config, groups):
    """The value heads of linear attention transposed: in a file, the first of each key head come first."""
    width, keys = config.linear_value_head_dim, 2 * config.linear_num_key_heads * config.linear_key_head_dim
    # The axis, the first index and the width of the heads.
    axis, first, width = dict(
        in_proj_qkv=(0, keys, width), conv1d=(0, keys, width), in_proj_z=(0, 0, width), out_proj=(1, 0, width), norm=(0, width, 1)
    ).get(path.split(".")[-2], (0, 0, 1))
    order = torch.arange(tensor.shape[axis])
    if first < len(order):
        order[first:] = order[first:].reshape(groups, -1, width).transpose(0, 1).flatten()
    return tensor.index_select(axis, order)


def write_model(folder, name, seed):
    """A model as llama.cpp's converter writes it, and the logits of its weights after their rounding."""
    config_class, changes, format_name = ARCHITECTURES[name]
    model = models.build(config_class, changes, seed)
    config, format = model.config, gguf.GGMLQuantizationType[format_name]
    writer = gguf.GGUFWriter(folder / "model.gguf", name)
    writer.add_embedding_length(config.hidden_size)
    writer.add_block_count(config.num_hidden_layers + (name == "qwen35"))
    writer.add_context_length(config.max_position_embeddings)
    writer.add_feed_forward_length(4 * config.hidden_size if name == "gpt2" else config.intermediate_size)
    writer.add_head_count(config.num_attention_heads)
    if name == "gpt2":
        writer.add_layer_norm_eps(config.layer_norm_epsilon)
    else:
        writer.add_head_count_kv(config.num_key_value_heads)
        writer.add_layer_norm_rms_eps(config.rms_norm_eps)
        rope = config.rope_parameters
        writer.add_rope_freq_base(rope.get("full_attention", rope)["rope_theta"])
    if name in ("qwen3", "gemma3", "qwen35"):
        writer.add_key_length(config.head_dim)
        writer.add_value_length(config.head_dim)
    if name == "granite":
        writer.add_embedding_scale(config.embedding_multiplier)
        writer.add_attention_scale(config.attention_multiplier)
        writer.add_residual_scale(config.residual_multiplier)
        writer.add_logit_scale(config.logits_scaling)
    if name == "gemma3":
        writer.add_sliding_window(config.sliding_window)
    if name == "qwen35":
        writer.add_rope_dimension_count(config.head_dim // 4)
        writer.add_ssm_conv_kernel(config.linear_conv_kernel_dim)
        writer.add_ssm_state_size(config.linear_key_head_dim)
        writer.add_ssm_group_count(config.linear_num_key_heads)
        writer.add_ssm_time_step_rank(config.linear_num_value_heads)
        writer.add_ssm_inner_size(config.linear_num_value_heads * config.linear_value_head_dim)
        # A last block for multi-token prediction, which is not read.
        writer.add_nextn_predict_layers(1)
        writer.add_array("qwen35.attention.recurrent_layers", [kind == "linear_attention" for kind in config.layer_types] + [False])
        writer.add_tensor(f"blk.{config.num_hidden_layers}.nextn.enorm.weight", numpy.ones(config.hidden_size, numpy.float32))
    bytewise = models.tokenizer()
    tokens = [bytewise.id_to_token(i) or f"<unused{i}>" for i in range(config.vocab_size)]
    tokens[257] = "ab"
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("gpt-2")
    writer.add_token_list(tokens)
    writer.add_token_types([gguf.TokenType.CONTROL] + [gguf.TokenType.NORMAL] * (len(tokens) - 1))
    writer.add_token_merges(["a b"])
    writer.add_eos_token_id(0)
    if name == "llama":
        plain = 1 / rope["rope_theta"] ** (torch.arange(0, 16, 2) / 16)
        factors = (plain / model.model.rotary_emb.inv_freq).float().numpy()
        writer.add_tensor("rope_freqs.weight", factors)
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH[name.upper()], config.num_hidden_layers)
    stacked = {f"{path}.weight" for path, module in model.named_modules() if isinstance(module, models.Conv1D)}
    with torch.no_grad():
        for path, parameter in model.named_parameters():
            value = parameter.t() if path in stacked else parameter.data
            heads = dict(q_proj=config.num_attention_heads, k_proj=getattr(config, "num_key_value_heads", 0)).get(path.split(".")[-2])
            turns = heads and name in ("llama", "smollm3", "granite")
            stored = interleaved(value, heads) if turns else value
            if models.is_gain_minus_one(config, path):
                stored = stored + 1
            if "linear_attn" in path:
                stored = regrouped(-stored.exp() if path.endswith("A_log") else stored.squeeze(), path, config, config.linear_num_key_heads)
            stored = stored.contiguous().numpy()
            own = format if parameter.dim() == 2 else gguf.GGMLQuantizationType.F32
            packed = gguf.quantize(stored, own)
            writer.add_tensor(names.get_name(path.replace("dt_bias", "dt_proj.bias"), try_suffixes=(".weight", ".bias")), packed, raw_dtype=own)
            # The reference computes with what is left of the weights.
            rounded = torch.from_numpy(gguf.dequantize(packed, own).astype(numpy.float32).reshape(stored.shape))
            if "linear_attn" in path:
                if parameter.dim() != 2:
                    continue
                rounded = regrouped(rounded, path, config, config.linear_num_value_heads // config.linear_num_key_heads)
            if models.is_gain_minus_one(config, path):
                rounded = rounded - 1
            if turns:
                rounded = rounded.reshape(heads, -1, 2, *rounded.shape[1:]).transpose(1, 2).reshape(rounded.shape)
            parameter.copy_(rounded.t() if path in stacked else rounded)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()
    sequence = torch.randint(1, 250, (60,), generator=torch.Generator().manual_seed(seed)).tolist()
    save_file(
        {"tokens": torch.tensor(sequence).float(), "logits": models.logits_of(model, sequence)}, folder / "expected.safetensors")


def make(out):
    root = out / "gguf"
    shutil.rmtree(root, ignore_errors=True)
    root.mkdir(parents=True)
    write_formats(root)
    write_sentencepiece(root)
    for seed, name in enumerate(ARCHITECTURES):
        (root / name).mkdir()
        write_model(root / name, name, seed)
    print(f"gguf: wrote {len(FORMATS)} formats and {len(ARCHITECTURES)} models")


def check(out):
    """Nothing is written in this format here."""


if __name__ == "__main__":
    actions = dict(make=make, check=check)
    if len(sys.argv) != 3 or sys.argv[1] not in actions:
        raise SystemExit(f"usage: {sys.argv[0]} make|check OUT")
    torch.set_num_threads(1)
    actions[sys.argv[1]](pathlib.Path(sys.argv[2]))
