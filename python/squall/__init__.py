"""Squall, a deterministic simulator for distributed systems.

Each function runs the command of the same name, and returns its result:

    result = squall.compare("raft/retry-storm", vary={"cluster.nodes": [3, 5, 7]}, seeds=100)
    result.to_pandas()                      # one row per candidate and seed
    squall.run("raft/minority-partition")   # shows the player in a notebook
"""

from ._arguments import Scenario
from ._binary import find_binary
from ._commands import capacity, check, compare, explore, hunt, import_, run, show, sweep, validate
from ._errors import CaveatWarning, InputError, InternalError, SquallError
from ._planning import Capacity, Import, Validation
from ._progress import Progress
from ._results import Check, Comparison, Exploration, Hunt, Result, Run, Sweep, Verdict

__all__ = [
    "Capacity",
    "CaveatWarning",
    "Check",
    "Comparison",
    "Exploration",
    "Hunt",
    "Import",
    "InputError",
    "InternalError",
    "Progress",
    "Result",
    "Run",
    "Scenario",
    "SquallError",
    "Sweep",
    "Validation",
    "Verdict",
    "capacity",
    "check",
    "compare",
    "explore",
    "find_binary",
    "hunt",
    "import_",
    "run",
    "show",
    "sweep",
    "validate",
]
