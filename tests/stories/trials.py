"""Repeats a story's trials from its JSON."""

import re
from collections.abc import Iterator
from typing import Any

from events import HALF, Run
from node_rules import describes
from runs import Json, nanos

PHRASES = {
    "gone": "the failure disappears",
    "elsewhere": "{} passes the check, though others still fail it",
    "shifted": "this failure ends, but it comes back with other random draws",
    "timing": "this failure ends, but so it does if only the timing changes",
    "later": "the same anomaly occurs later",
    "remains": "the failure remains",
    "hidden": "the check fails in another way",
    "unknown": "the check has no verdict",
}
# The trials that change a setting: what may differ, and what must not be left.
SETTINGS = {
    "Without retries": ("retry", r"attempts=(?!1$)"),
    "With correct clocks": ("[cC]lock", r"clock\.(offset|drift)|Clock"),
    "If the disk follows ext4": ("file_system", "file_system=(?!Ext4)"),
    "If the disk follows XFS": ("file_system", "file_system=(?!Xfs)"),
    "If the disk follows strict POSIX": ("file_system", "file_system=(?!Posix)"),
    "If the network duplicates nothing": ("[dD]uplicate", "[dD]uplicate(?!=0%)"),
}
# How `squall check` repeats a check on the history of one key.
OPTIONS = {
    "linearizable": "--initial nil",
    "read your writes": "--initial nil --model read-your-writes",
    "durable": "--initial nil --model durability --settle {}",
}


def verdict(result: Json, story: Json) -> Json:
    """A panic has a check only if it happens."""
    absent = {"verdict": "pass"}
    return next((check for check in result["checks"] if check["name"] == story["check"]), absent)


def leaves(value: Any, path: str = "") -> set[str]:
    if path in (".faults", ".interventions"):
        return {f"{path}={line}" for line in value}
    if not isinstance(value, dict | list):
        return set() if path in (".$comment", ".description") else {f"{path}={value}"}
    items = value.items() if isinstance(value, dict) else enumerate(value)
    return {leaf for key, item in items for leaf in leaves(item, f"{path}.{key}")}


def changes_as_said(run: Run, condition: str, base: str, changed: str) -> bool:
    before, after = run.squall.show(base), run.squall.show(changed)
    difference = leaves(before) ^ leaves(after)
    if condition in SETTINGS:
        may, left = SETTINGS[condition]
        return all(re.search(may, one) for one in difference) and not any(re.search(left, one) for one in leaves(after))
    if match := re.fullmatch(r"If model(\S+) (?:is (\S+) instead of \S+|(has its default).*|.*next item.*)", condition):
        # JSON writes a pair as a map with one entry, so the path ends at the pair.
        within, is_pair = re.subn(r"(?<=])\[.*", "", match[1])
        path = re.sub(r"\[(\d+)]", r".\1", within)
        path = path if match[2] or match[3] or is_pair else path.rpartition(".")[0]
        # JSON names the model, omits `Fixed`, and writes a value whose fields all have their defaults without them.
        paths = [re.sub(r"^\.model\.\w+|\.Fixed|=.*", "", one) for one in difference]
        path = path.replace(".Fixed", "")
        is_local = all(one.startswith(path) or path.startswith(one) for one in paths)
        return is_local and 0 < len(paths) <= (2 if match[2] and not is_pair else len(paths))
    if not all(one.startswith((".faults", ".interventions")) for one in difference):
        return False
    old, new = (one.get("faults", []) + one.get("interventions", []) for one in (before, after))
    removed, added = [one for one in old if one not in new], [one for one in new if one not in old]
    if match := re.fullmatch(r'(If|Without the duplicate of) "(.*)"(?:, sent)? at (\S+ s).*', condition):
        is_sent = match[1] == "If"
        lines: list[Json] = (added if is_sent else removed) or [{}]
        own = lines[0].get("Deliver" if is_sent else "Duplicate", {})
        events = run.all("send" if is_sent else "message", "", "", match[2], match[3])
        # The trace does not number messages, so this compares only the link.
        links = [(e.who, e.peer) if is_sent else (e.peer, e.who) for e in events]
        return len(difference) == 1 and (own.get("from"), own.get("to")) in links
    other = "Pause" if condition.endswith("only a pause") else {"Crash": "KeepAll"}
    is_replaced = len(removed) == len(added) and all(
        {"duration": "1ns"} | a | {"fault": other} == {"duration": "1ns"} | b
        and re.search("Crash|Restart", str(a["fault"]))
        for a, b in zip(removed, added, strict=True)
    )
    if condition.startswith("If every crash"):
        return is_replaced and all(one.get("fault") == other for one in new if "Crash" in one.get("fault", one))
    if not (match := re.fullmatch(r"(If|Without) the \w+(?: of \S+)? at (\S+ s) \((.*)\)(.*)", condition)):
        return False
    injections = run.squall.json("run", base)["faults"]
    for one in injections:
        if abs(one["at_ns"] - nanos(match[2])) > HALF or not describes(match[3], one, before):
            continue
        line, count = old[one["line"]], sum(other["line"] == one["line"] for other in injections)
        if removed == [line] and (count > 1) == ("repetitions" in match[4]):
            return is_replaced if match[1] == "If" else not added
        # Ending an injection at once removes it from its series.
        end = added[0].get("End", {}) if len(added) == 1 and not removed and not match[4] else {}
        if end and end.get("fault", 0) == line.get("id") and 0 <= nanos(end["at"]) - one["at_ns"] <= 1:
            return True
    return False


