"""Checks that stories do not blame a fault that only shifts the timing.

The scenarios in `calm` fail in only some seeds, and have no request and no fault in their first three seconds. A short
fault in the first second changes which seeds fail, but is the cause of none. Repeating a trial cannot show that,
because the failure does end without the fault.
"""

import argparse
import itertools
import os
import random
import re
import shutil
import sys
from pathlib import Path

from runs import Json, Squall, nanos

CALM = nanos("2s")
STOPS = ["Crash(KeepAll)", "Crash(LoseUnsynced)", "Crash(LoseUnsynced)", "Pause"]
NETWORK_FAULTS = ["Partition(shape: Isolate)", 'Loss("50%")', 'Delay("30ms")', 'Duplicate("50%")']
EVENTS = ['Sends("vote")', 'Sends("vote")', 'Sends("vote reply")', "Syncs"]
# The kinds of finding that name a fault, or the harm that it does.
HARMS = ("fault", "forgotten_state", "unsynced_write", "lost_message", "late_message", "duplicate")
SEEDS = 300
# At most this share of the stories may blame the harmless fault, and one in any case.
BLAMED_MAX = 0.02


def harmless_fault(draw: random.Random, has_elections: bool) -> str:
    """Most faults of a cluster with elections hit a node in its first one, where it has something to lose."""
    when = f'At("{draw.randint(50, 900)}ms"), target: One'
    fault = draw.choice(STOPS + NETWORK_FAULTS)
    if has_elections and draw.random() < 0.7:
        when = f"On(event: {draw.choice(EVENTS)}, times: 1), target: Cause"
        fault = draw.choice(STOPS)
    return f'faults+=(when: {when}, fault: {fault}, duration: "{draw.randint(20, 400)}ms")'


def blames(story: Json, cause: Json) -> bool:
    """Returns whether a cause is a harm of the calm time, or rests on a trial that changes something then."""
    times = [re.search(r"at (\d+\.\d{3} s)", story["trials"][index]["text"]) for index in cause["trials"]]
    is_tested = any(time and nanos(time[1]) < CALM for time in times)
    return is_tested or (cause["kind"] in HARMS and cause["at"] < CALM)


def tell(binary: str, path: str, draw: random.Random) -> tuple[Json, str] | None:
    """Returns the story of a failing run with a harmless fault, and its command."""
    fault = harmless_fault(draw, "Raft" in Squall(binary, Path()).show(path)["model"])
    first = draw.randrange(1_000_000)
    for seed in range(first, first + SEEDS):
        squall = Squall(binary, Path(), seed)
        if squall.json("run", path, "--set", fault)["verdict"] == "fail":
            story = squall.json("diagnose", path, "--set", fault, "--brief", "--jobs", "1")
            return story, f"{binary} diagnose {path} --seed {seed} --set '{fault}'"
    return None


def main() -> str | int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--squall", required=True, help="the binary")
    parser.add_argument("--runs", type=int, required=True, help="number of stories")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    binary = os.path.abspath(shutil.which(args.squall) or args.squall)
    os.chdir(Path(__file__).resolve().parents[2])
    draw = random.Random(args.seed)
    paths = itertools.cycle(sorted(map(str, Path("tests/stories/calm").glob("*.ron"))))
    blamed = explained = 0
    for path in itertools.islice(paths, args.runs):
        if (told := tell(binary, path, draw)) is None:
            return f"{path} fails in none of {SEEDS} seeds"
        story, command = told
        wrong = [cause["text"] for cause in story["causes"] if blames(story, cause)]
        blamed += bool(wrong)
        explained += len(story["causes"]) > len(wrong)
        print("".join(f"BLAMED: {text}\n  {command}\n" for text in wrong), end="", flush=True)
    print(f"{blamed} of {args.runs} stories blame a harmless fault, and {explained} name another cause")
    if explained * 2 < args.runs:
        return "most stories name no cause, so they cannot blame one"
    return int(blamed > max(1, BLAMED_MAX * args.runs))


if __name__ == "__main__":
    sys.exit(main())
