"""A recording beside Squall's prediction."""

import math
import statistics
from dataclasses import dataclass

from harness.experiment import Experiment
from harness.predict import Estimate, predict

TOLERANCE = 0.15


def student_t(freedom: int) -> float:
    """The 97.5% quantile of Student's t (Abramowitz and Stegun 26.7.5); within 1% from 3 degrees of freedom."""
    z = statistics.NormalDist().inv_cdf(0.975)
    terms = [z, (z**3 + z) / 4, (5 * z**5 + 16 * z**3 + 3 * z) / 96, (3 * z**7 + 19 * z**5 + 17 * z**3 - 15 * z) / 384]
    return sum(term / math.pow(freedom, power) for power, term in enumerate(terms))


@dataclass(frozen=True)
class Result:
    experiment: Experiment
    trials: int
    real: Estimate
    first: Estimate
    predicted: Estimate

    @staticmethod
    def of(experiment: Experiment, squall: str) -> "Result":
        samples, first = experiment.read("recordings")["samples"], experiment.read("predictions")
        count = len(samples)
        ci95 = student_t(count - 1) * statistics.stdev(samples) / math.sqrt(count) if count > 1 else math.inf
        real = Estimate(statistics.mean(samples), ci95)
        return Result(experiment, count, real, Estimate(first["mean"], first["ci95"]), predict(squall, experiment))

    def error(self, estimate: Estimate) -> float:
        """The error of an estimate, as a share of the real value."""
        if self.real.mean == 0:
            return math.inf if estimate.mean else 0
        return estimate.mean / self.real.mean - 1

    def is_close(self, estimate: Estimate) -> bool:
        return abs(self.error(estimate)) <= TOLERANCE

    def has_moved(self) -> bool:
        """Whether the prediction differs from the first one by more than chance."""
        return abs(self.predicted.mean - self.first.mean) > math.hypot(self.predicted.ci95, self.first.ci95)

    def __str__(self) -> str:
        real = f"real {self.real.mean:.5g} ± {self.real.ci95:.3g} ({self.trials} trials)"
        verdict = f"{self.error(self.predicted):+.1%}{'' if self.is_close(self.predicted) else ' MISS'}"
        return f"{self.experiment}: {real}, predicted {self.predicted.mean:.5g} ± {self.predicted.ci95:.3g}: {verdict}"