def history(run: Run, path: str) -> list[str]:
    return [line for line in run.squall.on("export", path, "--format", "jepsen").splitlines() if ":nemesis" not in line]


def witnesses(run: Run, story: Json, path: str) -> list[str]:
    entries = verdict(run.squall.json("run", path), story).get("witness", {}).get("entries", [])
    calls = [line for line in history(run, path) if ":type :invoke" in line]
    return [calls[index] for index in entries]


def time_of(line: str) -> int:
    return int(re.findall(r":time (\d+)", line)[0])


def holds(line: str, element: int) -> bool:
    """The value of an operation on a key begins with that key."""
    numbers = re.findall(r"-?\d+", line.partition(":value ")[2].split(", :")[0])
    return str(element) in numbers[":key " in line :]


def subject_fails(run: Run, story: Json, path: str) -> bool | None:
    """Judges the failure's key or element alone. Returns None if it knows no way."""
    key, element, check = story["failure"]["key"], story["failure"]["element"], story["check"]
    lines = [line for line in history(run, path) if key is None or f":key {key}," in line or line[0] == ";"]
    settle = [*re.findall(r"'(?:after|Durable)': '([^']*)'", str(run.scenario["checks"])), "0s"][0]
    if element is not None and "set" in check:
        done = [line for line in lines if ":type :ok" in line]
        has = [line for line in done if holds(line, element)]
        since = min((time_of(line) for line in has), default=0) + nanos(settle)
        return any(":f :read" in line and time_of(line) > since and line not in has for line in done)
    if key is None or element is not None or check not in OPTIONS:
        return None
    options = OPTIONS[check].format(settle).split()
    answer = run.squall.call("check", run.squall.save("\n".join(lines), "edn"), "--json", *options)
    return {"fail": True, "pass": False}.get(re.findall(r'"verdict": "(\w+)"', answer)[0])


def ends_as_said(run: Run, story: Json, result: str, path: str) -> bool | None:
    check, failure = verdict(run.squall.json("run", path), story), story["failure"]
    if result == "unknown":
        return bool(check["verdict"] == "unknown")
    # The control has ruled out one of the two cures.
    if result in ("shifted", "timing"):
        return ends_as_said(run, story, "gone", path) or ends_as_said(run, story, "elsewhere", path)
    if check["verdict"] != ("pass" if result == "gone" else "fail"):
        return False
    if result == "gone":
        return True
    is_same = check.get("witness", {}).get("anomaly", "") == failure["anomaly"]
    if failure["key"] is not None:
        is_same &= all(f":key {failure['key']}," in line for line in witnesses(run, story, path))
    if failure["element"] is not None:
        is_same &= any(holds(line, failure["element"]) for line in witnesses(run, story, path))
    if is_same and result == "later":
        old, new = (list(map(time_of, witnesses(run, story, one))) for one in (run.path, path))
        return min(new) > max(old) if old and new else None
    if is_same or result == "hidden":
        return result == ("remains" if is_same else "hidden")
    fails = subject_fails(run, story, path)
    return None if fails is None else fails == (result != "elsewhere")


def phrase(story: Json, result: str) -> str:
    key, element = story["failure"]["key"], story["failure"]["element"]
    return PHRASES[result].format(f"key x{key}" if element is None else f"element {element}")


def has_control(trial: Json) -> bool:
    """A cure needs several runs that fail without the change, and at least as many with it, of which none fails."""
    if (control := trial["control"]) is None:
        return trial["result"] not in ("gone", "elsewhere", "shifted", "timing")
    if control["changed_failures"]:
        return bool(trial["result"] == "shifted")
    is_enough = control["changed_runs"] >= control["unchanged_runs"] >= control["unchanged_failures"] >= 3
    return trial["result"] in (("gone", "elsewhere") if is_enough else ("timing",))


def trial_errors(run: Run, story: Json, trial: Json) -> Iterator[str]:
    base, changed = (run.squall.save(trial[side], "ron") for side in ("base", "scenario"))
    condition = trial["text"].removesuffix(f", {phrase(story, trial['result'])}.")
    if verdict(run.squall.json("run", base), story) != verdict(run.result, story):
        yield f"its base {base} does not repeat the failure"
    if condition == trial["text"]:
        yield f"its words are not those for `{trial['result']}`"
    elif base == changed or not changes_as_said(run, condition, base, changed):
        yield f"that is not the one difference between {base} and {changed}"
    if not has_control(trial):
        yield f"its control {trial['control']} does not give `{trial['result']}`"
    if ends_as_said(run, story, trial["result"], changed) is False:
        check = verdict(run.squall.json("run", changed), story)
        yield f"{changed} gives `{check['verdict']}`: {check.get('detail')}"


def observed_part(story: Json, finding: Json) -> str | None:
    """Returns a finding's text without its trials, or None if it and the trials that it cites disagree."""
    text: str = finding["text"]
    for index in finding["trials"]:
        said = story["trials"][index]["text"].removesuffix(".")
        short = re.sub(r'^If (".*"), sent at \S+ s,', lambda m: "If it" if m[1] in finding["text"] else m[0], said)
        short = re.sub(
            r'the duplicate of ".*" (at \S+ s)', lambda m: "this duplicate" if m[1] in finding["text"] else m[0], short
        )
        short = re.sub(r" \(.*\)", "", short)
        if not (found := [one for one in (said, short) if f". {one}" in text]):
            return None
        text = text.replace(f". {found[0]}", "", 1)
    return None if any(words.format("") in text for words in PHRASES.values()) else text
