"""The results of the commands."""

from __future__ import annotations

import io
import sys
import warnings
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, Literal, cast

from . import _notebook
from ._arguments import STANDARD_INPUT
from ._errors import CaveatWarning, SquallError
from ._process import Reply

if TYPE_CHECKING:
    from pandas import DataFrame

Verdict = Literal["pass", "fail", "unknown"]

DETAILS_SHOWN = 12


class Result(ABC):
    """The result of a command. `result[key]` is short for `result.json[key]`.

    Attributes:
        json: The document that the command prints with `--json`.
        ok: Whether the exit code is 0. A failure that the scenario expects is ok.
        log: The notes that the command printed on standard error.
    """

    def __init__(self, reply: Reply) -> None:
        self.json: dict[str, Any] = reply.document
        self.ok: bool = reply.exit_code == 0
        self.log: str = reply.log
        self._has_warned = False

    @property
    @abstractmethod
    def verdict(self) -> Verdict:
        """The outcome: "pass", "fail" or "unknown"."""

    @abstractmethod
    def to_pandas(self) -> DataFrame:
        """Returns the result as a table. Requires pandas."""

    @abstractmethod
    def _subject(self) -> str: ...

    @abstractmethod
    def _details(self) -> list[str]: ...

    def __getitem__(self, key: str) -> Any:
        return self.json[key]

    def __contains__(self, key: str) -> bool:
        return key in self.json

    @property
    def caveats(self) -> list[dict[str, Any]]:
        """The facts that limit the result, each with its `kind` and its sentence, `detail`."""
        return cast("list[dict[str, Any]]", self.json.get("caveats", []))

    def __bool__(self) -> bool:
        """Returns `ok`, so that `assert squall.run(…)` can fail. The first pass warns of each open caveat."""
        if self.ok and not self._has_warned:
            self._has_warned = True
            for caveat in self.caveats:
                if caveat.get("weighed") and self.verdict == "pass":
                    continue
                try:
                    warnings.warn(f"{self._subject()}: {caveat['detail']}", CaveatWarning, stacklevel=2)
                except CaveatWarning as warning:
                    # Even under `-W error`, the verdict stays that of the command line.
                    caller = sys._getframe(1)
                    warnings.showwarning(warning, CaveatWarning, caller.f_code.co_filename, caller.f_lineno)
        return self.ok

    def __repr__(self) -> str:
        return "\n  ".join(self._lines())

    def _repr_html_(self) -> str:
        return _notebook.summary(self._lines())

    def _scenario(self) -> str:
        return "scenario" if self["scenario"] == STANDARD_INPUT else str(self["scenario"])

    def _lines(self) -> list[str]:
        remarks = ""
        if self.json.get("stopped"):
            remarks = " (stopped early)"
        elif "as_expected" in self.json and (self.verdict != "pass" or not self["as_expected"]):
            remarks = " (as expected)" if self["as_expected"] else " (not as expected)"
        details = self._details()
        if len(details) > DETAILS_SHOWN:
            details[DETAILS_SHOWN:] = [f"… and {len(details) - DETAILS_SHOWN} more in .json"]
        caveats = [f"caveat: {caveat['detail']}" for caveat in self.caveats]
        return [f"{self._subject()}: {self.verdict}{remarks}", *caveats, *details]


@dataclass(frozen=True)
class RunFiles:
    """The contents of the files of `run --out` that a result needs."""

    page: bytes | None
    time_series: bytes | None

    @classmethod
    def read(cls, folder: Path) -> RunFiles:
        return cls(read_if_present(folder / "report.html"), read_if_present(folder / "timeseries.csv"))


class Run(Result):
    """One run. In a notebook, it shows the player."""

    def __init__(self, reply: Reply, files: RunFiles | Callable[[], RunFiles]) -> None:
        super().__init__(reply)
        self._files = files

    @property
    def verdict(self) -> Verdict:
        """The verdict of the run's checks."""
        return cast(Verdict, self["verdict"])

    @property
    def metrics(self) -> dict[str, float]:
        """The value of each metric."""
        return cast("dict[str, float]", self["metrics"])

    def to_pandas(self) -> DataFrame:
        """Returns the time series. Requires pandas."""
        return _read_table(self._written().time_series)

    def to_html(self) -> str:
        """Returns the report with the player, as one page that needs no other file."""
        page = self._written().page
        if page is None:
            raise SquallError("this squall binary writes no pages; it needs the feature `reports`")
        return page.decode()

    def _written(self) -> RunFiles:
        if callable(self._files):
            self._files = self._files()
        return self._files

    def _repr_html_(self) -> str:
        return _notebook.player(self.to_html(), self._lines())

    def _subject(self) -> str:
        return f"{self._scenario()} with seed {self['seed']}"

    def _details(self) -> list[str]:
        return [f"{check['name']}: {check['verdict']}, {check['detail']}" for check in self["checks"]]


