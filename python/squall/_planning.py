"""The results of `import`, `validate` and `capacity`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from ._process import Reply
from ._results import Result, Verdict, _pandas

if TYPE_CHECKING:
    from pandas import DataFrame


def _flat(rows: list[dict[str, Any]]) -> DataFrame:
    return cast("DataFrame", _pandas().json_normalize(rows))


class Import(Result):
    """An imported scenario, with notes on the input.

    Attributes:
        scenario: The scenario as a dict, which you can edit and pass to the other functions.
    """

    def __init__(self, reply: Reply, scenario: dict[str, Any]) -> None:
        super().__init__(reply)
        self.scenario = scenario

    @property
    def verdict(self) -> Verdict:
        """The verdict is "unknown", because only `validate` tests a model."""
        return "unknown"

    def to_pandas(self) -> DataFrame:
        """Returns one row per service. Requires pandas."""
        return _flat(self["services"])

    def _subject(self) -> str:
        return f"{len(self['services'])} imported services, not validated"

    def _details(self) -> list[str]:
        return list(self["notes"])


class Validation(Result):
    """The prediction of a recorded period, beside the observation."""

    @property
    def verdict(self) -> Verdict:
        """The verdict is "pass" if the prediction is within the tolerance on every route."""
        return "pass" if self["agrees"] else "fail"

    def to_pandas(self) -> DataFrame:
        """Returns one row per route. Requires pandas."""
        return _flat(self["routes"])

    def _subject(self) -> str:
        return f"{self._scenario()}, {len(self['routes'])} routes"

    def _details(self) -> list[str]:
        return [f"{row['route']}: beyond the tolerance" for row in self["routes"] if not row["agrees"]]


class Capacity(Result):
    """The highest loads that meet an objective, in operations per second."""

    @property
    def verdict(self) -> Verdict:
        """The verdict is "fail" if no load meets the objective, even without a failure."""
        if self.ok:
            return "pass"
        return "unknown" if self["stopped"] or self["days"][0]["capacity"] is not None else "fail"

    @property
    def conclusions(self) -> list[str]:
        """The findings, as sentences."""
        return cast("list[str]", self["conclusions"])

    def to_pandas(self) -> DataFrame:
        """Returns one row for the healthy system, and one per failure. Requires pandas."""
        return _flat(self["days"])

    def _subject(self) -> str:
        return f"capacity of {self._scenario()}"

    def _details(self) -> list[str]:
        return list(self.conclusions)
