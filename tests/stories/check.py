"""Checks that no claim of `squall diagnose` is false, on failing runs under random extra faults."""

import argparse
import gc
import itertools
import json
import os
import random
import re
import shutil
import sys
import time
from collections import Counter, deque
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

import leader_rules
import message_rules
import node_rules
from claims import Claim
from events import NEVER, NODE, TIME, Run
from runs import Broken, Json, Refused, Squall, programs, sources, vary
from trials import ends_as_said, observed_part, phrase, trial_errors, verdict

RULES = leader_rules.RULES | message_rules.RULES | node_rules.RULES
KEPT = Path("target/stories")
EVENTS_MAX = 80_000
# A run of processes costs as much as ten of a model, so each takes part in one of this many rounds.
PROGRAM_ROUNDS = 3
CORRUPTIONS = ["time", "node", "count", "reason", "crash", "trial result", "trial fault", "uncited trial"]


@dataclass
class Report:
    name: str
    fingerprint: str = ""
    seconds: float = 0
    tally: Counter[str] = field(default_factory=Counter)
    errors: list[str] = field(default_factory=list)


def failure_time(run: Run, story: Json) -> int:
    """Returns the end of the witness. A failure without a key or an element may be one of the whole run."""
    if story["failure"]["key"] is None and story["failure"]["element"] is None:
        return int(run.result["simulated_ns"])
    calls = [run.kinds["invoke"][index] for index in verdict(run.result, story)["witness"]["entries"]]
    # A witness of one update says that its value is lost or repeated by the end of the run.
    is_update = len(calls) == 1 and ": read" not in calls[0].text
    return NEVER if is_update else max(run.ends.get(call.operation, call).at for call in calls)


def errors(run: Run, story: Json, item: Json, tally: Counter[str]) -> list[str]:
    """Judges a trial or a finding."""
    if "result" in item:
        is_whole = ends_as_said(run, story, item["result"], run.squall.save(item["scenario"], "ron")) is not None
        tally.update(["trials repeated", f"trial: {item['result']}|{'whole' if is_whole else 'part'}"])
        return list(trial_errors(run, story, item))
    if not item["events"] or not all(line in run.line for line in item["events"]):
        return ["it cites no event, or one that does not exist"]
    if (text := observed_part(story, item)) is None:
        return ["it does not agree with the trials that it cites"]
    claim = Claim(run, item, text)
    found = list(claim.errors(RULES))
    tally.update(["findings", f"{item['kind']}|{claim.depth()}"])
    if item in story["causes"] and item["at"] > failure_time(run, story):
        found.append("this cause is later than the failure")
    return found


def corruptions(run: Run, story: Json, item: Json) -> Iterator[tuple[str, Json]]:
    """Yields false versions of a true trial or finding."""
    text = item["text"]
    if "result" in item:
        wrong = "remains" if item["result"] in ("gone", "shifted", "timing") else "gone"
        said = text.replace(phrase(story, item["result"]), phrase(story, wrong))
        yield "trial result", item | {"result": wrong, "text": said}
        for other in story["trials"]:
            if other["text"] != text and other["result"] == item["result"] and " s (" in text:
                yield "trial fault", other | {"text": text}
        return
    if item["trials"]:
        yield "uncited trial", item | {"trials": []}
    near = Claim(run, item, text).near
    stranger = min(run.nodes - near.whos() - near.peers(), default="n99")
    edits = {
        # A bound or a role may well hold a little later too.
        "time": re.sub(
            rf"(?<!before )\b{TIME}(?! to \S+ s and does not| and does not)",
            lambda time: f"{float(time[0][:-2]) + 0.777:.3f} s",
            text,
            count=1,
        ),
        "node": re.sub(rf"^{NODE}(?= (sends|answers|acknowledges|becomes|reports|receives) )", stranger, text),
        "count": re.sub(r"\d+(?= times from| attempts)", lambda count: f"{count[0]}0", text, count=1),
        "reason": re.sub("the network is split|the receiver is down", "the network drops it", text),
        "crash": re.sub(r"loses power( \(torn writes\))?", "is killed", text),
    }
    yield from ((name, item | {"text": edit}) for name, edit in edits.items() if edit != text)


def judge(run: Run, story: Json, draw: random.Random, report: Report) -> None:
    false: list[tuple[str, Json]] = []
    for item in story["trials"] + story["story"] + [one for one in story["causes"] if one not in story["story"]]:
        if found := errors(run, story, item, report.tally):
            report.errors.append(f"FALSE {item.get('kind', 'trial')}: {item['text']}\n  why: {'; '.join(found)}")
        else:
            false += corruptions(run, story, item)
    draw.shuffle(false)
    for name, item in dict(false).items():
        if errors(run, story, item, Counter()):
            report.tally[f"corruptions rejected: {name}"] += 1
        else:
            report.errors.append(f"MISSED corruption: {item['text']}\n  why: this test accepts a wrong {name}")


