"""The peer for written answers: TRL trains a LoRA adapter until the time ends."""
# mypy: disable-error-code="import-not-found"

import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch
from datasets import Dataset
from peft import LoraConfig
from transformers import AutoModelForCausalLM, AutoTokenizer, TrainerCallback
from trl import SFTConfig, SFTTrainer

from .jobs import Candidate, Job, Row

# The rate for a batch of eight that won on validation rows with this model and adapter; see docs/background/measuring-improve.md.
RATE = 2e-3
# The tokens of a batch; long rows get smaller batches, and so more steps and less padding.
BATCH_TOKENS = 640


class Deadline(TrainerCallback):  # type: ignore[misc]
    """A linear schedule over seconds in place of steps."""

    def __init__(self, rate: float, seconds: float) -> None:
        self.rate = rate
        self.seconds = seconds
        self.end = time.monotonic() + seconds

    def on_pre_optimizer_step(self, args: Any, state: Any, control: Any, **objects: Any) -> None:
        left = max(0.0, self.end - time.monotonic()) / self.seconds
        for group in objects["optimizer"].param_groups:
            group["lr"] = self.rate * min((state.global_step + 1) / 4, left)

    def on_step_end(self, args: Any, state: Any, control: Any, **objects: Any) -> None:
        control.should_training_stop = time.monotonic() >= self.end


@dataclass(frozen=True)
class FrequencyPenalty:
    """Lowers a token's logit for each time that the response has it, which transformers has no option for."""

    penalty: float
    prompt_tokens: int

    def __call__(self, tokens: Any, logits: Any) -> Any:
        written = tokens[:, self.prompt_tokens :]
        return logits.scatter_add(1, written, torch.full_like(written, -self.penalty, dtype=logits.dtype))


class Writer:
    def __init__(self, job: Job, tasks: Path, precision: str) -> None:
        self.job = job
        self.is_half = precision == "bf16"
        self.tokenizer = AutoTokenizer.from_pretrained(job.model)
        self.rows = job.learnable(tasks)
        answers = sorted(len(self.tokenizer.encode(row[job.answer])) for row in self.rows)
        prompts = sum(len(self.tokenizer.encode(row[job.inputs[0]])) for row in self.rows)
        self.most_tokens = answers[len(answers) * 99 // 100] * 5 // 4 + 8
        self.batch = max(2, min(8, BATCH_TOKENS * len(answers) // (prompts + sum(answers))))

    def prompt(self, row: Row) -> list[Row]:
        # Without a system message the chat template adds a long one, which every row would pay for.
        return [{"role": "system", "content": "Answer."}, {"role": "user", "content": row[self.job.inputs[0]]}]

    def dataset(self, rows: list[Row]) -> Any:
        examples = [{"prompt": self.prompt(row), "completion": [{"role": "assistant", "content": row[self.job.answer]}]} for row in rows]
        return Dataset.from_list(examples)

    def trainer(self, rows: list[Row], folder: str) -> Any:
        settings = SFTConfig(
            output_dir=folder,
            use_cpu=True,
            bf16=self.is_half,
            per_device_train_batch_size=self.batch,
            max_steps=1_000_000,
            gradient_checkpointing=False,
            save_strategy="no",
            logging_strategy="no",
            report_to="none",
            disable_tqdm=True,
        )
        return SFTTrainer(
            AutoModelForCausalLM.from_pretrained(self.job.model, dtype=torch.bfloat16 if self.is_half else torch.float32),
            args=settings,
            train_dataset=self.dataset(rows),
            processing_class=self.tokenizer,
            peft_config=LoraConfig(task_type="CAUSAL_LM", r=16, lora_alpha=32, target_modules="all-linear"),
        )

    def trained(self, seconds: float) -> Candidate:
        rate = round(RATE * (self.batch / 8) ** 0.5, 4)
        with tempfile.TemporaryDirectory() as folder:
            trainer = self.trainer(self.rows, folder)
            trainer.add_callback(Deadline(rate, seconds))
            trainer.train()
        model = trainer.model.merge_and_unload().eval()
        return Candidate(f"TRL (rate {rate:g}, {trainer.state.global_step} steps of {self.batch})", lambda rows: self.answer(model, rows))

    def answer(self, model: Any, rows: list[Row]) -> list[str]:
        prompts = [self.tokenizer.apply_chat_template(self.prompt(row), add_generation_prompt=True, tokenize=False) for row in rows]
        ordered = sorted(dict.fromkeys(prompts), key=len)
        responses: dict[str, str] = {}
        for start in range(0, len(ordered), 4 * self.batch):
            part = ordered[start : start + 4 * self.batch]
            tokens = self.tokenizer(part, padding=True, padding_side="left", add_special_tokens=False, return_tensors="pt")
            penalty = FrequencyPenalty(self.job.penalty, tokens["input_ids"].shape[1])
            written = model.generate(**tokens, logits_processor=[penalty], max_new_tokens=self.most_tokens, do_sample=False, use_cache=True)
            texts = self.tokenizer.batch_decode(written[:, penalty.prompt_tokens :], skip_special_tokens=True)
            responses.update(zip(part, texts, strict=True))
        return [responses[prompt] for prompt in prompts]
