"""The Markdown table of a comparison: one line for each kind of work and model.

usage: table.py RESULTS.jsonl

Each line of the input: {"round": …, "model": …, "side": "ours" or a peer's name, "values": {name/batch: value}}, and for a peer
"settings": {name/batch: text}. Of several lines of a side in one round, the best value counts.
"""
import json
import statistics
import sys

WORK = [
    ("adapter_grpo_step_s/64", "GRPO step of an adapter, 64 completions of 64 tokens", "TRL", "s"),
    ("rows_per_s/8", "real rows learned, batches of 8", "TRL", "rows/s"),
    ("adapter_train_tokens_per_s/8", "training an adapter, 8 × 256 tokens", "PEFT", "tokens/s"),
    ("grpo_step_s/256", "GRPO step, 256 completions of 48 tokens", "TRL", "s"),
    ("train_tokens_per_s/64", "training, 64 × 64 tokens", "PyTorch", "tokens/s"),
    ("sample_tokens_per_s/64", "sampling, batch 64", "transformers", "tokens/s"),
    ("sample_tokens_per_s/512", "sampling, batch 512", "transformers", "tokens/s"),
    ("sample_tokens_per_s/256", "sampling, batch 256", "transformers", "tokens/s"),
    ("sample_tokens_per_s/32", "sampling, batch 32", "transformers", "tokens/s"),
    ("sample_tokens_per_s/1", "sampling, batch 1", "transformers", "tokens/s"),
    ("sample_tokens_per_s/1", "sampling, batch 1", "llama.cpp", "tokens/s"),
    ("sample_tokens_per_s/32", "sampling, batch 32", "llama.cpp", "tokens/s"),
    ("sample_tokens_per_s/128", "sampling, batch 128", "llama.cpp", "tokens/s"),
    *((f"sample_tokens_per_s/{batch}", f"sampling, batch {batch}", "llama.cpp at its best", "tokens/s") for batch in (1, 32, 128)),
    ("peak_rss_mb/64", "peak memory of training, 64 × 64 tokens", "PyTorch", "MB"),
    ("peak_rss_mb/8", "peak memory of training an adapter, 8 × 256 tokens", "PEFT", "MB"),
    ("peak_rss_mb/64", "peak memory of GRPO with an adapter, 64 completions", "TRL", "MB"),
    ("peak_rss_mb/256", "peak memory of GRPO, 256 completions", "TRL", "MB"),
]
# The figures of `bench --shortcuts` have the work's name and the shortcut's, and meet the peer's figure for that work.
PEER_KEYS = {}
for work, batch, title, peer in (
    ("adapter_train", 8, "training an adapter, 8 × 256 tokens", "PEFT"),
    ("sample", 32, "sampling 32 tokens, batch 32", "transformers"),
    ("long_sample", 32, "sampling 240 tokens, batch 32", "transformers"),
):
    for shortcut in ("plain", "tolerance", "screen", "cache", "8bit", "both"):
        WORK.append((f"{work}_{shortcut}/{batch}", f"{title}: {shortcut}", peer, "tokens/s"))
        PEER_KEYS[f"{work}_{shortcut}/{batch}"] = f"{work}_tokens_per_s/{batch}"


def text(value, unit):
    if unit == "s":
        return f"{value:.2f}"
    return f"{value:.3g}" if value < 99.5 else f"{float(f'{value:.3g}'):,.0f}"


def best_of_rounds(model, side, key, unit):
    """For each round, the best value and its settings."""
    found = {}
    for run in runs:
        if run["model"] == model and run["side"] == side and key in run["values"]:
            found.setdefault(run["round"], []).append((run["values"][key], run.get("settings", {}).get(key)))
    return {number: (min if unit in ("s", "MB") else max)(pairs, key=lambda pair: pair[0]) for number, pairs in found.items()}


runs = [json.loads(line) for line in open(sys.argv[1])]
models = list(dict.fromkeys(run["model"] for run in runs))
# Our 8 bits also meet the faster of llama.cpp's 8 and 16 bits, in the rounds that have both.
llama = {(run["model"], run["round"]): run for run in runs if run["side"] == "llama.cpp"}
for (model, number), run in llama.items():
    if quantized := llama.get((f"{model} in 8 bits", number)):
        runs += [each | {"model": quantized["model"], "side": "llama.cpp at its best"} for each in (run, quantized)]
print("| work | model | Autodidact | peer | | ratio | n |")
print("|---|---|---|---|---|---|---|")
for key, name, peer, unit in WORK:
    for model in models:
        our_rounds, their_rounds = best_of_rounds(model, "ours", key, unit), best_of_rounds(model, peer, PEER_KEYS.get(key, key), unit)
        rounds = [number for number in our_rounds if number in their_rounds]
        if not rounds:
            continue
        ours, theirs = [our_rounds[number][0] for number in rounds], [their_rounds[number][0] for number in rounds]
        settings = " or ".join(dict.fromkeys(their_rounds[number][1] for number in rounds))
        # Less is better for seconds and memory; rounds are paired, so the spread of ratios says how far to trust them.
        pairs = [b / a if unit in ("s", "MB") else a / b for a, b in zip(ours, theirs)]
        spread = f" ({min(pairs):.2f} to {max(pairs):.2f})" if len(pairs) > 1 else ""
        print(
            f"| {name} | {model} | {text(statistics.median(ours), unit)} {unit} | {text(statistics.median(theirs), unit)} {unit} "
            f"| {peer} ({settings}) | {statistics.median(pairs):.2f} ×{spread} | {len(pairs)} |"
        )
lengths = {run["side"]: run["values"]["tokens_per_row"] for run in runs if "tokens_per_row" in run["values"]}
if len(lengths) == 2:
    print(f"\nA real row has {lengths['ours']:.1f} tokens for Autodidact and {lengths['TRL']:.1f} for TRL.")
