"""Each function, against the real binary."""

import inspect
import json
import re
import subprocess
import sys
from datetime import timedelta
from pathlib import Path

import numpy
import pytest

import squall

SMALL = "lesson/retry-storm"
FIXED = {"model.users.calls[0].policies[0].Retry.attempts": 1}


def command_line(*words: str) -> str:
    return subprocess.run([squall.find_binary(), *words], capture_output=True, text=True).stdout


def write_history(name: str, value_read: int) -> str:
    steps = [("invoke", "write", 1), ("ok", "write", 1), ("invoke", "write", 2), ("ok", "write", 2)]
    steps += [("invoke", "read", "nil"), ("ok", "read", value_read)]
    Path(name).write_text("".join(f"{{:process 0 :type :{t} :f :{f} :value {v}}}\n" for t, f, v in steps))
    return name


def test_the_example_of_the_manual() -> None:
    result = squall.compare("raft/retry-storm", vary={"cluster.nodes": [3, 5, 7]}, seeds=2)
    table = result.to_pandas()
    assert sorted(zip(table["cluster_nodes"], table["seed"])) == [(n, seed) for n in (3, 5, 7) for seed in (1, 2)]
    for label, mean in table.groupby("candidate")["availability"].mean().items():
        assert result["metrics"]["availability"]["candidates"][label]["mean"] == pytest.approx(mean)


def test_run_returns_the_document_of_the_command_line() -> None:
    result = squall.run(SMALL, seed=0, set={"run.duration": timedelta(seconds=12.5)})
    assert result.json == json.loads(command_line("run", SMALL, "--seed=0", "--set=run.duration=12500ms", "--json"))
    assert result["seed"] == 0


def test_a_failed_check_is_a_result() -> None:
    expected, unexpected = squall.run(SMALL), squall.run(SMALL, set={"expect": "Holds"})
    assert (expected.verdict, expected.ok, bool(expected)) == ("fail", True, True)
    assert (unexpected.verdict, unexpected.ok, bool(unexpected)) == ("fail", False, False)
    assert repr(unexpected).startswith(f"{SMALL} with seed 1: fail (not as expected)\n  live: fail")


def test_names_paths_and_dicts_give_the_same_run() -> None:
    Path("-a b,'c.ron").write_text(command_line("show", SMALL))
    Path("-").write_text(command_line("show", SMALL))
    forms = [SMALL, "-a b,'c.ron", Path("-a b,'c.ron"), Path("-"), squall.show(SMALL)]
    assert len({squall.run(form)["fingerprint"] for form in forms}) == 1


def test_python_values_equal_their_ron() -> None:
    def fingerprint(settings: dict) -> str:
        return squall.run(SMALL, set=settings)["fingerprint"]

    python = {"faults[0].fault": {"Slow": {"factor": numpy.float64(2)}}, "checks": [], "expect": "Holds"}
    ron = {"faults[0].fault": "Slow(factor: 2.0)", "checks": "[]", "expect": "Holds"}
    assert fingerprint(python) == fingerprint(ron) != fingerprint({})


@pytest.mark.parametrize("text", ["--json", "a, b", 'it\'s "so" (é', "a=b \\"])
def test_text_stays_text(text: str) -> None:
    settings = {"description": text, "captions[0].text": text}
    copy = Path("copy.ron")
    copy.write_text(command_line("show", SMALL))
    result = squall.compare(SMALL, copy, labels=[text, "other"], set=settings, seeds=2, gate="availability>=-0.5")
    assert [candidate["label"] for candidate in result["candidates"]] == [text, "other"]
    assert list(result.to_pandas()["candidate"].unique()) == [text, "other"]
    squall.run(SMALL, set={"description": text}, out="-out")
    assert json.loads(Path("-out/record.json").read_text(encoding="utf-8"))["about"] == text


def test_varied_values_may_hold_commas() -> None:
    faults = [{"Slow": {"factor": 2}}, "Slow(factor: 3.0)"]
    vary = {
        "faults[0].fault": faults,
        "faults[0].duration": ['Uniform(min: "1s", max: "2s")'],
        "captions[0].text": ["a, b"],
    }
    assert len(squall.compare(SMALL, vary=vary, seeds=2)["candidates"]) == 2


