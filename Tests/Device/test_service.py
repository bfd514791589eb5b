"""The worker's arithmetic, without a process of its own."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import peft
import pytest
import torch
import transformers
from autodidact_ml.worker._server import RefusalError
from autodidact_ml.worker._service import Service
from safetensors import safe_open
from safetensors.torch import load_file

NAMES = ["seedling", "gpt_neox", "qwen3_moe", "mamba"]
ADAM = {"learning_rate": 0.01, "beta1": 0.9, "beta2": 0.95, "eps": 1e-4, "weight_decay": 0.1, "grad_clip_norm": 1.0}
TEXTS = [[5, 9, 33, 71, 12, 40, 41], [17, 18, 19], [100, 7, 200, 7, 300]]


def datum(tokens, **fields):
    inputs = {"target_tokens": tokens[1:], "weights": [1.0] * (len(tokens) - 1)} | fields
    return {"model_input": {"chunks": [{"tokens": tokens[:-1]}]}, "loss_fn_inputs": {name: {"data": row} for name, row in inputs.items()}}


class Client:
    """One adapter at a service."""

    def __init__(self, plan, name, rank=8):
        self.notes = []
        self.service = Service(plan, self.notes.append)
        self.model = self.service.perform("create_model", [{"base_model": name, "lora_config": {"rank": rank, "seed": 1}}])[0]["model_id"]

    def ask(self, route, **fields):
        return self.service.perform(route, [{"model_id": self.model} | fields])[0]

    def logprobs(self, texts=TEXTS):
        outputs = self.ask("forward", forward_input={"data": [datum(text) for text in texts]})["loss_fn_outputs"]
        return [value for output in outputs for value in output["logprobs"]["data"]]

    def step(self, data=None, loss="cross_entropy"):
        self.ask("forward_backward", forward_backward_input={"data": data or [datum(text) for text in TEXTS], "loss_fn": loss})
        return self.ask("optim_step", adam_params=ADAM)["metrics"]

    def samples(self, prompts, count=2, **changes):
        path = self.ask("save_weights_for_sampler", path="p")["path"]
        rule = {"max_tokens": 6, "seed": 3, "stop": [0], "temperature": 1, "top_k": -1, "top_p": 1} | changes
        shared = {"model_path": path, "num_samples": count, "sampling_params": rule, "prompt_logprobs": False}
        results = self.service.perform("asample", [shared | {"prompt": {"chunks": [{"tokens": prompt}]}} for prompt in prompts])
        return [result["sequences"] for result in results]

    def export(self, folder, merged=False):
        self.ask("export_weights", folder=str(folder), merged=merged, base_model="base")


def own_logprobs(model):
    def logprobs(text):
        return model(input_ids=torch.tensor([text[:-1]])).logits[0].log_softmax(-1)[range(len(text) - 1), text[1:]]

    return torch.cat([logprobs(text) for text in TEXTS])


@pytest.mark.parametrize("name", NAMES)
def test_steps_equal_those_of_peft_and_adamw(plan, models, name, tmp_path):
    client = Client(plan, name)
    client.export(tmp_path / "first")
    base = transformers.AutoModelForCausalLM.from_pretrained(models[name], dtype=torch.float32)
    model = peft.PeftModel.from_pretrained(base, tmp_path / "first", is_trainable=True).eval()
    learning = [value for value in model.parameters() if value.requires_grad]
    optimizer = torch.optim.AdamW(learning, lr=0.01, betas=(0.9, 0.95), eps=1e-4, weight_decay=0.1)
    before = client.logprobs()
    for _ in range(2):
        optimizer.zero_grad()
        (-own_logprobs(model).sum()).backward()
        norm = torch.nn.utils.clip_grad_norm_(learning, 1.0)
        optimizer.step()
        assert client.step()["grad_norm"] == pytest.approx(float(norm), rel=1e-3)
    assert client.logprobs() == pytest.approx(own_logprobs(model).tolist(), abs=2e-3)
    assert sum(client.logprobs()) > sum(before) + 1


@pytest.mark.parametrize("name", NAMES)
def test_samples_have_the_trainers_logprobs_whatever_their_batch(plan, name):
    client = Client(plan, name)
    client.step()
    together = client.samples(TEXTS, temperature=2)
    for prompt, sequences in zip(TEXTS, together, strict=True):
        for sequence in sequences:
            scored = client.logprobs([prompt + sequence["tokens"]])[len(prompt) - 1 :]
            assert sequence["logprobs"] == pytest.approx(scored, abs=1e-3)
    assert client.samples([TEXTS[1]], count=1, temperature=2, seed=4)[0][0]["tokens"] == together[1][1]["tokens"]


@pytest.mark.parametrize("name", NAMES)
def test_a_merged_export_computes_as_the_adapter_did(plan, name, tmp_path):
    client = Client(plan, name)
    client.step()
    trained = client.logprobs()
    client.export(tmp_path / "merged", merged=True)
    merged = transformers.AutoModelForCausalLM.from_pretrained(tmp_path / "merged")
    assert own_logprobs(merged).tolist() == pytest.approx(trained, abs=1e-3)


@pytest.mark.parametrize("name", NAMES)
def test_an_exported_adapter_loads_with_pefts_configuration(plan, name):
    first, folder = Client(plan, name), Path(plan["folder"], "peft", "weights", "one")
    first.step()
    first.export(folder)
    plan["models"][name]["adapter"] = (folder / "adapter_config.json").read_text()
    second = Client(plan, name)
    second.ask("load_weights", path="tinker://peft/weights/one", optimizer=False)
    assert second.logprobs() == first.logprobs()


def test_draws_follow_the_truncated_distribution(plan, models):
    client = Client(plan, "gpt_neox")
    model = transformers.AutoModelForCausalLM.from_pretrained(models["gpt_neox"])
    chances, order = (model(input_ids=torch.tensor([TEXTS[1]])).logits[0, -1].detach() / 0.5).softmax(-1).sort(descending=True)

    def shares(**rule):
        drawn = [sequence["tokens"][0] for sequence in client.samples([TEXTS[1]], count=1000, max_tokens=1, **rule)[0]]
        return [drawn.count(token) / len(drawn) for token in order[:4].tolist()]

    def kept(count):
        return pytest.approx((chances[:count] / chances[:count].sum()).tolist() + [0] * (4 - count), abs=0.05)

    assert shares(temperature=0) == [1, 0, 0, 0]
    assert shares(temperature=0.5) == pytest.approx(chances[:4].tolist(), abs=0.03)
    assert shares(temperature=0.5, top_k=3) == kept(3)
    assert shares(temperature=0.5, top_p=float(chances[0] + chances[1] / 2)) == kept(2)


def test_a_sample_ends_with_its_stop_token(plan):
    client = Client(plan, "gpt_neox")
    free = client.samples([TEXTS[0]], stop=[])[0]
    stopped = client.samples([TEXTS[0]], stop=[free[0]["tokens"][2]])[0]
    assert (stopped[0]["tokens"], stopped[0]["stop_reason"]) == (free[0]["tokens"][:3], "stop")
    assert (stopped[1]["tokens"], stopped[1]["stop_reason"]) == (free[1]["tokens"], "length")


def test_a_model_without_an_adapter_answers_as_a_new_adapter_does(plan):
    adapted = Client(plan, "gpt_neox")
    del plan["models"]["gpt_neox"]["adapter"]
    bare = Client(plan, "gpt_neox", rank=0)
    assert (bare.logprobs(), bare.samples(TEXTS)) == (adapted.logprobs(), adapted.samples(TEXTS))


def test_another_worker_continues_from_a_checkpoint(plan):
    first, second = Client(plan, "gpt_neox"), Client(plan, "gpt_neox")
    first.step()
    second.ask("load_weights", path=first.ask("save_weights", path="one")["path"], optimizer=True)
    assert (first.step(), first.logprobs()) == (second.step(), second.logprobs())


def test_a_snapshot_of_an_earlier_release_continues_with_its_optimizer(plan):
    stored = Path(__file__).parents[1] / "ImprovementTests/Fixtures/format-8/store/artifacts"
    folder = Path(plan["folder"], "stored", "weights", "one")
    folder.mkdir(parents=True)
    shutil.copy(next(stored.glob("8f/*")), folder / "adapter_model.safetensors")
    shutil.copy(next(stored.glob("03/*")), folder / "optimizer.safetensors")
    with safe_open(folder / "adapter_model.safetensors", "pt") as weights:
        plan["models"]["seedling"]["adapter"] = weights.metadata()["adapter_config.json"]
    continued, afresh = Client(plan, "seedling", rank=1), Client(plan, "seedling", rank=1)
    untrained = afresh.logprobs()
    continued.ask("load_weights", path="tinker://stored/weights/one", optimizer=True)
    afresh.ask("load_weights", path="tinker://stored/weights/one", optimizer=False)
    assert continued.logprobs() == afresh.logprobs() != untrained
    assert continued.step() == afresh.step()
    assert continued.logprobs() != afresh.logprobs()


def test_a_checkpoint_of_another_model_is_refused(plan):
    path = Client(plan, "gpt_neox").ask("save_weights", path="one")["path"]
    with pytest.raises(RefusalError, match="does not fit the model"):
        Client(plan, "mamba").ask("load_weights", path=path, optimizer=True)


def test_a_gradient_that_is_not_finite_changes_nothing(plan):
    client = Client(plan, "gpt_neox")
    before = client.logprobs()
    assert client.step([datum([1, 2], logprobs=[-1000.0], advantages=[1.0])], "importance_sampling") == {}
    assert client.logprobs() == before


def test_sixteen_bits_keep_the_factors_in_fp32(plan, monkeypatch):
    exact = Client(plan, "seedling")
    exact.step()
    monkeypatch.setattr("autodidact_ml.worker._service.opened", lambda _: (torch.device("cpu"), "a stand-in", torch.bfloat16))
    plan["models"]["seedling"]["rounds"] = True
    rounded = Client(plan, "seedling")
    rounded.step()
    assert 0 < sum(abs(a - b) for a, b in zip(rounded.logprobs(), exact.logprobs(), strict=True)) / len(exact.logprobs()) < 0.5
    assert rounded.samples([TEXTS[1]])[0][0]["tokens"]
    rounded.ask("save_weights", path="one")
    factors = load_file(f"{plan['folder']}/{rounded.model}/weights/one/adapter_model.safetensors")
    assert {factor.dtype for factor in factors.values()} == {torch.float32}


def limit_memory(client, rows):
    """Lets the backward pass of a larger batch fail midway, as well as such a batch without gradients."""

    def fail(*_):
        raise torch.OutOfMemoryError("CUDA out of memory. Tried to allocate 2.00 GiB")

    def check(module, arguments, output):
        if len(output) > rows:
            output.register_hook(fail) if output.requires_grad else fail()

    client.service._bases["gpt_neox"].model.base_model.model.gpt_neox.layers[0].mlp.register_forward_hook(check)


def test_a_lack_of_memory_halves_the_batch_and_keeps_the_result(plan):
    roomy, tight = Client(plan, "gpt_neox"), Client(plan, "gpt_neox")
    limit_memory(tight, 2)
    data = [datum(text) for text in TEXTS * 2]
    assert tight.step(data) == pytest.approx(roomy.step(data), rel=1e-4)
    assert [note.split("at most ")[1] for note in tight.notes] == ["18 tokens", "6 tokens"]
    assert [[one["tokens"] for one in group] for group in tight.samples(TEXTS)] == [
        [one["tokens"] for one in group] for group in roomy.samples(TEXTS)
    ]


def test_a_sequence_that_does_not_fit_alone_is_refused(plan):
    client = Client(plan, "gpt_neox")
    limit_memory(client, 0)
    with pytest.raises(RefusalError, match="one sequence of 6 tokens"):
        client.step()


def test_a_model_with_missing_weights_is_refused(plan, models, tmp_path):
    (tmp_path / "model.safetensors").symlink_to(models["gpt_neox"] / "model.safetensors")
    configuration = json.loads((models["gpt_neox"] / "config.json").read_text())
    (tmp_path / "config.json").write_text(json.dumps(configuration | {"num_hidden_layers": 3}))
    plan["models"]["gpt_neox"]["folder"] = str(tmp_path)
    with pytest.raises(RefusalError, match="lacks the weights"):
        Client(plan, "gpt_neox")


@pytest.mark.parametrize("name", ["seedling", "granitemoehybrid"])
def test_an_adapter_of_the_engine_loads_with_the_engines_configuration(plan, models, name, tmp_path):
    settings = ["adapter.rank=8", "generations=1", "recipe.steps=2", "gate.enabled=false", "retention.tasks="]
    settings += ["evaluation.problems=4", "evaluation.sealedProblems=4", "evaluation.samplesPerProblem=1"]
    program = os.environ["AUTODIDACT_PROGRAM"]
    subprocess.run([program, "run", "sft", "--task", "arithmetic", "--model", models[name], "--cores", "1", "--set", *settings], check=True)
    folder = Path(plan["folder"], "engine", "weights", "one")
    folder.parent.mkdir(parents=True)
    subprocess.run([program, "export", "last", "--adapter", folder, "--cores", "1"], check=True)
    plan["models"][name]["adapter"] = (folder / "adapter_config.json").read_text()
    client = Client(plan, name)
    before = client.logprobs()
    client.ask("load_weights", path="tinker://engine/weights/one", optimizer=False)
    assert client.logprobs() != before
