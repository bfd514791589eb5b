"""Compares Autodidact with transformers on the published files of checkpoints, with small random weights in place of theirs.

Configuration, tokenizer and chat template come from the hub or from a folder. Only the sizes in config.json are changed.
With --own-weights nothing is changed, and answers are longer.
"""

import argparse
import datetime
import importlib
import json
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Any
from unittest import mock

import programs
from compare import agrees
from programs import Answer, Conversation

CHECKPOINTS = """HuggingFaceTB/SmolLM2-135M-Instruct HuggingFaceTB/SmolLM3-3B Qwen/Qwen2.5-0.5B-Instruct Qwen/Qwen3-0.6B Qwen/Qwen3.5-0.8B
Qwen/Qwen3.5-9B meta-llama/Llama-2-7b-chat-hf meta-llama/Meta-Llama-3-8B-Instruct meta-llama/Llama-3.2-1B-Instruct
TinyLlama/TinyLlama-1.1B-Chat-v1.0 mistralai/Mistral-7B-Instruct-v0.2 mistralai/Mistral-7B-Instruct-v0.3 google/gemma-3-270m-it
google/gemma-3-1b-it allenai/OLMo-2-0425-1B-Instruct ibm-granite/granite-4.0-350m openai-community/gpt2 distilbert/distilgpt2""".split()
FILES = [
    "config.json",
    "generation_config.json",
    "tokenizer.json",
    "tokenizer_config.json",
    "special_tokens_map.json",
    "chat_template.jinja",
]
# Six blocks hold every kind of attention that a family has.
BLOCKS = 6
SIZES = {
    "num_hidden_layers": BLOCKS,
    "hidden_size": 64,
    "intermediate_size": 96,
    "shared_intermediate_size": 96,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "linear_num_key_heads": 2,
    "linear_num_value_heads": 4,
    "initializer_range": 0.1,
    "depth": 1,
    "num_heads": 4,
    "out_hidden_size": 64,
    "n_layer": BLOCKS,
    "n_embd": 64,
    "n_head": 4,
}
TOKENS, TOKENS_OF_OWN_WEIGHTS = 8, 32
QUESTIONS = ["What's 12345 + 678?", "  Grüße aus 東京!\n\nनमस्ते 👋🏽", "def f(x):\n\treturn x**2  # I'VE squared it"]
WEATHER = {
    "name": "weather",
    "description": "The weather now.",
    "parameters": {"type": "object", "properties": {"city": {"type": "string"}}},
}


def tool_conversations() -> list[Conversation]:
    """A question that needs a call, and the same after the call's result."""
    question = {"role": "user", "content": "What is the weather in Lisbon?"}
    call = {"id": "1", "type": "function", "function": {"name": "weather", "arguments": '{"city": "Lisbon"}'}}
    later = [{"role": "assistant", "content": "", "tool_calls": [call]}, {"role": "tool", "tool_call_id": "1", "content": "7 °C, rain"}]
    return [{"messages": messages, "tools": [{"type": "function", "function": WEATHER}]} for messages in ([question], [question, *later])]


def conversations(has_template: bool) -> list[Conversation]:
    """Without a chat template, transformers has no form for roles, so only single questions are compared."""
    turns = [[("user", question)] for question in QUESTIONS]
    if has_template:
        turns.append([("system", "Be brief."), ("user", QUESTIONS[0])])
        turns.append([("user", QUESTIONS[0]), ("assistant", "13023"), ("user", QUESTIONS[1])])
    return [{"messages": [{"role": role, "content": text} for role, text in messages]} for messages in turns]


def shrunk(fields: dict[str, Any]) -> dict[str, Any]:
    """A configuration with small sizes, also in its parts for text and images."""
    small = {name: SIZES.get(name, value) for name, value in fields.items()}
    lists = {name: fields[name][:BLOCKS] for name in ("layer_types", "no_rope_layers") if fields.get(name)}
    parts = {name: shrunk(fields[name]) for name in ("text_config", "vision_config") if name in fields}
    return small | lists | parts


