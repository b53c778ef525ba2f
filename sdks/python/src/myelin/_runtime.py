"""Finds the ``myelin`` command, which the agent of a program runs as.

A wheel contains it in the folder ``runtime``, with the Node.js that runs it."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

_FOLDER = Path(__file__).with_name("runtime")

# They would have Node.js run other code, or take a file descriptor for its own.
_DROPPED = frozenset(
    ["NODE_CHANNEL_FD", "NODE_OPTIONS", "NODE_PATH", "NODE_REPL_EXTERNAL_MODULE", "NODE_UNIQUE_ID"]
)

# One word of NODE_OPTIONS, as Node.js splits it.
_WORD = re.compile(r'(?:[^ "]|"(?:\\.|[^"\\])*")+')

# The options that choose the cryptography, each with whether it has a value.
_CRYPTO_OPTIONS = {
    "--enable-fips": False,
    "--force-fips": False,
    "--openssl-config": True,
    "--openssl-shared-config": False,
    "--secure-heap": True,
    "--secure-heap-min": True,
}


def command() -> list[str]:
    """The words that start ``myelin``. The variable ``MYELIN_COMMAND`` replaces them."""
    given = _split(os.environ.get("MYELIN_COMMAND", ""))
    if given:
        return given
    node = _FOLDER / "node"
    if node.exists():
        return [str(node), str(_FOLDER / "app" / "main.mjs")]
    found = shutil.which("myelin")
    if found is not None:
        return _behind_shim(Path(found).absolute()) or [found]
    raise FileNotFoundError(
        "there is no myelin command: install the wheel for your system, "
        "or set MYELIN_COMMAND to the path of the executable from a release, "
        "or to that of node_modules/.bin/myelin if you have the npm package"
    )


def environment() -> dict[str, str]:
    """The variables for that command: those of this process, but for what would run other code."""
    kept = {name: value for name, value in os.environ.items() if name.upper() not in _DROPPED}
    # The home of an agent remembers which program has required what.
    kept["_MYELIN_PROGRAM"] = os.path.realpath(sys.argv[0] if sys.argv else "")
    options = _crypto_options(os.environ.get("NODE_OPTIONS", ""))
    return {**kept, "NODE_OPTIONS": options} if options else kept


def main() -> NoReturn:
    """Runs ``myelin`` with the arguments of this process, in its place."""
    words = [*command(), *sys.argv[1:]]
    # "myelin stage serve" starts the interpreter that has this package.
    variables = {**environment(), "_MYELIN_PYTHON": sys.executable}
    if os.name == "posix":
        os.execvpe(words[0], words, variables)
    # Windows cannot replace a process: its exec returns to the shell at once, and splits words at spaces.
    # The command gets Ctrl+C from the console itself.
    signal.signal(signal.SIGINT, lambda *_: None)
    sys.exit(subprocess.call(words, env=variables))


def _crypto_options(written: str) -> str:
    """The words of NODE_OPTIONS without which the agent would leave FIPS mode or its secure heap."""
    kept: list[str] = []
    words = iter(_WORD.findall(written))
    for word in words:
        name, equals, _ = word.replace('"', "").partition("=")
        has_value = _CRYPTO_OPTIONS.get(name.replace("_", "-"))
        if has_value is not None:
            kept.append(f"{word}={next(words, '')}" if has_value and not equals else word)
    return " ".join(kept)


def _behind_shim(found: Path) -> list[str] | None:
    """What npm's ``myelin.cmd`` starts. Through the shim, cmd.exe would act on ``&`` and ``%`` in the
    words, and ending it would leave the agent running."""
    if found.suffix.lower() != ".cmd":
        return None
    beside = found.with_name("node.exe")
    node = str(beside) if beside.exists() else shutil.which("node")
    # A global installation, or that of a project with the shim in node_modules/.bin.
    for modules in (found.parent / "node_modules", found.parent.parent):
        for entry in ("main.mjs", "dist/package/main.mjs"):
            if node is not None and (modules / "myelin" / entry).exists():
                return [node, str(modules / "myelin" / entry)]
    return None


def _split(text: str) -> list[str]:
    if os.name == "posix":
        return shlex.split(text)
    # A backslash belongs to a path there.
    return [word.strip('"') for word in shlex.split(text, posix=False)]
