"""Tokens a second that llama.cpp samples from the same weights, as one JSON object of values and of the settings that gave them.

usage: llama_speed.py SAMPLER SCRATCH FOLDER THREADS 16bit|8bit NEW BATCH…

NEW tokens after 16 for each batch, by SAMPLER, the program of llama_sample.c. Short runs of a part of the model choose the fastest type of
the weights (F32, F16 or BF16; for 8bit Q8_0), then the KV cache's type and flash attention. SCRATCH keeps these choices
and the GGUF files for later rounds. The values include drawing the tokens, except those named `undrawn`.
"""
import json
import os
import subprocess
import sys

import gguf
import torch
from safetensors.torch import load_file

sampler, scratch, folder, threads, form, new = sys.argv[1:7]
NAMES = {
    "input_layernorm": "attn_norm", "self_attn.q_proj": "attn_q", "self_attn.k_proj": "attn_k", "self_attn.v_proj": "attn_v",
    "self_attn.o_proj": "attn_output", "self_attn.q_norm": "attn_q_norm", "self_attn.k_norm": "attn_k_norm",
    "post_attention_layernorm": "ffn_norm", "mlp.gate_proj": "ffn_gate", "mlp.up_proj": "ffn_up", "mlp.down_proj": "ffn_down",
    "shared_mlp.output_linear": "ffn_down",
}
# The architecture in llama.cpp of each model_type. Of Granite 4.0, only the dense models convert.
FAMILIES = {"llama": "llama", "qwen3": "qwen3", "granite": "granite", "granitemoehybrid": "granite"}


with open(os.path.join(folder, "config.json")) as file:
    config = json.load(file)


def tensors(family, head_width, blocks, size):
    """The names and values of the weights in llama.cpp."""
    for name, values in load_file(os.path.join(folder, "model.safetensors")).items():
        name = name.removeprefix("model.").removesuffix(".weight")
        if not name.startswith("layers."):
            name = {"embed_tokens": "token_embd", "norm": "output_norm", "lm_head": "output"}[name]
            yield name, values[:size] if values.ndim == 2 else values
            continue
        _, block, part = name.split(".", 2)
        if int(block) >= blocks:
            continue
        if part == "shared_mlp.input_linear":
            yield from zip((f"blk.{block}.ffn_gate", f"blk.{block}.ffn_up"), values.chunk(2))
            continue
        if part not in NAMES:
            sys.exit(f"error: {folder}/model.safetensors has {name}; llama.cpp is measured with dense models without biases")
        if family != "qwen3" and part in ("self_attn.q_proj", "self_attn.k_proj"):
            # There the pairs that are rotated together are neighbours.
            values = values.reshape(-1, 2, head_width // 2, values.shape[1]).swapaxes(1, 2).reshape(values.shape)
        yield f"blk.{block}.{NAMES[part]}", values


def convert(target, kind, blocks, size):
    """The first blocks of the model and the first `size` tokens of its vocabulary, as a GGUF file with matrices of this kind."""
    with open(os.path.join(folder, "tokenizer.json")) as file:
        vocabulary = json.load(file)["model"]["vocab"]
    family, heads = FAMILIES.get(config["model_type"]), config["num_attention_heads"]
    if not family:
        sys.exit(f"error: {folder}/config.json says model_type {config['model_type']}; llama.cpp is measured with {', '.join(FAMILIES)}")
    head_width = config.get("head_dim") or config["hidden_size"] // heads
    writer = gguf.GGUFWriter(target, family)
    writer.add_block_count(blocks)
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config.get("shared_intermediate_size") or config["intermediate_size"])
    writer.add_head_count(heads)
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_key_length(head_width)
    writer.add_value_length(head_width)
    writer.add_rope_dimension_count(head_width)
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_rope_freq_base(config.get("rope_theta") or config["rope_parameters"]["rope_theta"])
    if family == "granite":
        writer.add_embedding_scale(config["embedding_multiplier"])
        writer.add_attention_scale(config["attention_multiplier"])
        writer.add_residual_scale(config["residual_multiplier"])
        writer.add_logit_scale(config["logits_scaling"])
    writer.add_vocab_size(size)
    tokens = sorted(vocabulary, key=vocabulary.get)[:size]
    tokens += [f"<unused {i}>" for i in range(size - len(tokens))]
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("gpt-2")
    writer.add_token_list(tokens)
    writer.add_token_types([gguf.TokenType.NORMAL] * len(tokens))
    writer.add_token_merges([f"{tokens[1]} {tokens[2]}"])
    for name, values in tensors(family, head_width, blocks, size):
        values = values.to(torch.float32).numpy()
        if values.ndim == 2:
            form = gguf.GGMLQuantizationType[kind]
            writer.add_tensor(f"{name}.weight", gguf.quants.quantize(values, form), raw_dtype=form)
        else:
            writer.add_tensor(f"{name}.weight", values)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def model_file(kind, is_probe):
    blocks, size = config["num_hidden_layers"], config["vocab_size"]
    if is_probe:
        # About 30 million weights: quick, and still more than the caches hold.
        width = config["hidden_size"]
        blocks, size = max(1, min(blocks, 30_000_000 // (3 * width * (width + config["intermediate_size"])))), min(size, 2048)
    path = os.path.join(scratch, f"{kind}-{blocks}-{size}.gguf")
    if not os.path.exists(path):
        convert(path, kind, blocks, size)
    return path


def speed(choice, batch, is_probe):
    """Tokens a second, with and without the time of drawing them."""
    kind, *options = choice
    sizes = (batch, 16, new, 3) if not is_probe else (1, 4, 8, 3) if batch == 1 else (min(batch, 32), 16, new, 2)
    return tuple(map(float, subprocess.check_output([sampler, model_file(kind, is_probe), threads, *map(str, sizes), *options]).split()))


def choose(batch):
    """The type of the weights, and the last two arguments of the sampler."""
    path = os.path.join(scratch, f"{form}-{min(batch, 32)}.json")
    if not os.path.exists(path):
        speeds = {}

        def best(choices):
            speeds.update({choice: speed(choice, batch, True)[0] for choice in choices if choice not in speeds})
            return max(speeds, key=speeds.get)

        kind = best([(kind, "f16", "flash") for kind in (["Q8_0"] if form == "8bit" else ["F32", "F16", "BF16"])])[0]
        choice = best([(kind, cache, attention) for cache in ("f16", "bf16", "f32") for attention in ("flash", "plain")])
        with open(path, "w") as file:
            json.dump(choice, file)
    with open(path) as file:
        return json.load(file)


os.makedirs(scratch, exist_ok=True)
values, settings = {}, {}
for batch in map(int, sys.argv[7:]):
    choice, key = choose(batch), f"sample_tokens_per_s/{batch}"
    values[key], values[f"undrawn_tokens_per_s/{batch}"] = speed(choice, batch, False)
    settings[key] = f"{choice[0]}, KV {choice[1]}" + (", flash attention" if choice[2] == "flash" else "")
print(json.dumps({"values": values, "settings": settings}))
