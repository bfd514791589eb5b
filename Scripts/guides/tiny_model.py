"""A chat model of one small block with random weights, which stands in for the models that the manual downloads."""

import json
import math
import random
import shutil
import struct
from pathlib import Path

WIDTH = 32
TEMPLATE = (
    "{% for message in messages %}{{ message.role + ':\\n' + message.content + eos_token }}{% endfor %}"
    "{% if add_generation_prompt %}{{ 'assistant:\\n' }}{% endif %}"
)


def write_tiny_model(folder: Path, like: Path) -> None:
    """Writes it with the tokenizer and the configuration of a Qwen 3 model."""
    shutil.copytree(like, folder, ignore=shutil.ignore_patterns("README.md", "*.safetensors"))
    config = json.loads((like / "config.json").read_text(encoding="utf-8"))
    config |= dict.fromkeys(["hidden_size", "intermediate_size", "head_dim"], WIDTH)
    config |= dict.fromkeys(["num_hidden_layers", "num_attention_heads", "num_key_value_heads"], 1)
    config |= {"max_position_embeddings": 8192, "dtype": "float32", "torch_dtype": "float32"}
    (folder / "config.json").write_text(json.dumps(config), encoding="utf-8")
    (folder / "chat_template.jinja").write_text(TEMPLATE, encoding="utf-8")

    shapes = {"embed_tokens": [config["vocab_size"], WIDTH], "norm": [WIDTH]}
    for norm in ("input_layernorm", "post_attention_layernorm", "self_attn.q_norm", "self_attn.k_norm"):
        shapes[f"layers.0.{norm}"] = [WIDTH]
    for matrix in ("self_attn.q", "self_attn.k", "self_attn.v", "self_attn.o", "mlp.gate", "mlp.up", "mlp.down"):
        shapes[f"layers.0.{matrix}_proj"] = [WIDTH, WIDTH]
    generator = random.Random(1)
    header = {}
    data = bytearray()
    for name, shape in shapes.items():
        start = len(data)
        values = [generator.gauss(0, 0.05) if len(shape) == 2 else 1.0 for _ in range(math.prod(shape))]
        data += struct.pack(f"<{len(values)}f", *values)
        header[f"model.{name}.weight"] = {"dtype": "F32", "shape": shape, "data_offsets": [start, len(data)]}
    encoded = json.dumps(header).encode()
    encoded += b" " * (-len(encoded) % 8)
    (folder / "model.safetensors").write_bytes(struct.pack("<Q", len(encoded)) + encoded + data)
