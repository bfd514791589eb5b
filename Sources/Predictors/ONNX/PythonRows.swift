/// The parts of `predictor.py` that turn a row into a prompt.
enum PythonRows {
    /// `JobColumns.conversation`, `OtherPrompt`, `RowConversation` and `AnswerCodec.prompt`, for rows that are Python's values.
    ///
    /// A cell that spells a list or a conversation is an error, since only `apply` has the parsers for those.
    static let prompts = #"""
        Turn = tuple[str, str]
        SPEAKERS = {
            "System": ["system", "developer"],
            "User": ["user", "human"],
            "Assistant": ["assistant", "gpt", "model", "bot", "chatgpt", "chatbot", "ai"],
            "Tool": ["tool", "function", "observation", "ipython", "function_response"],
        }
        SPELLED_CHAT = regex.compile(
            r"""\s*(?:\[\s*\{.*["'](?:role|from)["']\s*:|(?:<s>\s*|<bos>\s*)*(?:<[|\uff5c]|<start_of_turn>|\[INST\]|\[SYSTEM_PROMPT\]))""",
            regex.DOTALL,
        )


        def plain(value: Any) -> Any:
            """A value in the types of JSON, also if it comes from NumPy or pandas; None if it is missing."""
            value = value.tolist() if isinstance(value, np.ndarray | np.generic) else value
            if isinstance(value, Mapping):
                return {str(name): plain(item) for name, item in value.items()}
            if isinstance(value, list | tuple):
                return [plain(item) for item in value]
            if isinstance(value, float) and value != value or type(value).__name__ in ("NAType", "NaTType"):
                return None
            return value.isoformat() if hasattr(value, "isoformat") else value


        def prompt_of(row: Row, card: Json) -> str | None:
            """The text that the predictor reads of a row."""
            columns, codec = card["columns"], card["codec"]
            if not isinstance(row, Mapping):
                if len(columns["prompt"]) > 1:
                    raise ValueError(f"the model reads the columns {columns['prompt']}; give a dictionary of them")
                row = {(columns["prompt"] or ["prompt"])[0]: row}
            elif "template" in columns and isinstance(row.get("request"), Mapping):
                row = row["request"]
            turns = without_template(turns_of(row, columns), columns)
            if not turns:
                return None
            if codec.get("hasSingleMessages"):
                if card["output"]["kind"] == "entities" or "whole" not in codec["layout"]:
                    return [text for speaker, text in turns if speaker == "User"][-1]
                turns = [turn for turn in turns if turn[0] != "System"]
            elif row.get("tools") and not codec["form"].get("labels", {}).get("form", {}).get("areCalls"):
                raise ValueError("the model has not learned rows with 'tools'; leave them out")
            start = next(place for place, turn in enumerate(turns) if turn[0] != "System")
            body = [turns[start][1]] if len(turns) == start + 1 else [f"{speaker}: {text}" for speaker, text in turns[start:]]
            return "\n\n".join([*filter(None, (stripped(text) for _, text in turns[:start])), *body])


        def turns_of(row: Json, columns: Json) -> list[Turn]:
            """The conversation of a row, without a last answer and the system message that all rows share; empty if it has no text."""
            names, keeps = columns["prompt"], columns.get("keepsText")
            for name in names:
                if not any(key_of(other) in (key_of(name), key_of(name.split(".")[0])) for other in row):
                    raise ValueError(f"the row lacks '{name}', which the model reads; add it, even if it is empty")
            beside = {key_of(name): cell(row, name) for name in row if key_of(name) not in map(key_of, [*names, columns.get("answer", "")])}
            if len(names) > 1:
                cells = [(name, written(value)) for name in names if (value := cell(row, name)) is not None]
                value = "\n".join(f"{name}: {text if keeps else stripped(text)}" for name, text in cells)
            else:
                value = cell(row, names[0]) if names else implied(row)
            if isinstance(value, list) and columns.get("joinsTokens"):
                value = " ".join(map(one_token, value))
            elif columns.get("joinsTokens") and written(value).startswith("[") and written(value).endswith("]"):
                raise ValueError("a text spells a list; give the tokens as a list")
            if isinstance(value, list):
                turns = [turn_of(message) for message in value]
                while turns and turns[-1][0] == "Assistant":
                    turns.pop()
            else:
                text = "" if value is None else written(value)
                if (mark := columns.get("answerMark")) and mark in text:
                    text = text.replace("\r\n", "\n").rpartition(mark)[0]
                if SPELLED_CHAT.match(text):
                    raise ValueError("a text spells a conversation; give it as a list of messages")
                tidy = stripped(unmarked(text).replace("\r\n", "\n"))
                turns = [*history(beside.get("history")), ("User", text if keeps or columns.get("isTaskFile") else tidy)] if tidy else []
            if not any(speaker == "User" for speaker, _ in turns):
                return []
            system = next(filter(None, map(beside.get, ["system", "system_prompt", "system_message"])), None)
            if isinstance(system, str) and turns[0][0] != "System" and not (columns.get("isTaskFile") and names):
                turns.insert(0, ("System", system))
            return turns[1:] if turns[0][0] == "System" and stripped(turns[0][1]) == columns.get("system") else turns