def test_compare_takes_several_dicts() -> None:
    slow, fast = squall.show(SMALL), squall.show(SMALL)
    fast["model"]["Service"]["services"]["shop"]["workers"] = 8
    table = squall.compare(slow, fast, seeds=range(5, 7)).to_pandas()
    assert sorted(table[["candidate", "seed", "verdict"]].values.tolist()) == [
        ["scenario 1", 5, "fail"],
        ["scenario 1", 6, "fail"],
        ["scenario 2", 5, "pass"],
        ["scenario 2", 6, "pass"],
    ]
    gated = squall.compare(fast, SMALL, labels=["new", "old"], gate="availability>=-0.01", seeds=6)
    assert (gated.verdict, gated["baseline"]) == ("fail", "new")


def test_dicts_read_tables_in_the_working_directory() -> None:
    Path("arrivals.csv").write_text("0.1\n0.2\n0.3\n")
    one = {"model": {"Solo": {"durable": True}}, "cluster": {"nodes": 1}, "run": {"duration": "1s"}}
    one["clients"] = [
        {"count": 1, "load": {"ReplayCsv": "arrivals.csv"}, "workload": {"operations": {"Read": 1}, "keys": 1}}
    ]
    assert squall.run(one).metrics["operations"] == 3
    other = {**one, "run": {"duration": "2s"}}
    assert set(squall.compare(one, other, seeds=2).to_pandas()["operations"]) == {3}


def test_compare_takes_a_comparison_as_a_dict() -> None:
    comparison = squall.show("compare/jitter")
    comparison["candidates"] = comparison["candidates"][:2]
    result = squall.compare(comparison, seeds=2, precision=0)
    assert [item["label"] for item in result["candidates"]] == [item["label"] for item in comparison["candidates"]]


def test_explore() -> None:
    result = squall.explore(SMALL, seeds=3)
    assert (result.verdict, result.ok, list(result.to_pandas()["seed"])) == ("fail", True, [1, 2, 3])
    assert "seed 3: live" in repr(result)
    assert squall.explore(SMALL, seeds=3, set=FIXED).verdict == "pass"


def test_sweep_takes_ranges_and_arrays() -> None:
    vary = {"faults[0].duration": "1s..3s:2", "model.services.shop.workers": numpy.array([1, 8])}
    result = squall.sweep(SMALL, vary=vary, maximize="availability", seeds=2, set={"checks": [], "expect": "Holds"})
    assert (result.verdict, len(result.to_pandas())) == ("pass", 8)
    assert "workers=8" in result["best"]
    assert result.conclusions[0] in repr(result)


def test_a_failure_of_a_hunt_is_a_scenario() -> None:
    found = squall.hunt("lesson/quorum-stale-read", first=True, runs=100, out="found")
    assert (found.verdict, len(found.to_pandas())) == ("fail", found["runs"])
    assert squall.run(found["failures"][0]["file"]).verdict == "fail"
    assert squall.hunt("lesson/quorum-stale-read", first=True, runs=100)["failures"][0]["file"] is None


def test_check() -> None:
    fresh, stale = write_history("-fresh.edn", 2), write_history("stale one.edn", 1)
    assert squall.check(fresh, model="register", initial=-1).verdict == "pass"
    result = squall.check(fresh, Path(stale))
    assert result.verdict == "fail"
    assert result.to_pandas()[["file", "verdict"]].values.tolist() == [[fresh, "pass"], [stale, "fail"]]
    with pytest.raises(squall.InputError, match="missing.edn"):
        squall.check(fresh, "missing.edn")


def test_the_time_series_is_that_of_the_run_even_if_its_input_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    stored = squall.run(SMALL, out="out").to_pandas()
    scenario = squall.show(SMALL)
    Path("a.json").write_text(json.dumps(scenario))
    Path("b.json").write_text(json.dumps(scenario))
    of_dict, of_file, of_changed = squall.run(scenario), squall.run("a.json"), squall.run("b.json")
    scenario["faults"] = []
    Path("b.json").write_text(json.dumps(scenario))
    monkeypatch.chdir("out")
    assert len(stored) > 1
    assert of_dict.to_pandas().equals(stored) and of_file.to_pandas().equals(stored)
    with pytest.raises(squall.SquallError, match="has changed"):
        of_changed.to_pandas()


