"""The queued requests of the Tinker API, performed on one device."""
# mypy: disable-error-code="import-untyped, import-not-found"

import gc
import itertools
import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

import peft
import torch
import transformers

from ._adapter import Adapter
from ._base import Base, tokens_of
from ._batching import Batcher, is_out_of_memory
from ._sampling import Row, Rule, sample
from ._server import Json, RefusalError


class Service:
    """`plan` has the `device`, the CPU's `threads`, the most `tokens` of a training batch, the `models` by name, and the own `folder`."""

    def __init__(self, plan: Json, note: Callable[[str], None]) -> None:
        torch.set_num_threads(plan["threads"])
        transformers.logging.disable_progress_bar()
        self._plan = plan
        self._device, hardware, self._short_type = opened(plan["device"])
        versions = {module.__name__: str(module.__version__) for module in (torch, transformers, peft)}
        self.description = {"hardware": hardware, "shortType": str(self._short_type).removeprefix("torch."), "versions": versions}
        self.capabilities = {"supported_models": [{"model_name": name} for name in plan["models"]]}
        self._passes = Batcher("training", plan["tokens"], self._release, note)
        self._scores = Batcher("scoring", plan["tokens"], self._release, note)
        # A sampled token keeps only its keys and values, and a trained one all its activations.
        self._samples = Batcher("sampling", 8 * plan["tokens"], self._release, note)
        self._numbers = itertools.count()
        self._bases: dict[str, Base] = {}
        self._models: dict[str, tuple[Base, Adapter]] = {}
        # The path and the weights that each model has last saved for the sampler.
        self._served: dict[str, tuple[str, torch.Tensor]] = {}
        self.routes: dict[str, Callable[[Json], Json]] = {
            "create_model": self._create,
            "unload_model": self._unload,
            "forward": self._forward,
            "forward_backward": self._forward_backward,
            "optim_step": lambda request: {"metrics": self._used(request)[1].step(request["adam_params"])},
            "save_weights": self._save,
            "load_weights": self._load,
            "save_weights_for_sampler": self._serve,
            "asample": lambda request: self._sample([request])[0],
            "export_weights": self._export,
        }

    def perform(self, route: str, requests: list[Json]) -> list[Json]:
        try:
            return self._sample(requests) if route == "asample" else [self.routes[route](request) for request in requests]
        except (RuntimeError, MemoryError) as error:
            if not is_out_of_memory(error):
                raise
            remedy = "take a smaller model, a lower adapter.rank or --precision fastest"
            raise RefusalError(f"the model and its adapters do not fit into the memory; {remedy}") from error

    def _create(self, request: Json) -> Json:
        name, lora = request["base_model"], request["lora_config"]
        if name not in self._bases:
            self._bases[name] = Base(self._plan["models"][name], self._device, self._short_type)
        base = self._bases[name]
        if lora["rank"] != base.rank:
            raise RefusalError(f"the adapters of {name} have the rank {base.rank}, not {lora['rank']}")
        model = f"m{next(self._numbers)}"
        self._models[model] = base, base.new_adapter(lora["seed"])
        return {"model_id": model}

    def _unload(self, request: Json) -> Json:
        self._models.pop(request["model_id"], None)
        self._served.pop(request["model_id"], None)
        return {}

    def _used(self, request: Json) -> tuple[Base, Adapter]:
        """The request's model, with whose weights its base now computes."""
        if request["model_id"] not in self._models:
            raise RefusalError(f"Model {request['model_id']} not loaded")
        base, adapter = self._models[request["model_id"]]
        base.use(adapter, adapter.weights)
        return base, adapter

    def _forward(self, request: Json) -> Json:
        return passed(self._scores, self._used(request)[0].score, request["forward_input"]["data"])

    def _forward_backward(self, request: Json) -> Json:
        (base, adapter), given = self._used(request), request["forward_backward_input"]
        return passed(self._passes, partial(base.score, loss=given["loss_fn"], learner=adapter), given["data"])

    def _save(self, request: Json) -> Json:
        path = f"tinker://{request['model_id']}/weights/{request['path']}"
        self._used(request)[1].save(self._checkpoint(path))
        return {"path": path}

    def _load(self, request: Json) -> Json:
        self._used(request)[1].load(self._checkpoint(request["path"]), request["optimizer"])
        return {}

    def _checkpoint(self, path: str) -> Path:
        """The folder of a checkpoint, which the program reads and writes too."""
        if not re.fullmatch(r"tinker://[\w-]+/weights/[\w-]+", path):
            raise RefusalError(f"{path!r} is not the path of a checkpoint")
        return Path(self._plan["folder"], path.removeprefix("tinker://"))

    def _serve(self, request: Json) -> Json:
        path = f"tinker://{request['model_id']}/sampler_weights/{request['path']}"
        self._served[request["model_id"]] = path, self._used(request)[1].weights.clone()
        return {"path": path}

    def _sample(self, requests: list[Json]) -> list[Json]:
        groups: dict[tuple[str, Rule], list[tuple[Json, Row]]] = {}
        results: list[Json] = []
        for request in requests:
            given, prompt = request["sampling_params"], tokens_of(request["prompt"])
            rule = Rule(given["max_tokens"], tuple(given["stop"]), given["temperature"], given["top_k"], given["top_p"])
            results.append({"sequences": []})
            for number in range(request["num_samples"]):
                row = Row(prompt, given["seed"] + number if "seed" in given else None)
                groups.setdefault((request["model_path"], rule), []).append((results[-1], row))
            if request["prompt_logprobs"]:
                datum = {"model_input": {"chunks": [{"tokens": prompt[:-1]}]}, "loss_fn_inputs": {"target_tokens": {"data": prompt[1:]}}}
                results[-1]["prompt_logprobs"] = self._sampler(request["model_path"]).score([datum])[0]
        for (path, rule), members in groups.items():
            rows = [row for _, row in members]
            lengths = [len(row.prompt) + rule.max_tokens for row in rows]
            sequences = self._samples.map(partial(sample, self._sampler(path), rule=rule), rows, lengths)
            for (result, _), sequence in zip(members, sequences, strict=True):
                result["sequences"].append(sequence)
        return results

    def _sampler(self, path: str) -> Base:
        for model, (served, weights) in self._served.items():
            if served == path:
                base, adapter = self._models[model]
                base.use(adapter, weights)
                return base
        raise RefusalError(f"the sampler does not have the weights {path}")

    def _export(self, request: Json) -> Json:
        self._used(request)[0].export(Path(request["folder"]), request["merged"], request["base_model"])
        return {}

    def _release(self) -> None:
        gc.collect()
        if self._device.type != "cpu":
            getattr(torch, self._device.type).empty_cache()


