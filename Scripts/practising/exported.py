"""How much of a final's gain remains in its GGUF file, when llama.cpp answers with it."""

import shutil
from dataclasses import dataclass

from exporting.programs import llama_server
from improving.jobs import Row

from .experiments import CORES, Bench
from .finals import FINALS, REPLICATIONS, Cloning, Final, FinalTest
from .readings import reading
from .tests import validation


@dataclass(frozen=True)
class ExportTest:
    """The answers of the GGUF file in llama-server to the setting's validation rows, beside those of the adapter in the program."""

    final: Final

    @property
    def setting(self) -> str:
        return self.final.setting

    @property
    def name(self) -> str:
        return f"{self.final.name}-gguf"

    def measure(self, bench: Bench) -> Row:
        if not (server := shutil.which("llama-server")):
            raise SystemExit(f"error: {self.name} needs llama-server on the PATH")
        test, folder = validation(self.setting), bench.work / self.final.name
        adapter = reading(bench, test, FinalTest(self.final, test).model(bench), folder, CORES)
        file = folder / "model.gguf"
        file.unlink(missing_ok=True)
        file.with_suffix(".Modelfile").unlink(missing_ok=True)
        bench.run("export", "last", "--gguf", file, "--store", folder / "store", cores=CORES)
        with llama_server(server, file) as url:
            # A model behind an API accepts no other precision.
            exported = reading(bench, test, ["--model", f"openai+{url}/v1#{file.name}"], folder / "gguf", CORES, precision="exact")
        return {"adapter": adapter, "exported": exported}


EXPORT_TESTS = [ExportTest(final) for final in [*FINALS, *REPLICATIONS] if not isinstance(final, Cloning)]
