/// The verifier program that calls a reward function in TRL's form, as Python for the user's `python3`.
enum RewardFunctionBridge {
    /// The version of its mapping of arguments and rewards.
    static let version = "python/1"
    /// The environment variable that carries its source, which would be too long for a listing of processes.
    static let variables = ["AUTODIDACT_REWARD_BRIDGE": source]

    /// The arguments that start it; without a function's name it takes the only reward function of the file.
    static func arguments(file: String, function: String?) -> [String] {
        // Python would look for modules in the working folder first, where a file may have the name of a standard one.
        let start = #"import os, sys; sys.path[:] = filter(None, sys.path); exec(os.environ["AUTODIDACT_REWARD_BRIDGE"])"#
        return ["/usr/bin/env", "python3", "-B", "-c", start, file, function ?? ""]
    }

    private static let source = #"""
        import asyncio
        import importlib.machinery
        import importlib.util
        import inspect
        import json
        import math
        import os
        import sys
        import traceback
        from collections.abc import Callable
        from types import ModuleType
        from typing import Any, NoReturn

        Json = dict[str, Any]
        Function = Callable[..., Any]


        class BridgeError(Exception):
            """A fault in the form of the function or of its result."""


        class Unavailable:
            """An argument that only TRL's trainer has; a function may name it, but not use it."""

            def __init__(self, name: str) -> None:
                self.name = name

            def refuse(self, *_: object) -> NoReturn:
                raise BridgeError(f"the function uses {self.name}, which only TRL's trainer has; use the text in completions")

            __getattr__ = __getitem__ = __iter__ = __len__ = refuse


        def load(path: str) -> ModuleType:
            """Imports a file, with its folder on the search path as if it ran as a script."""
            sys.path.insert(0, os.path.dirname(path))
            loader = importlib.machinery.SourceFileLoader("autodidact_rewards", path)
            module = importlib.util.module_from_spec(importlib.machinery.ModuleSpec(loader.name, loader, origin=path))
            module.__file__ = path
            sys.modules[loader.name] = module
            loader.exec_module(module)
            return module


        def find_function(module: ModuleType, name: str) -> Function:
            if callable(getattr(module, name, None)):
                named: Function = getattr(module, name)
                return named
            rewards = {
                key: value
                for key, value in vars(module).items()
                if inspect.isfunction(value) and not key.startswith("_") and "completions" in inspect.signature(value).parameters
            }
            own = {key: value for key, value in rewards.items() if value.__module__ == module.__name__} or rewards
            if not name and len(own) == 1:
                return next(iter(own.values()))
            if not rewards:
                raise BridgeError("the file has no function with a parameter 'completions', such as: def reward(completions, **kwargs)")
            fault = f"has no function '{name}'" if name else "has several reward functions"
            raise BridgeError(f"the file {fault}; write python:FILE:FUNCTION with one of {', '.join(rewards)}")


        def reward_range(module: ModuleType, function: Function) -> tuple[float, float]:
            stated = getattr(function, "reward_range", getattr(module, "reward_range", (0, 1)))
            is_pair = isinstance(stated, (tuple, list)) and len(stated) == 2 and all(isinstance(end, (int, float)) for end in stated)
            if not is_pair or not -math.inf < stated[0] < stated[1] < math.inf:
                raise BridgeError(f"reward_range is {stated!r}; write the lowest and the highest reward, such as (-1, 2)")
            return stated[0], stated[1]


        def conversation(row: Json) -> "list[Json] | None":
            """The messages before the reply, if the row's prompt is a list of messages."""
            messages = row.get("prompt") or row.get("messages")
            if not isinstance(messages, list) or not all(isinstance(message, dict) for message in messages):
                return None
            return messages[:-1] if messages[-1].get("role") == "assistant" else messages


        def arguments(request: Json, function: Function) -> Json:
            """The arguments of a batch of one response, as far as the function takes them."""
            row = request["row"] or {"answer": request["answer"]}
            messages = conversation(row)
            offered: Json = {column: [value] for column, value in row.items() if column not in ("prompt", "completion")}
            offered["prompts"] = [messages or request["prompt"]]
            offered["completions"] = [[{"role": "assistant", "content": request["response"]}] if messages else request["response"]]
            offered |= {name: Unavailable(name) for name in ("completion_ids", "trainer_state")}
            offered |= {name: lambda *_, **__: None for name in ("log_extra", "log_metric")}
            parameters = inspect.signature(function).parameters
            for name, parameter in parameters.items():
                is_named = parameter.kind not in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
                if is_named and parameter.default is parameter.empty and name not in offered:
                    raise BridgeError(f"the function needs a column '{name}', and the rows have only: {', '.join(row)}")
            if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values()):
                return offered
            return {name: value for name, value in offered.items() if name in parameters}


        def verdict(rewards: Any, low: float, high: float) -> Json:
            try:
                (reward,) = rewards
                value = math.nan if reward is None else float(reward)
            except (TypeError, ValueError):
                raise BridgeError(f"the function returned {rewards!r:.60}; it must return a list of one number per completion") from None
            if isinstance(reward, str):
                raise BridgeError(f"the function returned the text {reward!r:.60}; it must return a list of one number per completion")
            if math.isnan(value):
                return {"unscorable": f"the function returned {reward}"}
            score = (value - low) / (high - low)
            # Ten parts of 0.1 must add up to a correct response.
            reply: Json = {"score": 1 if score > 1 - 1e-6 else max(0, score)}
            if not -1e-6 <= score <= 1 + 1e-6:
                reply["feedback"] = f"returned {value:g}, which counts as {high if score > 1 else low:g}"
            return reply


        def describe(error: Exception, path: str) -> str:
            if isinstance(error, BridgeError):
                return str(error)
            lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == path]
            text = (f"line {lines[-1]}: " if lines else "") + f"{type(error).__name__}: {error}"
            if "string indices must be integers" in text:
                return text + "; as in TRL, completions are messages only if the rows' prompts are"
            return text + (f"; install it for {sys.executable}" if isinstance(error, ModuleNotFoundError) else "")


        def main(path: str, name: str) -> None:
            # The function and its children must neither read a request nor write a verdict.
            requests, replies = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "w")
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            os.dup2(2, 1)
            sys.argv = [path]
            loop = asyncio.new_event_loop()
            try:
                module = load(path)
                function = find_function(module, name)
                low, high = reward_range(module, function)
                for line in requests:
                    request = json.loads(line)
                    rewards = function(**arguments(request, function))
                    if inspect.isawaitable(rewards):
                        rewards = loop.run_until_complete(rewards)
                    print(json.dumps({"id": request["id"], **verdict(rewards, low, high)}), file=replies, flush=True)
            except Exception as error:
                sys.exit(describe(error, path))


        main(*sys.argv[1:])
        """#
}
