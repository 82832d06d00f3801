"""Squall's answer to an experiment."""

import json
import subprocess
from dataclasses import dataclass

from harness.experiment import ROOT, Experiment


@dataclass(frozen=True)
class Estimate:
    """A mean, and half the width of its 95% confidence interval."""

    mean: float
    ci95: float


def predict(squall: str, experiment: Experiment) -> Estimate:
    scenario = ROOT / "scenarios" / experiment.product / experiment.scenario
    command = [squall, "explore", str(scenario), "--json", "--seeds", str(experiment.seeds)]
    done = subprocess.run(command + [f"--set={line}" for line in experiment.set], capture_output=True, text=True)
    # With exit code 1 a check failed, as it does where the product loses writes.
    if done.returncode > 1:
        raise SystemExit(f"{experiment}: {done.stderr}")
    name = experiment.metric.replace("error_rate", "availability")
    metric = json.loads(done.stdout)["metrics"].get(name, {})
    if metric.get("runs") != experiment.seeds:
        raise SystemExit(f"{experiment}: {metric.get('runs', 0)} of {experiment.seeds} runs have the metric {name}")
    mean = metric["mean"] if name == experiment.metric else 1 - metric["mean"]
    return Estimate(round(mean, 5), round(metric["ci95"], 5))
