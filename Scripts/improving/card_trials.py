"""The public jobs on which the commands of the Atlas's cards run, and those commands."""

import re
import shlex
from pathlib import Path

from .trials import Trial

ATLAS = Path(__file__).resolve().parents[2] / "Atlas"
MINUTES = 5
PLAIN = "online-rft"


def card_command(system: str) -> str:
    """The recipe and the further options of a card's first command with a time limit."""
    card = ATLAS / f"{system}.md"
    pattern = r"^autodidact run (\S+) --task my\.jsonl --verifier number --model DIR --time \S+(.*)$"
    match = re.search(pattern, card.read_text(encoding="utf-8"), re.MULTILINE)
    if match is None:
        raise ValueError(f"{card} has no command for rows with a checkable answer; give {system} another trial")
    return shlex.join([match[1], *shlex.split(match[2], comments=True)])


def card_trial(setting: str, data: str, systems: str) -> Trial:
    return Trial(
        setting,
        data=data,
        caveat="none was tuned",
        cost=f"`--time {MINUTES}m`",
        first_steps=40,
        baseline=(),
        plain=(PLAIN,),
        candidates={system: (card_command(system),) for system in systems.split()},
    )


CARD_TRIALS = {
    "equations": card_trial(
        "sums",
        "MAWPS with 60 given equations, and only results for the other rows",
        """dpo kto sppo amft sharpening evol-rl agentgym online-rlhf upo self-reinforce cream tsr ssr-zero psec r2se xland scl score
        confidence-critique reward-ranker nft remix spear raft copg b-star internal-consistency slim directional-preference""",
    ),
}