def make(source: Path, folder: Path) -> None:
    """Copies a checkpoint's small files, and writes weights as the class that it names saves them."""
    library = importlib.import_module("transformers")
    torch = importlib.import_module("torch")
    for name in FILES:
        if (source / name).exists():
            shutil.copyfile(source / name, folder / name)
    fields = shrunk(json.loads((source / "config.json").read_text(encoding="utf-8")))
    (folder / "config.json").write_text(json.dumps(fields), encoding="utf-8")
    torch.manual_seed(1)
    model = getattr(library, fields["architectures"][0])(library.AutoConfig.from_pretrained(folder))
    with tempfile.TemporaryDirectory() as saved:
        model.to(torch.bfloat16).save_pretrained(saved)
        shutil.move(Path(saved) / "model.safetensors", folder)


@mock.patch("transformers.utils.chat_template_utils.datetime", mock.Mock(now=lambda: datetime.date(2024, 7, 26)))
def encoded(tokenizer: Any, conversation: Conversation) -> Any:
    """The prompt in transformers, with the date and the thinking switch of the format `auto`."""
    messages = conversation["messages"]
    if tokenizer.chat_template is None:
        return tokenizer(messages[0]["content"], return_tensors="pt")
    options: dict[str, Any] = {"add_generation_prompt": True, "tools": conversation.get("tools")}
    if tokenizer.apply_chat_template(messages, tokenize=False, **options).rstrip().endswith("<think>"):
        options["enable_thinking"] = False
    return tokenizer.apply_chat_template(messages, return_tensors="pt", return_dict=True, **options)


def reference(folder: Path, tokenizer: Any, asked: list[Conversation], limit: int) -> list[Answer]:
    """The greedy answers of transformers."""
    model = importlib.import_module("transformers").AutoModelForCausalLM.from_pretrained(folder, dtype="float32")
    answers = []
    for conversation in asked:
        inputs = encoded(tokenizer, conversation)
        prompt = inputs["input_ids"][0].tolist()
        said = model.generate(**inputs, do_sample=False, repetition_penalty=1.0, max_new_tokens=limit)[0].tolist()[len(prompt) :]
        answers.append(Answer(prompt, tokenizer.decode(said, skip_special_tokens=True).strip(), len(said) < limit))
    return answers


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkpoints", nargs="*", default=CHECKPOINTS, help="names at the hub, or folders (default: those of the manual)")
    parser.add_argument("--program", default=str(Path(__file__).resolve().parents[2] / ".build/release/autodidact"))
    parser.add_argument("--own-weights", action="store_true", help="download the checkpoints' weights, and compare tool calls too")
    options = parser.parse_args()
    files = FILES + ["*.safetensors", "*.safetensors.index.json"] if options.own_weights else FILES
    limit = TOKENS_OF_OWN_WEIGHTS if options.own_weights else TOKENS
    hub = importlib.import_module("huggingface_hub")
    library = importlib.import_module("transformers")
    failed = []
    for name in options.checkpoints:
        try:
            source = Path(name if Path(name).is_dir() else hub.snapshot_download(name, allow_patterns=files))
        except OSError as error:
            print(f"SKIPPED {name} ({str(error).splitlines()[0]})")
            continue
        print(name, flush=True)
        with tempfile.TemporaryDirectory() as work:
            folder = source if options.own_weights else Path(work)
            if not options.own_weights:
                make(source, folder)
            # AutoTokenizer replaces the pipeline in Llama 2's tokenizer.json, and then omits the space after special tokens.
            tokenizer = library.PreTrainedTokenizerFast.from_pretrained(folder)
            asked = conversations(has_template=tokenizer.chat_template is not None)
            if options.own_weights and "<tool_call>" in (tokenizer.chat_template or ""):
                asked += tool_conversations()
            ours = programs.ours(options.program, None, str(folder), asked, limit)
            if not agrees("transformers", ours, reference(folder, tokenizer, asked, limit), least=1):
                failed.append(name)
    sys.exit(f"error: transformers disagrees on: {', '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    main()
