"""The command `autodidact`, also started by `python -m autodidact_ml`."""

import os
import signal
import sys
from typing import NoReturn

from autodidact_ml._program import environment, program


def main() -> NoReturn:
    """Replaces this process by the program, which so gets the terminal and all signals, and sets the exit code."""
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    try:
        path = program()
        os.execve(path, [str(path), *sys.argv[1:]], environment())
    except OSError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
