"""Converts Python values to the words of a command line."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, Union

StrPath = Union[str, "os.PathLike[str]"]
Scenario = Union[StrPath, Mapping[str, Any]]
"""A name in the library, the path of a file, a link from the player, or the scenario itself in its JSON form."""
Settings = Mapping[str, object]
Variations = Mapping[str, Union[str, Iterable[object]]]
Seeds = Union[int, range]
Duration = Union[str, timedelta]
Names = Union[str, Iterable[str]]

STANDARD_INPUT = "-"

# A whole value in RON: `Fixed("1s")`, `(attempts: 3)`, a list, a map or a quoted string.
_COMPOUND = re.compile(r'\w*\(.*\)|\[.*\]|\{.*\}|"([^"\\]|\\.)*"', re.DOTALL)
_PUNCTUATION = re.compile(r"""[][(){},"']""")


def options(**values: object) -> list[str]:
    """Returns `--name=value` for each value, once for each item of a list. None and False give nothing."""
    words = []
    for name, value in values.items():
        flag = "--" + name.replace("_", "-")
        if value is True:
            words.append(flag)
        elif value is not None and value is not False:
            items = value if isinstance(value, Iterable) and not isinstance(value, str) else [value]
            words += [f"{flag}={_plain(item)}" for item in items]
    return words


def overrides(settings: Settings | None) -> list[str]:
    """Returns the values of `--set`."""
    return [f"{path}={_field_value(value)}" for path, value in _fields("set", settings)]


def variations(vary: Variations | None) -> list[str]:
    """Returns the values of `--vary`. A string is a range or a list in the syntax of the command line."""
    words = []
    for path, values in _fields("vary", vary):
        if isinstance(values, Mapping) or not isinstance(values, Iterable):
            raise TypeError(f"vary[{path!r}] must be a list of values, found {values!r}")
        words.append(f"{path}={values if isinstance(values, str) else ','.join(map(_field_value, values))}")
    return words


def seed_range(seeds: Seeds | None) -> str | None:
    """Returns the value of `--seeds`."""
    if isinstance(seeds, range) and seeds.step == 1:
        return f"{seeds.start}..{seeds.stop}"
    if isinstance(seeds, Iterable) and not isinstance(seeds, str):
        raise TypeError(f"seeds must be a number or a range with step 1, found {seeds!r}")
    return None if seeds is None else str(seeds)


def operand(name: StrPath) -> str:
    """Returns a name or a path, which never means standard input."""
    if not isinstance(name, (str, os.PathLike)):
        raise TypeError(f"expected a name or a path, found {name!r}")
    text = os.fspath(name)
    return os.path.join(os.curdir, text) if text == STANDARD_INPUT else text


def to_json(value: object, indent: int | None = None) -> str:
    """Like `json.dumps`, and also for durations, paths and NumPy's values."""
    return json.dumps(value, indent=indent, ensure_ascii=False, allow_nan=False, default=_encodable)


def _fields(name: str, fields: Settings | None) -> Iterable[tuple[str, object]]:
    if fields is not None and not isinstance(fields, Mapping):
        raise TypeError(f"{name} must be a dict whose keys are paths such as 'cluster.nodes', found {fields!r}")
    return (fields or {}).items()


def _field_value(value: object) -> str:
    if isinstance(value, timedelta):
        return _plain(value)
    if isinstance(value, str) and (_COMPOUND.fullmatch(value.strip()) or (value and not _PUNCTUATION.search(value))):
        return value
    return to_json(value)


def _plain(value: object) -> str:
    if isinstance(value, timedelta):
        micros = value // timedelta(microseconds=1)
        size, unit = next(pair for pair in [(10**6, "s"), (10**3, "ms"), (1, "us")] if micros % pair[0] == 0)
        return f"{micros // size}{unit}"
    return os.fsdecode(value) if isinstance(value, os.PathLike) else str(value)


def _encodable(value: object) -> object:
    if isinstance(value, (timedelta, os.PathLike)):
        return _plain(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, range):
        return list(value)
    if hasattr(value, "tolist"):
        return value.tolist()
    raise TypeError(f"a scenario cannot hold {value!r}; use a number, a string, a list, a dict or None")
