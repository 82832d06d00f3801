"""Compares Squall with real products. README.md describes the commands."""

import argparse
import dataclasses
import os
import subprocess

from harness import page, record
from harness.experiment import ROOT, Experiment, select
from harness.predict import predict
from harness.result import Result


def write_predictions(squall: str, experiments: list[Experiment]) -> None:
    for experiment in experiments:
        if experiment.read("recordings"):
            print(f"{experiment}: recorded already, so its first prediction stays")
            continue
        estimate = predict(squall, experiment)
        experiment.path("predictions").unlink(missing_ok=True)
        experiment.write("predictions", dataclasses.asdict(estimate))
        print(f"{experiment}: {estimate.mean} ± {estimate.ci95}")


def report(squall: str, rewrite: bool) -> None:
    """Compares all experiments, and fails if a result or its report is wrong."""
    experiments = select([])
    if missing := [str(each) for each in experiments if not each.read("recordings")]:
        raise SystemExit(f"not recorded: {', '.join(missing)}")
    results = [Result.of(experiment, squall) for experiment in experiments]
    if rewrite:
        page.PAGE.write_text(page.page(results))
    print(page.headline(results))
    if faults := page.faults(results):
        raise SystemExit("\n".join(faults))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["list", "predict", "try", "record", "compare", "page", "check", "cluster"])
    parser.add_argument("names", nargs="*", metavar="PRODUCT[/EXPERIMENT]")
    squall = os.environ.get("SQUALL", str(ROOT.parent.parent / "target/release/squall"))
    options = parser.parse_args()
    if options.command == "cluster":
        record.run_cluster(select(options.names[:1])[0], int(options.names[1]))
        return
    experiments = select(options.names)
    if options.command == "predict":
        write_predictions(squall, experiments)
        return
    if options.command in ("page", "check"):
        report(squall, rewrite=options.command == "page")
        return
    for experiment in experiments:
        if options.command == "list":
            print(f"{experiment}: {experiment.label}")
        elif options.command == "compare":
            if experiment.read("recordings"):
                print(Result.of(experiment, squall))
        elif options.command == "try":
            record.install(experiment.packages)
            command = [*record.CLUSTER, str(ROOT / "validate.py"), "cluster", str(experiment), "2"]
            lines = subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout
            print(f"{experiment}: {lines.count('sample')} of 2 trials ended")
        else:
            record.install(experiment.packages)
            record.record(experiment)


if __name__ == "__main__":
    main()