def passed(batcher: Batcher, work: Callable[[list[Json]], list[list[float | None]]], data: list[Json]) -> Json:
    lengths = [len(datum["loss_fn_inputs"]["target_tokens"]["data"]) for datum in data]
    return {"loss_fn_outputs": [{"logprobs": {"data": values}} for values in batcher.map(work, data, lengths)]}


def opened(name: str) -> tuple[torch.device, str, torch.dtype]:
    """The device of that name, its hardware in words, and the type of its fastest products."""
    if name == "torch-cpu":
        features = torch.cpu.get_capabilities()
        has_bf16 = features.get("avx512_bf16") or features.get("amx_bf16")
        return torch.device("cpu"), "the CPU", torch.bfloat16 if has_bf16 else torch.float32
    if not (torch.cuda if name == "cuda" else torch.backends.mps).is_available():
        raise RefusalError(f"PyTorch {torch.__version__} finds no such device; install a build and a driver for it, or leave --device out")
    if name == "cuda":
        has_bf16 = torch.cuda.is_bf16_supported(including_emulation=False)
        return torch.device(name), torch.cuda.get_device_name(), torch.bfloat16 if has_bf16 else torch.float32
    return torch.device(name), "Apple's GPU", torch.bfloat16 if torch.backends.mps.is_macos_or_newer(14, 0) else torch.float32