class _Campaign(Result):
    def __init__(self, reply: Reply, runs: bytes | None, charts: Sequence[str] = ()) -> None:
        super().__init__(reply)
        self._runs = runs
        self._charts = charts

    def to_pandas(self) -> DataFrame:
        """Returns one row per run: its candidate, varied settings, seed, verdict and metrics. Requires pandas."""
        return _read_table(self._runs)


class Exploration(_Campaign):
    """The runs of one scenario with many seeds."""

    @property
    def verdict(self) -> Verdict:
        """The verdict is "fail" if a run failed, "pass" if enough runs have evidence, and otherwise "unknown"."""
        return cast(Verdict, self["verdict"])

    def _subject(self) -> str:
        return f"{self._scenario()}, {self['runs']} runs, {self['failed']} failed"

    def _details(self) -> list[str]:
        failures = [f"seed {item['seed']}: {item['check']}: {item['detail']}" for item in self["failures"]]
        return [*self["unexpected"], *failures]


class _Study(_Campaign):
    @property
    def verdict(self) -> Verdict:
        """The verdict is "fail" if a gate fails, no candidate meets the bounds, or a result is unexpected.

        It is "unknown" if a gate or a bound is undecided, or the runs have tested too little.
        """
        return cast(Verdict, self["verdict"])

    @property
    def conclusions(self) -> list[str]:
        """The findings, as sentences."""
        return cast("list[str]", self["conclusions"])

    @property
    def curves(self) -> list[dict[str, Any]]:
        """Each metric over the varied setting, with its `headline`, its `lines` and their `points`."""
        return cast("list[dict[str, Any]]", self.json.get("curves", []))

    @property
    def charts(self) -> list[str]:
        """The charts of the curves, as SVG. A notebook shows them."""
        return list(self._charts)

    def _repr_html_(self) -> str:
        return "".join(map(_notebook.chart, self._charts)) + super()._repr_html_()

    def _details(self) -> list[str]:
        return [*self.json.get("saved_run", {}).get("conclusions", []), *self.conclusions]


class Comparison(_Study):
    """The runs of several candidates with the same seeds."""

    def _subject(self) -> str:
        return f"{len(self['candidates'])} candidates, {self['worlds']} seeds"


class Sweep(_Study):
    """The runs of one scenario at many points of its parameter space."""

    def _subject(self) -> str:
        return f"{self._scenario()}, {len(self['points'])} points"


class Hunt(_Campaign):
    """A search for rare failures."""

    @property
    def verdict(self) -> Verdict:
        """The verdict is "fail" if the hunt found a failure, or if a kept run still fails."""
        return cast(Verdict, self["verdict"])

    def _subject(self) -> str:
        return f"{self._scenario()}, hunt of {self['runs']} runs"

    def _details(self) -> list[str]:
        found = [f"{item['check']}, {item['anomaly']}: {item['detail']}" for item in self["failures"]]
        return found + [f"{item['file']} still fails" for item in self["kept"]] + list(self["doubts"])


class Check(Result):
    """The verdicts of recorded histories."""

    @property
    def verdict(self) -> Verdict:
        """The verdict is "fail" if a history fails, else "unknown" if one is undecided, else "pass"."""
        return cast(Verdict, self["verdict"])

    def to_pandas(self) -> DataFrame:
        """Returns one row per history. Requires pandas."""
        columns = ["file", "model", "format", "operations", "clients", "verdict"]
        return cast("DataFrame", _pandas().DataFrame(self["files"], columns=columns))

    def _subject(self) -> str:
        count = len(self["files"])
        return "1 history" if count == 1 else f"{count} histories"

    def _details(self) -> list[str]:
        return [f"{item['file']}: {item['verdict']}, checked as {item['model']}" for item in self["files"]]


def read_if_present(path: Path) -> bytes | None:
    return path.read_bytes() if path.is_file() else None


def read_charts(folder: Path) -> list[str]:
    """Returns `curve.svg`, `curve-2.svg` and so on."""
    charts: list[str] = []
    while svg := read_if_present(folder / (f"curve-{len(charts) + 1}.svg" if charts else "curve.svg")):
        charts.append(svg.decode())
    return charts


def _pandas() -> ModuleType:
    try:
        import pandas
    except ModuleNotFoundError as error:
        message = "to_pandas() requires pandas, which only squall[pandas] includes: pip install pandas"
        raise ImportError(message, name="pandas") from error
    return pandas


def _read_table(csv: bytes | None) -> DataFrame:
    pandas = _pandas()
    if csv is None:
        raise SquallError("squall wrote no table; see the result's log")
    # Only an empty cell is missing. By default, pandas would also drop a setting's value `None`.
    table = pandas.read_csv(
        io.BytesIO(csv),
        dtype={"candidate": str},
        keep_default_na=False,
        na_values=[""],
        low_memory=False,
    )
    if "candidate" in table:
        # The file protects spreadsheets from a label that looks like a formula.
        table["candidate"] = table["candidate"].str.replace(r"^'(?=[-=+@])", "", regex=True)
    return cast("DataFrame", table)