def test_errors_name_the_field() -> None:
    scenario = squall.show("raft/retry-storm")
    scenario["clients"][0]["retry"]["attempts"] = "many"
    for call in [lambda: squall.run(scenario), lambda: squall.compare(SMALL, scenario)]:
        with pytest.raises(squall.InputError) as caught:
            call()
        assert caught.value.field == "clients[0].retry.attempts"
        assert '"attempts": "many"' in str(caught.value)
    with pytest.raises(squall.InputError) as caught:
        squall.show({"model": {"Raft": {"pre_vote": "no"}}})
    assert caught.value.field == "model.Raft.pre_vote"
    with pytest.raises(squall.InputError, match="nodes"):
        squall.explore(SMALL, set={"cluster.nodse": 3})
    with pytest.raises(squall.InputError, match="--seeds"):
        squall.explore(SMALL, seeds=-1)
    Path("file").touch()
    with pytest.raises(squall.InputError, match="file"):
        squall.run(SMALL, out="file")


@pytest.mark.parametrize(
    "wrong", [{"seeds": [1, 5]}, {"set": ["a=1"]}, {"vary": {"a": 1}}, {"set": {"a": object()}}, {"labels": "ab"}]
)
def test_wrong_types_are_refused(wrong: dict) -> None:
    with pytest.raises(TypeError, match="must be|cannot hold"):
        squall.compare(SMALL, SMALL, **wrong)


def test_pandas_is_optional(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "pandas", None)
    with pytest.raises(ImportError, match=r"squall\[pandas\]"):
        squall.explore(SMALL, seeds=1).to_pandas()


@pytest.mark.parametrize(
    "name", ["run", "explore", "compare", "sweep", "hunt", "check", "capacity", "import_", "validate"]
)
def test_every_flag_is_a_keyword(name: str) -> None:
    flags = set(re.findall(r"^ +(?:-o, )?--([a-z0-9-]+)", command_line(name.rstrip("_"), "-h"), re.MULTILINE))
    parameters = inspect.signature(getattr(squall, name)).parameters.values()
    keywords = {item.name.rstrip("_").replace("_", "-") for item in parameters if item.kind == item.KEYWORD_ONLY}
    # A shard has no result, and the others only choose the output.
    if name in ("check", "import_", "validate"):  # They start no program.
        flags -= {"bin", "allow-programs", "env"}
    assert flags - {"shard", "json", "all", "metrics", "timing"} == keywords - {"progress", "labels", "for"}


def test_hunt_takes_one_time_limit() -> None:
    assert squall.hunt("raft/healthy", for_="0s")["stopped"]
    with pytest.raises(TypeError, match="not both"):
        squall.hunt("raft/healthy", max_time="1s", for_="1s")


def test_an_overloaded_run_has_caveats_and_bounds() -> None:
    result = squall.run("service/m-m-1", set={"load.front": "300/s", "run.duration": "20s"})
    assert result.caveats[0]["kind"] == "unfinished_work"
    assert result["bounds"]["availability"]["min"] < 0.5
    assert "caveat: overload" in repr(result)


def test_from_traces_to_a_capacity() -> None:
    spans = [
        {"traceId": f"{n:x}", "id": "1", "name": "get", "kind": "SERVER", "localEndpoint": {"serviceName": "api"}}
        | {"timestamp": 10**15 + 50_000 * n, "duration": 10_000}
        for n in range(1, 201)
    ]
    Path("traces.json").write_text(json.dumps(spans))
    imported = squall.import_("traces.json")
    assert list(imported.to_pandas()["name"]) == ["api"] and "users->api" in repr(imported)
    assert squall.validate(imported.scenario, against="traces.json", seeds=1)
    assert not squall.validate(imported.scenario, against=["traces.json"], set={"api.steps": "[Work(30ms)]"}, seeds=1)
    found = squall.capacity(imported.scenario, set={"model.services.api.workers": 2}, healthy=True, seeds=1)
    assert found.to_pandas()["capacity"][0] == pytest.approx(200, rel=0.06)


def test_studies_have_the_curves_of_the_command_line() -> None:
    options = {"vary": {"nodes": [10, 100, 1000]}, "metric": "rounds_last", "seeds": 3}
    swept = squall.sweep("gossip/ten-vs-thousand", out="swept", **options)
    compared = squall.compare("gossip/ten-vs-thousand", **options)
    assert [point["x"] for point in swept.curves[0]["lines"][0]["points"]] == [10, 100, 1000]
    assert compared.curves == swept.curves
    assert compared.charts == swept.charts == [Path("swept/curve.svg").read_text(encoding="utf-8")]
    assert compared._repr_html_().startswith("<svg ")


def test_sweep_finds_a_threshold() -> None:
    result = squall.sweep("quorum/r1w1-stale", vary={"n": "1..3"}, threshold="linearizable", tolerance="10%", seeds=3)
    assert [result["thresholds"][0][side]["value"] for side in ("passes", "fails")] == ["1", "2"]
