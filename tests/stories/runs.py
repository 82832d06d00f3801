"""Makes seeded scenarios, and asks the binary about them."""

import hashlib
import json
import random
import re
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

Json = dict[str, Any]
TIMEOUT_S = 120
UNITS = {"ns": 1, "us": 1e3, "µs": 1e3, "ms": 1e6, "s": 1e9, "min": 6e10, "m": 6e10, "h": 36e11}
SHAPES = ["Isolate", "Shatter", "Halves", "Minority", "Bridge", "MajoritiesRing", "Outbound", "Inbound"]


def nanos(text: str) -> int:
    return round(sum(float(number) * UNITS[unit] for number, unit in re.findall(r"([\d.]+) ?([a-zµ]+)", text)))


class Broken(Exception):
    """The binary panics, hangs or refuses."""


class Refused(Broken):
    """The binary cannot run its input."""


@dataclass
class Squall:
    """The binary with one seed. It remembers its answers."""

    binary: str
    folder: Path
    seed: int = 1
    answers: dict[tuple[str, ...], str] = field(default_factory=dict)

    def call(self, *args: str) -> str:
        if args not in self.answers:
            try:
                done = subprocess.run([self.binary, *args], capture_output=True, text=True, timeout=TIMEOUT_S)
            except subprocess.TimeoutExpired as error:
                raise Broken(str(error)) from error
            if done.returncode not in (0, 1):
                problem = f"`{' '.join(args)}` exits with {done.returncode}: {done.stdout[-300:]} {done.stderr[-600:]}"
                raise (Refused if done.returncode == 2 else Broken)(problem)
            self.answers[args] = done.stdout
        return self.answers[args]

    def on(self, command: str, path: str, *args: str) -> str:
        return self.call(command, path, "--seed", str(self.seed), "--allow-programs", *args)

    def json(self, command: str, path: str, *args: str) -> Json:
        return dict(json.loads(self.on(command, path, "--json", *args)))

    def show(self, path: str) -> Json:
        return dict(json.loads(self.call("show", path, "--json", "--allow-programs")))

    def save(self, text: str, suffix: str) -> str:
        path = self.folder / f"{hashlib.sha256(text.encode()).hexdigest()[:8]}.{suffix}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)


def programs(scenario: Json) -> list[str]:
    return re.findall(r'"(?:bin|command)": "([^ "]+)', json.dumps(scenario["model"]))


def sources(squall: Squall, only: str) -> dict[str, Json]:
    """Returns the museum and the planted bugs that can run here."""
    library = json.loads(squall.call("list", "scenarios", "--json"))["items"]
    files = [*Path("tests/stories").glob("planted/*.yaml"), *Path("tests/stories").glob("cases/*.ron")]
    # The bugs of real servers need certain versions, so the sample would differ between machines.
    names = [item["name"] for item in library if "bug" in item["tags"] and "server" not in item["tags"]]
    names += sorted(map(str, files))
    found = {name: squall.show(name) for name in names if only in name}
    for name, scenario in list(found.items()):
        if missing := [one for one in programs(scenario) if not (shutil.which(one) or Path(one).exists())]:
            print(f"skipping {name}: {missing[0]} is missing")
            del found[name]
    return found


def extra_fault(draw: random.Random, scenario: Json, nodes: list[str]) -> Json:
    length = nanos(scenario.get("run", {}).get("duration", "10s"))

    def part(low: float, high: float) -> str:
        return f"{1 + round(length * draw.uniform(low, high) / 1e6)}ms"

    crash = {"Crash": draw.choice(["KeepAll", "KeepAll", "LoseUnsynced", "LoseUnsynced", "Torn", "Wipe"])}
    split = {"Partition": {"shape": draw.choice(SHAPES), "clients": draw.random() < 0.2}}
    share, delay = f"{draw.randint(5, 60)}%", f"{draw.randint(2, 200)}ms"
    others = ["Pause", {"Loss": share}, {"Duplicate": share}, {"Delay": delay}, {"Slow": {"extra": "3ms"}}]
    return {
        "when": {"At": part(0.02, 0.9)} if draw.random() < 0.7 else {"Every": {"gap": part(0.15, 0.4)}},
        "target": {"Nodes": draw.sample(nodes, min(len(nodes), draw.choice([1, 1, 2])))},
        "fault": draw.choice([crash, crash, split, split, *others]),
        "duration": part(0.01, 0.2),
    }


def vary(squall: Squall, name: str, scenario: Json, draw: random.Random) -> Json:
    """Adds up to three faults."""
    nodes = [node["node"] for node in squall.json("replay", name, "--at", "0s")["nodes"]]
    extra = [extra_fault(draw, scenario, nodes) for _ in range(draw.randint(0, 3))]
    return scenario | {"faults": scenario.get("faults", []) + extra}