def examine(binary: str, name: str, scenario: Json, seed: int, turn: int) -> Report:
    """Makes one run and checks its story. In the first round, a planted bug runs as it is."""
    draw, report = random.Random(f"{name} {seed} {turn}"), Report(name)
    is_plain, path = turn == 0 and Path(name).exists(), name
    own_seed = scenario.get("seed", 1) if is_plain else draw.randrange(1, 10_000)
    squall = Squall(binary, KEPT / f"{Path(name).stem}-{seed}-{turn}", own_seed)
    try:
        path = name if is_plain else squall.save(json.dumps(vary(squall, name, scenario, draw)), "json")
        try:
            result = squall.json("run", path, "--max-events", str(EVENTS_MAX))
            skip = "too long" if result["events"] >= EVENTS_MAX else "" if result["verdict"] == "fail" else "no failure"
        except Refused:
            if is_plain:
                raise
            skip = "refused"
        if skip:
            report.tally[f"skipped: {skip}"] += 1
        else:
            began = time.monotonic()
            story = squall.json("diagnose", path, "--brief", "--jobs", "1")
            report.seconds = time.monotonic() - began
            judge(Run(squall, path, result), story, draw, report)
            report.fingerprint = result["fingerprint"]
    except Broken as error:
        report.errors.append(f"BROKEN {name}\n  why: {error}")
    command = f"{binary} diagnose {path} --seed {own_seed} --brief --allow-programs"
    report.errors = [f"{error}\n  {command}" for error in report.errors]
    if not report.errors:
        shutil.rmtree(squall.folder, ignore_errors=True)
    return report


def campaign(binary: str, args: argparse.Namespace) -> Iterator[Report]:
    """Yields reports in an order that the number of jobs does not change."""
    found = list(sources(Squall(binary, KEPT), args.only).items())
    random.Random(args.seed).shuffle(found)
    # Frequent garbage collection would take much of the time of loading a trace.
    with ProcessPoolExecutor(args.jobs, initializer=gc.set_threshold, initargs=(1_000_000,)) as pool:
        futures = (
            pool.submit(examine, binary, name, scenario, args.seed, turn // period)
            for turn in range(args.runs * 20)
            for place, (name, scenario) in enumerate(found)
            for period in [PROGRAM_ROUNDS if programs(scenario) else 1]
            if (turn + place) % period == 0
        )
        pending = deque(itertools.islice(futures, 2 * args.jobs - 1))
        while pending:
            yield pending.popleft().result()
            pending.extend(itertools.islice(futures, 1))


def print_tally(tally: Counter[str], checked: list[Report]) -> None:
    print("\nHow much of each text a rule judged for its meaning; the rest had only the generic checks:")
    print(f"{'':20}{'whole':>8}{'part':>8}{'none':>8}")
    for kind in sorted({key.split("|")[0] for key in tally if "|" in key}):
        print(f"{kind:20}" + "".join(f"{tally[f'{kind}|{depth}']:8}" for depth in ("whole", "part", "generic")))
    print(f"{len(checked):6} distinct failing runs of {len({report.name for report in checked})} scenarios")
    print("\n".join(f"{count:6} {key}" for key, count in sorted(tally.items()) if "|" not in key))
    for report in sorted(checked, key=lambda report: -report.seconds)[:3]:
        print(f"{report.seconds:6.1f} s for a story of {report.name}")


def main() -> str | int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--squall", required=True, help="the binary")
    parser.add_argument("--runs", type=int, required=True, help="number of distinct failing runs")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--only", default="", help="only scenarios whose name contains this")
    args = parser.parse_args()
    binary = os.path.abspath(shutil.which(args.squall) or args.squall)
    os.chdir(Path(__file__).resolve().parents[2])
    tally = Counter({"errors": 0})
    checked: dict[str, Report] = {}
    for report in campaign(binary, args):
        if report.fingerprint not in checked:
            tally.update(report.tally, errors=len(report.errors))
            print("".join(f"{error}\n" for error in report.errors), end="", flush=True)
            checked |= {report.fingerprint: report} if report.fingerprint else {}
        if len(checked) >= args.runs:
            break
    print_tally(tally, list(checked.values()))
    untried = [name for name in CORRUPTIONS if not tally[f"corruptions rejected: {name}"]]
    if len(checked) < args.runs:
        return f"only {len(checked)} distinct runs fail"
    if untried == CORRUPTIONS or (untried and args.runs >= 40 and not args.only):
        return f"no corruption of these kinds was rejected: {', '.join(untried)}"
    return int(tally["errors"] > 0)


if __name__ == "__main__":
    sys.exit(main())
