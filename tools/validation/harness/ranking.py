"""Two policies under one fault, ranked by the real product and by Squall. The lower value is the better one."""

import math
from dataclasses import dataclass

from harness.predict import Estimate
from harness.result import Result

TIE = "tie"


@dataclass(frozen=True)
class Ranking:
    """The better policy, or `TIE`, by the recordings, the first predictions and the current predictions."""

    series: int
    title: str
    real: str
    first: str
    predicted: str

    @staticmethod
    def of(one: Result, other: Result) -> "Ranking":
        def better(ones: Estimate, others: Estimate) -> str:
            if abs(ones.mean - others.mean) <= math.hypot(ones.ci95, others.ci95):
                return TIE
            return (one if ones.mean < others.mean else other).experiment.policy

        real, first = better(one.real, other.real), better(one.first, other.first)
        return Ranking(one.experiment.series, one.experiment.title, real, first, better(one.predicted, other.predicted))


def rankings(results: list[Result]) -> list[Ranking]:
    """Ranks each pair of experiments that have a `policy` and share a title."""
    pairs: dict[str, list[Result]] = {}
    for result in results:
        if result.experiment.policy:
            pairs.setdefault(result.experiment.title, []).append(result)
    for title, pair in pairs.items():
        if len(pair) != 2:
            raise SystemExit(f"a comparison requires 2 policies, found {len(pair)}: {title}")
    return [Ranking.of(*pair) for pair in pairs.values()]
