"""Exceptions and warnings. A failed check is a result, and raises none of them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


class SquallError(Exception):
    """Squall gave no result."""


class InputError(SquallError, ValueError):
    """Squall cannot run the command: a scenario, an option or a file is wrong (exit code 2).

    `str(error)` is the whole message, as the command line prints it. An attribute that does not apply is None.

    Attributes:
        message: The problem, without its position and help.
        field: The path of the wrong field, such as `clients[0].retry.attempts`.
        file, line, column: The position, counted from 1.
        expected: The valid values.
        help: A suggestion, such as the nearest valid name.
    """

    def __init__(self, text: str, details: Mapping[str, Any] | None = None) -> None:
        super().__init__(text)
        details = details or {}
        self.message: str = details.get("message") or text
        self.field: str | None = details.get("field")
        self.file: str | None = details.get("file")
        self.line: int | None = details.get("line")
        self.column: int | None = details.get("column")
        self.expected: str | None = details.get("expected")
        self.help: str | None = details.get("help")


class InternalError(SquallError):
    """A run panicked or was not deterministic (exit code 3), or something else ended the binary."""


class CaveatWarning(UserWarning):
    """A result is ok, but there is a reason to doubt it."""


for _class in (SquallError, InputError, InternalError, CaveatWarning):
    # Tracebacks show the public name.
    _class.__module__ = "squall"
