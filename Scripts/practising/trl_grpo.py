"""Trains an adapter with TRL's GRPO for some time on idle cores; run it in Scripts as `python -m practising.trl_grpo`.

The adapter is saved after the first step that passes each of the given times. The last line of the output describes these checkpoints.
"""
# mypy: disable-error-code="import-not-found"

import argparse
import contextlib
import json
import runpy
import sys
import time
from pathlib import Path
from typing import Any

import torch
from datasets import Dataset
from huggingface_hub import snapshot_download
from improving.jobs import Row, read_rows
from peers.allocator import keep_freed_memory
from peers.precision import TYPES, fastest
from peft import LoraConfig
from transformers import AutoModelForCausalLM, AutoTokenizer, TrainerCallback, set_seed
from trl import GRPOConfig, GRPOTrainer

GROUP = 8
# TRL sorts a step's responses by length, so small micro-batches have little padding.
MICRO_BATCH = 2


class Checkpoints(TrainerCallback):  # type: ignore[misc]
    """Saves the adapter after certain minutes, and ends the training after the last."""

    def __init__(self, minutes: list[float], folder: Path) -> None:
        self.due = sorted(minutes)
        self.folder = folder
        self.saved: list[Row] = []

    def on_train_begin(self, *_: Any, **__: Any) -> None:
        self.began, self.processor_began = time.monotonic(), time.process_time()

    def on_step_end(self, args: Any, state: Any, control: Any, **objects: Any) -> None:
        seconds, processor_seconds = time.monotonic() - self.began, time.process_time() - self.processor_began
        print(f"step {state.global_step}: {seconds:.0f} s, and {processor_seconds:.0f} s of processor time")
        if seconds >= 60 * self.due[0]:
            objects["model"].save_pretrained(self.folder / f"step-{state.global_step}")
            self.saved.append({"steps": state.global_step, "seconds": round(seconds), "processorSeconds": round(processor_seconds)})
            self.due = [minutes for minutes in self.due if 60 * minutes > seconds]
        control.should_training_stop = not self.due


def trainer(options: argparse.Namespace, precision: str) -> Any:
    tokenizer = AutoTokenizer.from_pretrained(options.model)

    def prompt(row: Row) -> Any:
        # With a text in place of messages, the reward function gets texts too.
        return tokenizer.apply_chat_template([{"role": "user", "content": row["prompt"]}], add_generation_prompt=True, tokenize=False)

    settings = GRPOConfig(
        output_dir=str(options.folder),
        use_cpu=True,
        bf16=precision == "bf16",
        beta=0.0,
        gradient_checkpointing=False,
        # The default pads to 128 tokens, for the sake of GPUs.
        pad_to_multiple_of=None,
        # A growing KV cache is no faster, and fragments the heap.
        cache_implementation="static",
        use_transformers_continuous_batching=options.continuous,
        # The defaults would give the KV cache half of the free memory, and look for kernels of GPUs on the hub.
        transformers_continuous_batching_config={"max_memory_percent": 0.1, "auto_switch_to_flash": False},
        num_generations=GROUP,
        per_device_train_batch_size=MICRO_BATCH,
        gradient_accumulation_steps=options.problems * GROUP // MICRO_BATCH,
        max_completion_length=options.maximum_tokens,
        temperature=1.0,
        learning_rate=options.rate,
        lr_scheduler_type="constant",
        max_steps=1_000_000,
        seed=options.seed,
        save_strategy="no",
        logging_steps=1,
        report_to="none",
        disable_tqdm=True,
    )
    return GRPOTrainer(
        AutoModelForCausalLM.from_pretrained(options.model, dtype=TYPES[precision]),
        reward_funcs=runpy.run_path(options.reward)["reward"],
        args=settings,
        train_dataset=Dataset.from_list([row | {"prompt": prompt(row)} for row in read_rows(options.rows)]),
        processing_class=tokenizer,
        peft_config=LoraConfig(task_type="CAUSAL_LM", r=16, lora_alpha=32, target_modules="all-linear"),
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", type=Path, help="JSON lines with a prompt, and the columns that the reward function reads")
    parser.add_argument("folder", type=Path, help="the folder for the adapters")
    parser.add_argument("--model", required=True)
    parser.add_argument("--reward", required=True, help="a Python file with a function 'reward'")
    parser.add_argument("--maximum-tokens", type=int, required=True)
    parser.add_argument("--rate", type=float, required=True)
    parser.add_argument("--minutes", type=float, nargs="+", required=True, help="the times of the checkpoints")
    parser.add_argument("--problems", type=int, default=4, help=f"the problems of a step, each with {GROUP} responses")
    parser.add_argument("--continuous", action="store_true", help="sample with continuous batching in place of padded batches")
    parser.add_argument("--cores", type=int, default=1)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    torch.set_num_threads(options.cores)
    keep_freed_memory()
    precision = fastest(snapshot_download(options.model), rows=options.problems * GROUP, trains=True)
    set_seed(options.seed)
    checkpoints = Checkpoints(options.minutes, options.folder)
    with contextlib.redirect_stdout(sys.stderr):
        grpo = trainer(options, precision)
        grpo.add_callback(checkpoints)
        grpo.train()
    print(json.dumps({"precision": precision, "checkpoints": checkpoints.saved}))


if __name__ == "__main__":
    main()
