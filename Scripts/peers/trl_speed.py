"""Speed of TRL on a model directory, as one JSON object of values and of the settings that gave them.

usage: trl_speed.py grpo FOLDER THREADS fp32|bf16
       trl_speed.py adapter FOLDER THREADS
       trl_speed.py rows FOLDER THREADS ROWS.jsonl

grpo: seconds of a GRPO step on 256 completions of at most 48 tokens in groups of 8, the median of 4 steps after 2. The reward counts
digits, so that rewards differ within a group; nothing is learnt.
adapter: one such step of an adapter of PEFT on 64 completions of 64 tokens, with micro-batches of 8, in the faster precision.
rows: rows a second in one epoch of SFT on the training rows that rows.py chose, with the adapter and batch of `autodidact improve`.
"""
import json
import random
import resource
import sys
import tempfile
import time

import torch
from datasets import Dataset
from peft import LoraConfig
from precision import TYPES, fastest
from rows import ALPHA, BATCH, RANK, training_rows
from transformers import AutoModelForCausalLM, AutoTokenizer, TrainerCallback
from trl import GRPOConfig, GRPOTrainer, SFTConfig, SFTTrainer

work, folder, threads = sys.argv[1], sys.argv[2], int(sys.argv[3])
torch.set_num_threads(threads)
random.seed(0)
precision = sys.argv[4] if work == "grpo" else fastest(folder, 256, trains=True)


class Clock(TrainerCallback):
    def __init__(self):
        self.times = []

    def on_step_begin(self, *_, **__):
        self.start = time.perf_counter()

    def on_step_end(self, *_, **__):
        self.times.append(time.perf_counter() - self.start)


def load(precision):
    """The model after one short pass, which brings its weights into memory."""
    model = AutoModelForCausalLM.from_pretrained(folder, dtype=TYPES[precision])
    with torch.no_grad():
        model(input_ids=torch.ones(1, 2, dtype=torch.long))
    return model


def problem():
    a, b, c = (random.randint(1, 20) for _ in range(3))
    return {"prompt": f"numbers {a} {b} {c} target {a + b - c}\n"}


def policy_gradient(common):
    has_adapter = work == "adapter"
    batch, micro, new, steps = (64, 8, 64, 1) if has_adapter else (256, 256, 48, 6)

    def reward(completions, **_):
        return [sum(letter.isdigit() for letter in completion) / new for completion in completions]

    GRPOTrainer(
        # Weights that are trained stay in fp32: for them bf16 means mixed precision.
        model=load(precision if has_adapter else "fp32"),
        args=GRPOConfig(
            per_device_train_batch_size=micro, gradient_accumulation_steps=batch // micro, num_generations=8, max_completion_length=new,
            max_steps=steps, beta=0.0, temperature=1.0, generation_kwargs={"min_new_tokens": new} if has_adapter else None, **common,
        ),
        train_dataset=Dataset.from_list([problem() for _ in range(4000)]),
        reward_funcs=reward,
        callbacks=[clock],
        peft_config=LoraConfig(r=8, lora_alpha=16, target_modules="all-linear") if has_adapter else None,
    ).train()
    peak = {f"peak_rss_mb/{batch}": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e6}
    if has_adapter:
        return {f"adapter_grpo_step_s/{batch}": clock.times[0], **peak}, f"{precision}, micro-batches of {micro}"
    steady = sorted(clock.times[2:])
    return {f"grpo_step_s/{batch}": (steady[1] + steady[2]) / 2, **peak}, precision


def fine_tuning(common):
    tokenizer = AutoTokenizer.from_pretrained(folder)
    if not tokenizer.chat_template:
        sys.exit(f"error: {folder} has no chat template, so the two sides would get different prompts; name a chat model")
    rows = [
        {"prompt": [{"role": "user", "content": row["prompt"]}], "completion": [{"role": "assistant", "content": row["answer"]}]}
        for row in training_rows(sys.argv[4])
    ]
    trainer = SFTTrainer(
        model=load(precision), args=SFTConfig(per_device_train_batch_size=BATCH, num_train_epochs=1, **common),
        train_dataset=Dataset.from_list(rows), processing_class=tokenizer, callbacks=[clock],
        peft_config=LoraConfig(r=RANK, lora_alpha=ALPHA, target_modules="all-linear"),
    )
    trainer.train()
    tokens = sum(map(len, trainer.train_dataset["input_ids"]))
    return {f"rows_per_s/{BATCH}": len(rows) / sum(clock.times), "tokens_per_row": tokens / len(rows)}, precision


clock = Clock()
with tempfile.TemporaryDirectory() as output:
    values, setting = (fine_tuning if work == "rows" else policy_gradient)(
        dict(
            output_dir=output, learning_rate=1e-4, report_to=[], use_cpu=True, bf16=precision == "bf16", save_strategy="no",
            gradient_checkpointing=False, disable_tqdm=True, logging_steps=10**6,
        )
    )
print(json.dumps({"values": values, "settings": dict.fromkeys(values, setting)}))
