"""The law that Python and the command line agree on a run. `tests/agreement/` extends it to Rust."""

import json
import subprocess
import warnings
from typing import Any, NamedTuple, Optional

import pytest

import squall

SMALL = "solo/restart"
IDLE_FAULT = {"faults+": '(when: On(event: Mark("hedged")), fault: Pause)'}
UNUSUAL = {"model": "Raft(heartbeat: 1s)", "checks": "[Linearizable]"}
IMPOSSIBLE = {"checks": '[Metric("availability", 0, 0.01)]'}
EXPECTS_FAILURE = {"expect": 'Violates(check: "metric availability", share: ("100%", "100%"))'}
OVERLOAD = {"load.front": "300/s", "run.duration": "3s"}


class Case(NamedTuple):
    settings: dict[str, str]
    verdict: str
    caveat: Optional[str] = None
    scenario: str = SMALL


CASES = {
    "pass": Case({}, "pass"),
    "failure": Case(IMPOSSIBLE, "fail"),
    "expected failure": Case(IMPOSSIBLE | EXPECTS_FAILURE, "fail"),
    "missing failure": Case({"checks": '[Metric("availability", 0.01, 1)]'} | EXPECTS_FAILURE, "pass"),
    "never fired": Case({"checks": '[Sometimes("hedged")]'}, "unknown"),
    "limit": Case({"run.limits.events": "20"}, "unknown", "limit"),
    "idle fault": Case(IDLE_FAULT, "unknown", "fault_never_injected"),
    "bounds": Case(OVERLOAD, "unknown", "unfinished_work", "service/m-m-1"),
}


def command_line(case: Case, *words: str) -> tuple[bool, dict[str, Any]]:
    flags = [f"--set={path}={value}" for path, value in case.settings.items()]
    ended = subprocess.run([squall.find_binary(), *words, case.scenario, "--json", *flags], capture_output=True)
    return ended.returncode == 0, json.loads(ended.stdout)


@pytest.mark.parametrize("case", CASES.values(), ids=list(CASES))
def test_a_run_agrees(case: Case) -> None:
    ok, expected = command_line(case, "run", "--seed=2")
    result = squall.run(case.scenario, set=case.settings, seed=2)
    assert (result.verdict, result.ok, result.json) == (case.verdict, ok, expected)
    assert (result.metrics, result.caveats) == (expected["metrics"], expected["caveats"])
    assert case.caveat is None or case.caveat in [caveat["kind"] for caveat in result.caveats]
    assert result["bounds"] or case.settings != OVERLOAD
    assert all(item["detail"] in repr(result) for item in expected["checks"] + expected["caveats"])


@pytest.mark.parametrize("case", CASES.values(), ids=list(CASES))
def test_an_exploration_agrees(case: Case) -> None:
    ok, expected = command_line(case, "explore", "--seeds=2")
    result = squall.explore(case.scenario, set=case.settings, seeds=2)
    # A campaign that misses its expected failure is no pass.
    verdict = "unknown" if case.verdict == "pass" and not ok else case.verdict
    assert (result.verdict, result.ok, result.caveats) == (verdict, ok, expected["caveats"])
    assert (result["metrics"], result["fingerprint"]) == (expected["metrics"], expected["fingerprint"])


def test_a_passing_assertion_shows_each_caveat_once() -> None:
    plain, doubtful = squall.run(SMALL), squall.run(SMALL, set=UNUSUAL)
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("always")
        assert plain and doubtful
        assert doubtful
    assert [(item.category, item.filename) for item in shown] == [(squall.CaveatWarning, __file__)]
    assert doubtful.caveats[0]["detail"] in str(shown[0].message)


def test_a_fault_that_is_left_to_chance_causes_no_warning() -> None:
    faults = ["(when:At(1s),target:All,fault:Pause,duration:50ms)", "(when:At(1s),fault:Pause,probability:2%)"]
    result = squall.run(SMALL, set={"faults": f"[{','.join(faults)}]"})
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("always")
        assert result
    assert ([caveat["kind"] for caveat in result.caveats], shown) == (["fault_never_injected"], [])


def test_a_caveat_is_no_error_where_warnings_are() -> None:
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("error")
        assert squall.run(SMALL, set=UNUSUAL)
    assert [item.category for item in shown] == [squall.CaveatWarning]
