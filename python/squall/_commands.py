"""One function for each command. A keyword argument is the flag of the same name, and None leaves its default."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from ._arguments import (
    Duration,
    Names,
    Scenario,
    Seeds,
    Settings,
    StrPath,
    Variations,
    operand,
    options,
    overrides,
    seed_range,
    to_json,
    variations,
)
from ._errors import SquallError
from ._planning import Capacity, Import, Validation
from ._process import Command, Reply, temporary_folder
from ._progress import ProgressOption
from ._results import Check, Comparison, Exploration, Hunt, Run, RunFiles, Sweep, read_charts, read_if_present


def run(
    scenario: Scenario,
    *,
    set: Settings | None = None,
    fault: Names | None = None,
    metric: Names | None = None,
    require: Names | None = None,
    seed: int | None = None,
    puzzle: StrPath | None = None,
    solution: bool = False,
    check_determinism: bool = False,
    trace: StrPath | None = None,
    slides: bool = False,
    include_logs: bool = False,
    max_time: Duration | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Run:
    """Runs a scenario once. In a notebook, the result shows the player.

        squall.run("raft", set={"nodes": 7}, fault="crash leader at 5s for 2s", seed=3)

    Without `out`, the first use of the player or the time series repeats the run to write them.
    `squall run --help` describes the options.
    """
    flags = options(json=True, set=overrides(set), fault=fault, seed=seed, puzzle=puzzle, solution=solution)
    flags += options(metric=metric, require=require, include_logs=include_logs)
    flags += _program_options(bin, allow_programs, env)
    command = Command.on(scenario, "run", flags + options(max_events=max_events, max_memory=max_memory))
    once = options(check_determinism=check_determinism, trace=trace, max_time=max_time, slides=slides)
    # A run that the clock stops would end elsewhere the second time.
    if out is None and max_time is None:
        reply = command.call(progress, once)
        return Run(reply, partial(_repeat, command, reply.document["fingerprint"], progress))
    with temporary_folder() as work:
        folder = work if out is None else Path(out)
        return Run(command.call(progress, once + options(out=folder)), RunFiles.read(folder))


def explore(
    scenario: Scenario,
    *,
    set: Settings | None = None,
    fault: Names | None = None,
    metric: Names | None = None,
    require: Names | None = None,
    seeds: Seeds | None = None,
    jobs: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Exploration:
    """Runs a scenario with many seeds.

        squall.explore("raft/leader-crash", seeds=1000)

    `squall explore --help` describes the options.
    """
    flags = options(metric=metric, require=require, seeds=seed_range(seeds))
    flags += _campaign_options(set, fault, jobs, max_events, max_memory)
    flags += _program_options(bin, allow_programs, env)
    return Exploration(*_campaign(Command.on(scenario, "explore", flags), out, progress))


def compare(
    *scenarios: Scenario,
    labels: Sequence[str] | None = None,
    set: Settings | None = None,
    fault: Names | None = None,
    vary: Variations | None = None,
    change: Settings | None = None,
    bad_days: bool = False,
    markdown: StrPath | None = None,
    seeds: Seeds | None = None,
    metric: Names | None = None,
    require: Names | None = None,
    gate: Names | None = None,
    baseline: str | int | None = None,
    precision: float | str | None = None,
    margin: float | str | None = None,
    seeds_max: int | None = None,
    junit: StrPath | None = None,
    slides: bool = False,
    jobs: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Comparison:
    """Runs candidates with the same seeds: several scenarios, the values of `vary`, or one comparison.

        squall.compare("raft/retry-storm", vary={"cluster.nodes": [3, 5, 7]}, seeds=100)
        squall.compare(before, after, labels=["before", "after"], gate="latency_ms_p99<=+5%")

    `labels` names the scenarios in the results. `squall compare --help` describes the other options.
    """
    flags = options(vary=variations(vary), seeds=seed_range(seeds), metric=metric, require=require, gate=gate)
    flags += options(baseline=baseline, precision=precision, margin=margin, seeds_max=seeds_max)
    flags += options(change=overrides(change), bad_days=bad_days, markdown=markdown)
    flags += options(junit=junit, slides=slides)
    flags += _campaign_options(set, fault, jobs, max_events, max_memory)
    flags += _program_options(bin, allow_programs, env)
    names = [operand(scenario) for scenario in scenarios if not isinstance(scenario, Mapping)]
    with temporary_folder() as work:
        if labels is None and len(names) == len(scenarios):
            command = Command("compare", flags, names)
        elif labels is None and len(scenarios) == 1:
            command = Command.on(scenarios[0], "compare", flags)
        else:
            command = Command.on(_comparison(scenarios, labels, work), "compare", flags)
        return Comparison(*_campaign(command, out, progress))


def sweep(
    scenario: Scenario,
    *,
    vary: Variations,
    set: Settings | None = None,
    fault: Names | None = None,
    seeds: Seeds | None = None,
    metric: Names | None = None,
    threshold: str | bool = False,
    tolerance: str | float | None = None,
    minimize: str | None = None,
    maximize: str | None = None,
    require: Names | None = None,
    pareto: Names | None = None,
    latin: int | None = None,
    design_seed: int | None = None,
    halving: bool = False,
    confirm: int | None = None,
    jobs: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Sweep:
    """Runs a scenario at many points. A value of `vary` is a list, or a range as a string.

        squall.sweep("raft/leader-crash", vary={"loss": "0%..20%"}, metric="latency_ms_p99")
        squall.sweep("raft/lease-clock-drift", vary={"ppm": "0..-600000"}, threshold="linearizable")

    `squall sweep --help` describes the options.
    """
    flags = options(vary=variations(vary), seeds=seed_range(seeds), metric=metric, require=require, pareto=pareto)
    flags += options(minimize=minimize, maximize=maximize, latin=latin, design_seed=design_seed)
    flags += options(threshold=threshold, tolerance=tolerance)
    flags += options(halving=halving, confirm=confirm)
    flags += _campaign_options(set, fault, jobs, max_events, max_memory)
    flags += _program_options(bin, allow_programs, env)
    return Sweep(*_campaign(Command.on(scenario, "sweep", flags), out, progress))


def hunt(
    scenario: Scenario,
    *,
    set: Settings | None = None,
    fault: Names | None = None,
    runs: int | None = None,
    max_time: Duration | None = None,
    seed: int | None = None,
    by: str | None = None,
    keep_settings: bool = False,
    exhaustive: int | None = None,
    first: bool = False,
    jobs: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
    for_: Duration | None = None,
) -> Hunt:
    """Searches for rare failures. With `out`, the "file" of each failure is a scenario that repeats it.

        found = squall.hunt("raft/forgotten-vote", max_time="60s", first=True, out="failures")
        squall.run(found["failures"][0]["file"])

    `squall hunt --help` describes the options. `for_` is another name for `max_time`.
    """
    if max_time is not None and for_ is not None:
        raise TypeError("hunt() takes max_time or for_, not both")
    max_time = for_ if max_time is None else max_time
    flags = options(runs=runs, max_time=max_time, seed=seed, by=by, keep_settings=keep_settings)
    flags += options(exhaustive=exhaustive, first=first)
    flags += _campaign_options(set, fault, jobs, max_events, max_memory)
    flags += _program_options(bin, allow_programs, env)
    result = Hunt(*_campaign(Command.on(scenario, "hunt", flags), out, progress))
    if out is None:
        for failure in result["failures"]:
            failure["file"] = None
    return result


def check(
    *files: StrPath,
    model: str | None = None,
    format: str | None = None,
    initial: str | int | None = None,
    nil_reads: str | None = None,
    consistency: Names | None = None,
    anomalies: Names | None = None,
    assume: Names | None = None,
    total: int | None = None,
    allow_negative: bool = False,
    settle: Duration | None = None,
    versions: int | None = None,
    age: Duration | None = None,
    configurations: int | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Check:
    """Checks recorded histories, such as Jepsen's.

        squall.check("history.edn", model="register")

    `squall check --help` describes the options.
    """
    flags = options(json=True, model=model, format=format, initial=initial, nil_reads=nil_reads)
    flags += options(consistency=consistency)
    flags += options(anomalies=anomalies, assume=assume, total=total, allow_negative=allow_negative, settle=settle)
    flags += options(versions=versions, age=age, configurations=configurations, out=out)
    return Check(Command("check", flags, [operand(file) for file in files]).call(progress))


def capacity(
    scenario: Scenario,
    *,
    set: Settings | None = None,
    fault: Names | None = None,
    require: Names | None = None,
    healthy: bool = False,
    seeds: Seeds | None = None,
    jobs: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    bin: StrPath | None = None,
    allow_programs: bool = False,
    env: Mapping[str, str] | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Capacity:
    """Finds the highest load that meets an objective, healthy and after each single failure.

        squall.capacity("shop.yaml", require="latency_ms_p99<=1s").to_pandas()

    `squall capacity --help` describes the options.
    """
    flags = options(require=require, healthy=healthy, seeds=seed_range(seeds), out=out)
    flags += _campaign_options(set, fault, jobs, max_events, max_memory)
    flags += _program_options(bin, allow_programs, env)
    return Capacity(Command.on(scenario, "capacity", flags).call(progress))


def import_(
    *inputs: StrPath,
    sampling: float | str | None = None,
    out: StrPath | None = None,
    force: bool = False,
    progress: ProgressOption = True,
) -> Import:
    """Builds a scenario from traces, metrics and manifests. The command is `squall import`.

        shop = squall.import_("traces.jsonl", "metrics.prom", "k8s/", sampling="10%")
        squall.capacity(shop.scenario)

    `squall import --help` describes the options.
    """
    flags = options(json=True, sampling=sampling, out=out, force=force)
    reply = Command("import", flags, [operand(name) for name in inputs]).call(progress)
    if out is not None:
        return Import(reply, show(Path(out).absolute()))
    with temporary_folder() as work:
        (work / "imported.yaml").write_bytes(reply.document["scenario"].encode())
        return Import(reply, show(work / "imported.yaml"))


def validate(
    scenario: Scenario,
    *,
    against: StrPath | Sequence[StrPath],
    set: Settings | None = None,
    fault: Names | None = None,
    tolerance: float | str | None = None,
    p99_tolerance: float | str | None = None,
    route: Names | None = None,
    keep_load: bool = False,
    sampling: float | str | None = None,
    metric: str | None = None,
    service: str | None = None,
    seeds: int | None = None,
    max_events: int | None = None,
    max_memory: str | None = None,
    out: StrPath | None = None,
    progress: ProgressOption = True,
) -> Validation:
    """Simulates a recorded period, and compares each route with traces or Prometheus histograms.

        assert squall.validate("shop.yaml", against="tuesday.jsonl")

    `squall validate --help` describes the options.
    """
    flags = options(against=against, tolerance=tolerance, p99_tolerance=p99_tolerance, route=route, seeds=seeds)
    flags += options(keep_load=keep_load, sampling=sampling, metric=metric, service=service, out=out)
    flags += _campaign_options(set, fault, None, max_events, max_memory)
    return Validation(Command.on(scenario, "validate", flags).call(progress))


def show(scenario: Scenario) -> dict[str, Any]:
    """Returns a scenario or a comparison as a dict, which you can edit and pass to the other functions."""
    return Command.on(scenario, "show", options(json=True)).call(progress=False).document


def _repeat(command: Command, fingerprint: str, progress: ProgressOption) -> RunFiles:
    with temporary_folder() as folder:
        if command.call(progress, options(out=folder)).document["fingerprint"] != fingerprint:
            raise SquallError("the scenario's file has changed since this run; call squall.run() again")
        return RunFiles.read(folder)


def _campaign_options(
    settings: Settings | None, fault: Names | None, jobs: int | None, max_events: int | None, max_memory: str | None
) -> list[str]:
    flags = options(json=True, set=overrides(settings), fault=fault)
    return flags + options(jobs=jobs, max_events=max_events, max_memory=max_memory)


def _campaign(command: Command, out: StrPath | None, progress: ProgressOption) -> tuple[Reply, bytes | None, list[str]]:
    """Runs a campaign, and also returns its table of runs and the charts of its curves."""
    with temporary_folder() as work:
        folder = work if out is None else Path(out)
        reply = command.call(progress, options(out=folder))
        return reply, read_if_present(folder / "runs.csv"), read_charts(folder)


def _comparison(scenarios: Sequence[Scenario], labels: Sequence[str] | None, folder: Path) -> dict[str, Any]:
    """Returns a comparison of the scenarios. It can only name them, so each dict becomes a file in `folder`."""
    if labels is not None and (isinstance(labels, str) or len(labels) != len(scenarios)):
        raise TypeError(f"labels must be a list of {len(scenarios)} strings, one for each scenario, found {labels!r}")
    candidates = []
    for index, scenario in enumerate(scenarios):
        if isinstance(scenario, Mapping):
            label = f"scenario {index + 1}"
            path = folder / f"{label}.json"
            path.write_bytes(to_json(_with_absolute_paths(scenario), indent=2).encode())
            name = str(path)
        else:
            label = name = operand(scenario)
        candidates.append({"label": label if labels is None else labels[index], "scenario": name})
    return {"description": "A comparison from Python", "candidates": candidates}


def _with_absolute_paths(value: object) -> object:
    """Returns a copy that finds its tables from any folder. A scenario's file names them relative to itself."""
    if isinstance(value, Mapping):
        return {
            key: Path(item).absolute()
            if key == "ReplayCsv" and isinstance(item, (str, Path))
            else _with_absolute_paths(item)
            for key, item in value.items()
        }
    return [_with_absolute_paths(item) for item in value] if isinstance(value, (list, tuple)) else value


def _program_options(bin: StrPath | None, allow_programs: bool, env: Mapping[str, str] | None) -> list[str]:
    variables = [f"{name}={value}" for name, value in (env or {}).items()]
    return options(bin=bin, allow_programs=allow_programs, env=variables)