        def implied(row: Json) -> Any:
            """The prompt of a row in a standard form, such as a chat, an instruction, or a question on a passage."""
            names = "messages prompt conversations instruction question problem question_stem input conversation".split()
            name = next((name for name in names if cell(row, name) is not None), None)
            if name is None:
                if not any(key_of(other) in names for other in row):
                    raise ValueError(f"the row has no prompt; give a text, or a dictionary with one of {names}")
                return None
            value = cell(row, name)
            if name == "instruction" and isinstance(more := cell(row, "input") or cell(row, "context"), str):
                return f"{value}\n\n{more}"
            if name == "question":
                if body := cell(row, "body"):
                    return f"{body} {value}"
                passages = (cell(row, other) for other in "passage context article paragraph story document text".split())
                if (passage := next((text for text in passages if isinstance(text, str)), None)) and written(value) not in passage:
                    return f"{passage}\n\n{value}"
            return value


        def turn_of(message: Any) -> Turn:
            role = str(message.get("role") or message.get("from")).lower() if isinstance(message, Mapping) else ""
            speaker = next((speaker for speaker, roles in SPEAKERS.items() if role in roles), None)
            text = speaker and (message.get("content") or message.get("value") or message.get("refusal") or "")
            if isinstance(text, list) and all(part.get("type") in ("text", "input_text", "output_text") for part in text):
                text = "\n".join(part["text"] for part in text)
            if speaker is None or not isinstance(text, str):
                raise ValueError("a message needs the role system, user, assistant or tool, and a text as its content")
            lines = [text] if text else []
            for call in [*(message.get("tool_calls") or []), *filter(None, [message.get("function_call")])]:
                function = call.get("function", call)
                given = function.get("arguments") or "{}"
                parts = regex.findall(r'"(?:[^"\\]|\\.)*"|\S', given if isinstance(given, str) else json.dumps(given))
                spaced = "".join(quoted(json.loads(part)) if part[0] == '"' else part + " " * (part in ",:") for part in parts)
                lines.append(f'<tool_call>\n{{"name": {quoted(function["name"])}, "arguments": {spaced}}}\n</tool_call>')
            return speaker, "\n".join(lines)


        def history(entries: Any) -> list[Turn]:
            """The earlier turns of a row in Alpaca's form: pairs of a question and its answer, or messages."""
            if isinstance(entries, str) and entries.startswith("[") and entries != "[]":
                raise ValueError("'history' spells a list; give it as a list")
            turns: list[Turn] = []
            for entry in entries if isinstance(entries, list) else []:
                turns += [turn_of(entry)] if isinstance(entry, Mapping) else [("User", entry[0]), ("Assistant", entry[1])]
            return turns


        def cell(row: Json, name: str) -> Any:
            """The value of a column or of a path such as `extra.text`; None if it is absent or blank."""
            own = name if name in row else min((other for other in row if key_of(other) == key_of(name)), default=None)
            first, _, rest = name.partition(".")
            value = row[own] if own is not None else cell(row[first], rest) if isinstance(row.get(first), Mapping) else None
            return None if isinstance(value, str) and not stripped(value) else value


        def key_of(name: str) -> str:
            return name.strip().lower().replace(" ", "_").replace("-", "_")


        def written(value: Any) -> str:
            if isinstance(value, float) and value.is_integer():
                value = int(value)
            return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, separators=(",", ":"), sort_keys=True)


        def quoted(text: str) -> str:
            escapes = {r"\b": r"\u0008", r"\f": r"\u000c"}
            return regex.sub(r"\\.", lambda found: escapes.get(found[0], found[0]), json.dumps(text, ensure_ascii=False))


        def unmarked(text: str) -> str:
            return INVISIBLE.sub("", text).strip("\u200c\u200d")


        def one_token(token: str) -> str:
            """A token as one run between spaces, also if it is blank or has a space of its own."""
            parts = [part for part in SPACE.split(unmarked(token)) if part]
            return "_" if not parts else "\u00a0".join(parts) if " " in token or "\n" in token else token
        """#

    /// `RequestTemplate.removed` and `removedAround`; it does not compare examples, tools or response formats with the log's.
    static let template = #"""
        def without_template(turns: list[Turn], columns: Json) -> list[Turn]:
            """A request without the constant text of the learned log; empty if it has another system message."""
            template = columns["template"]
            lines = [line for speaker, text in turns if speaker == "System" for line in text.split("\n")]
            spaced = [regex.sub(r"[\x00-\x20]+", " ", line).strip(" ") for line in lines]
            sentences = [sentence for line in spaced if line for sentence in regex.split(r"(?<=\.) ", line)]
            others = [sentence for sentence in sentences if sentence not in template["sentences"]]
            dialogue = [turn for turn in turns if turn[0] != "System"][len(template["examples"]) :]
            fits = set(template["sentences"]) <= set(sentences) and (template["hasVaryingSystem"] or not others)
            if fits and (len(dialogue) == 1 or dialogue and template["hasDialogues"]):
                if own := between(dialogue[0][1], template["prefix"], template["suffix"]):
                    return [*([("System", "\n".join(others))] if others else []), (dialogue[0][0], own), *dialogue[1:]]
            if len(turns) != 1:
                return [] if lines else turns
            prefix, suffix = (unmarked(template[end]).replace("\r\n", "\n") for end in ("prefix", "suffix"))
            return [("User", between(stripped(turns[0][1]), prefix.lstrip(), suffix.rstrip()) or turns[0][1])]


        def between(text: str, prefix: str, suffix: str) -> str:
            rest = text.removeprefix(prefix)
            return stripped(rest.removesuffix(suffix)) if text.startswith(prefix) and rest.endswith(suffix) else ""
        """#

    /// The same function for any other job.
    static let noTemplate = #"""
        def without_template(turns: list[Turn], columns: Json) -> list[Turn]:
            """This predictor has learned whole requests."""
            return turns
        """#
}
