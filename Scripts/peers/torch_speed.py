"""Speed of PyTorch and transformers on a model directory, as one JSON object of values and of the settings that gave them.

usage: torch_speed.py train|sample FOLDER THREADS fp32|bf16
       torch_speed.py sample-large|sample-long FOLDER THREADS BATCH…
       torch_speed.py adapter FOLDER THREADS

train: forward, backward and AdamW on 64 sequences of 64 tokens, the median of 7 steps after 3, and the peak of resident memory.
sample: generate() of 64 new tokens after 16, for batches of 64 and 512, the best of 3.
sample-large: the same of 32 new tokens, in the faster precision for each batch; the best of 3, or of fewer once 5 seconds have passed.
sample-long: as sample-large, but of 240 new tokens.
adapter: forward, backward and AdamW of an adapter of PEFT on 8 sequences of 256 tokens, in the faster precision, and the peak of memory.
The gradient is accumulated over micro-batches. The fastest of them stands for all, and none begins once 10 seconds have passed.
These last three are timed with an allocator that keeps freed memory; the peak is that of a micro-batch before.
"""
import json
import resource
import sys
import time

import torch
from allocator import keep_freed_memory
from precision import TYPES, fastest
from transformers import AutoModelForCausalLM

work, folder, threads = sys.argv[1], sys.argv[2], int(sys.argv[3])
torch.set_num_threads(threads)
torch.manual_seed(0)
values, settings = {}, {}


def load(precision):
    return AutoModelForCausalLM.from_pretrained(folder, dtype=TYPES[precision])


def seconds(body):
    start = time.perf_counter()
    body()
    return time.perf_counter() - start


def best_seconds(body, most, limit):
    times = []
    while len(times) < most and sum(times) < limit:
        times.append(seconds(body))
    return min(times)


def backward(model, tokens, precision):
    with torch.autocast("cpu", dtype=torch.bfloat16, enabled=precision == "bf16"):
        loss = model(input_ids=tokens, labels=tokens, use_cache=False).loss
    loss.backward()


def report(key, value, setting):
    values[key], settings[key] = value, setting


def peak_megabytes():
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6


if work == "train":
    # Weights that are trained stay in fp32: bf16 means mixed precision.
    model, precision = load("fp32"), sys.argv[4]
    optimizer = torch.optim.AdamW(model.parameters(), 1e-4)
    tokens = torch.randint(1, model.config.vocab_size, (64, 64))

    def step():
        backward(model, tokens, precision)
        optimizer.step()
        optimizer.zero_grad()

    times = [seconds(step) for _ in range(10)][3:]
    report("train_tokens_per_s/64", tokens.numel() / sorted(times)[3], precision)
    report("peak_rss_mb/64", peak_megabytes(), precision)
elif work == "adapter":
    from peft import LoraConfig, get_peft_model
    from peft.helpers import disable_input_dtype_casting

    precision = fastest(folder, 256, trains=True)
    model = get_peft_model(load(precision).train(), LoraConfig(r=8, lora_alpha=16, target_modules="all-linear"))
    optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], 1e-4)
    micro = 2 if model.num_parameters() < 1e9 else 1
    tokens = torch.randint(1, model.config.vocab_size, (micro, 256))
    setting = f"{precision}, micro-batches of {micro}"
    # Otherwise each adapter converts its input to fp32, and autocast converts it back.
    with disable_input_dtype_casting(model):
        backward(model, tokens, precision)
        optimizer.step()
        report("peak_rss_mb/8", peak_megabytes(), setting)
        keep_freed_memory()
        total = 8 // micro * best_seconds(lambda: backward(model, tokens, precision), 8 // micro, 10) + seconds(optimizer.step)
    report("adapter_train_tokens_per_s/8", 8 * 256 / total, setting)
else:
    is_large = work != "sample"
    if is_large:
        keep_freed_memory()
    new, model = {"sample": 64, "sample-large": 32, "sample-long": 240}[work], None
    for batch in map(int, sys.argv[4:]) if is_large else (64, 512):
        precision = fastest(folder, batch, trains=False) if is_large else sys.argv[4]
        if model is None or model.dtype != TYPES[precision]:
            model = None  # Frees the weights before the next are loaded.
            model = load(precision).eval()
        prompt = torch.randint(1, model.config.vocab_size, (batch, 16))

        def generate(prompt=prompt, new=new):
            with torch.no_grad():
                model.generate(
                    prompt, attention_mask=torch.ones_like(prompt), max_new_tokens=new, min_new_tokens=new, do_sample=True, top_k=0
                )

        generate(prompt[:1, :2], 2)
        name = "long_sample_tokens_per_s" if work == "sample-long" else "sample_tokens_per_s"
        report(f"{name}/{batch}", batch * new / best_seconds(generate, 3, 5 if is_large else float("inf")), precision)
print(json.dumps({"values": values, "settings": settings}))
