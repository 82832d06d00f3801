"""What sentences about faults, roles, marks and the state of nodes mean."""

import re

from claims import Claim, Rules
from events import DOWN, HALF, TIME, Event, Events, are, lasts, names, number, quotation, size
from runs import Json, nanos

# The words for a fault, and what its line in the scenario must contain.
FAULTS = {
    "(?:is|are) killed": "KeepAll",
    r"loses? power(?! \(torn)": "LoseUnsynced",
    r"loses? power \(torn writes\)": "Torn",
    "a crash wipes": "Wipe",
    "(?:is|are) paused": "Pause",
    "restarts?(?=$|,)": "Restart",
    "cut off|the network splits|the link between": "Partition",
    r"lose (\S+) of the messages": "Loss.*'{}'",
    r"duplicate (\S+) of the messages": "Duplicate': '{}'",
    r"delay messages by (\d+) ms": "Delay.*'{}ms'",
    "slows down": "Slow",
    r"with (\d+) bits? flipped": "BitFlips': {}",
}


def describes(text: str, injection: Json, scenario: Json) -> bool:
    """Judges the kind, the nodes and the end of a fault."""
    line = str([*scenario.get("faults", []), *scenario.get("interventions", [])][injection["line"]])
    for words, planned in FAULTS.items():
        if (match := re.search(words, text)) and not re.search(planned.format(*match.groups()), line):
            return False
    until = re.search(r", until (\S+ s)", text)
    if until and abs(nanos(until[1]) - (injection["until_ns"] or 0)) > HALF:
        return False
    if link := re.search(r"link between (\S+) and (\S+) is cut", text):
        return set(link.groups()) == set(names(injection["detail"])[:2])
    if "cut off" in text:
        return any(are(text.split("cut off")[0], set(names(side))) for side in injection["detail"].split("|"))
    if "splits" in text or injection["line"] >= len(scenario.get("faults", [])):
        return injection["detail"] in text
    return are(text.split(":")[0], set(injection["targets"]))


def fault(c: Claim, text: str) -> bool | None:
    own = [one for one in c.run.result["faults"] if one["at_ns"] == c.at and not one["no_effect"]]
    return any(describes(text, one, c.run.scenario) for one in own) if c.kind == "fault" else None


def crashes(c: Claim, node: str, how: str, at: str) -> bool:
    own = [one for one in c.run.result["faults"] if one["at_ns"] == c.of(DOWN, node, at=at)[0].at]
    return any(
        describes(f"{node} {how}", one | {"targets": [node]}, c.run.scenario) for one in own if node in one["targets"]
    )


def is_role(said: str, status: str) -> bool:
    return (status + " ").startswith(re.sub(r" of \w+", "", said) + " ")


def has_role(c: Claim, node: str, role: str) -> bool:
    """The role holds just before the finding's first event, or begins in that step."""
    last = c.all(f"status {DOWN}", node).between(0, c.first.id)[-1:]
    return any(is_role(role, e.text) for e in last + c.run.fates([c.first]).of("status", node))


def keeps(c: Claim, node: str, role: str, begin: str, end: str) -> bool:
    later = c.all(f"status {DOWN}", node).inside(begin, end or "999h")
    has = any(is_role(role, c.run.role(node, nanos(begin) + shift)) for shift in range(-HALF, HALF + 1, HALF))
    return has and all(is_role(role, e.text) for e in later)


def reports(c: Claim, nodes: str, marks: str, during: str, count: str) -> bool:
    found, span = c.all("mark", nodes, "", marks), re.match(r"From (\S+ s) to (\S+ s)", c.text)
    if count and span:
        return found.counts(count, span[1], span[2]) and are(nodes, found.within(span[1], span[2]).whos())
    if during:
        return (found if nodes else found.of("", c.first.who)).during(during) and set(names(nodes)) <= found.whos()
    found = found if len(c.cited) > 32 else c.of("mark", nodes, "", marks)
    return all(found.of(text=mark) for mark in marks.split("\0")) and set(names(nodes)) <= found.whos()


def views(c: Claim, time: int) -> dict[str, Json]:
    nodes = c.run.squall.json("replay", c.run.path, "--at", f"{time}ns")["nodes"]
    return {node["node"]: node["view"] or {} for node in nodes}


def stores(view: Json, field: str, index: str, content: str) -> bool | None:
    """Returns None if `replay --at` does not show the field."""
    if field == "accepted" and field in view:
        return any(f"{e['instance']} {e['ballot']}: {e['value']}" == f"{index} {content}" for e in view[field])
    if field != "log" or not isinstance(log := view.get("log"), dict):
        return None
    for entry in log["entries"]:
        if entry["index"] == int(index):
            term, what = content.removesuffix(" ✓").split(" ", 1)
            return term == f"t{entry['term']}" and ("{" in what or what.replace("empty", "-") == entry["what"])
    return False if int(index) > log["last_index"] else None


def entry(c: Claim, nodes: str, verb: str, field: str, index: str, content: str) -> bool | None:
    found = [stores(views(c, c.cited.of("", n)[0].at)[n], field, index, content) for n in names(nodes)]
    return None if None in found else set(found) == {"delete" not in verb and "without" not in verb}


def raft_entry(c: Claim, nodes: str, verb: str, index: str, label: str, term: str, new: str, new_term: str) -> object:
    """An entry that is overwritten gives way to the new one."""
    return entry(c, nodes, verb.replace("discard", "delete"), "log", index, f"t{new_term or term} {new or label}")


def commits_raft_entry(c: Claim, index: str, label: str, term: str, *holders: str) -> bool:
    term = term or c.run.role(c.first.who, c.at).split()[-1]
    return commits(c, "log", index, f"t{term} {label}", *holders)


def votes(c: Claim, node: str, count: str, total: str, voters: str) -> bool:
    candidacy = c.all("status", node).between(0, c.first.id)[-1]
    replies = c.all("message", node).between(candidacy.id, c.first.id)
    return size(voters) + 1 == int(count) <= int(total) and set(names(voters)) <= replies.peers()


def commits(c: Claim, field: str, index: str, content: str, count: str, total: str, nodes: str) -> bool:
    now = views(c, c.at)
    agree = all(stores(view, field, index, content) in (None, n in names(nodes)) for n, view in now.items())
    return (
        agree
        and size(nodes) == int(count) <= int(total) <= len(now)
        and now[c.first.who].get("commit", int(index)) >= int(index)
    )


def was_given(c: Claim, nodes: str, key: str, value: str) -> bool | None:
    """`replay --at` shows no values of keys. A node can only have one that a client has written by then."""
    if not c.all("invoke", text=f"write {key} …"):
        return None
    written = c.all("invoke").between(0, c.first.id).having(key).having(value)
    return bool(written) and set(names(nodes)) <= c.cited.whos()


def shows(c: Claim, node: str, said: str, time: int = 0) -> bool:
    """Looks for each part of a text among the lines that `replay --at` prints for a node."""
    parts = re.sub(r"«\d+»", lambda quote: f'"{c.unquoted(quote[0])}"', said).split("; ")
    shown = c.run.squall.on("replay", c.run.path, "--at", f"{time or c.at}ns")
    lines = [block for block in shown.split("\n\n") if block.startswith(f"{node} ")][0].splitlines()
    return all(any(quotation(part).fullmatch(line.strip()) for line in lines) for part in parts)


def is_syncing(c: Claim, down: Event) -> bool:
    syncs = c.all("sync", down.who).between(c.all("boot", down.who).between(0, down.id)[-1].id, down.id)
    return len(c.run.fates(syncs).of("synced").between(0, down.id)) < len(syncs)


def stands(c: Claim, nodes: str, during: str, until: str, wins: str) -> bool:
    won, times = c.all("status", text="leader\0primary"), re.findall(TIME, during)
    ways = [c.all("status", nodes, "", role) for role in ("candidate", "…candidate", "pre…candidate")]
    ways += [c.all("mark", nodes, "", mark) for mark in ("pre-vote started", "election started")]
    too_many = len(won.of("", nodes if wins else "").inside(times[0], until or times[-1])) > int(wins or 0)
    return any(way.during(during) for way in ways) and not too_many


def leaders_send(c: Claim, begin: str, end: str, count: str, node: str) -> bool:
    roles, sent = {}, Events()
    for e in c.all("status send"):
        if e.what == "status":
            roles[e.who] = e.text.split()[0]
        elif e.peer in names(node) and roles.get(e.who) in ("leader", "primary"):
            sent.append(e)
    return sent.counts(count, begin, end)


def heard(c: Claim, peers: str) -> bool:
    span = re.findall(TIME, c.text)[:2]
    node = names(c.text)[0]
    return c.run.fates(c.all("send", "", node).inside(*span)).of("message").inside(*span).peers() <= set(names(peers))


def amount(text: str) -> float:
    return nanos(text) or float(text.split()[0].replace(",", ""))


ENTRY = r"(log|accepted) (\d+) = (.+?)(?= on |, no longer|, which|; |\. | as it|$)"
RAFT_ENTRY = r"entry (\d+) \((.+?)\)(?= from| on |\.)"
RAFT_VERB = "(stores?|discards?|overwrites?|restarts? without)"
RULES: Rules = {
    r"^(?:At \S+ s, |(?!At ))(.+?)(?=\. |; this|: «|$)": fault,
    "this fault is injected <times> in all": lambda c, n: any(
        sum(o["line"] == f["line"] for o in c.run.result["faults"]) == number(n)
        for f in c.run.result["faults"]
        if f["at_ns"] == c.at
    ),
    r"<n> (is killed|loses power(?: \(torn writes\))?) at <t>": crashes,
    "(?:restarts(?: from that disk)?|comes back from a crash|is back) at <t>": lambda c, t: c.of("boot crash", at=t),
    "<ns> restarts?(?= without|, and does not show)": lambda c, n: are(n, c.of("boot", n).whos()),
    r"(the power loss took .*?)(?=\. Also, |\. It took|$)": lambda c, text: any(
        e.text == text for e in c.cited.of("log", c.first.who)
    ),
    r"The disk follows (?:strict )?(\w+)": lambda c, name: (
        name.lower() == [*re.findall(r"'file_system': '(\w+)'", str(c.run.scenario)), "ext4"][0].lower()
    ),
    "as it restarts": lambda c: c.of("boot") and c.at > 0,
    "and does not halt": lambda c: not c.all("halt", c.cited.of("boot")[0].who).between(c.first.id),
    r"<ns> (?:is|are) (up|down)\b": lambda c, ns, how: all(
        c.run.is_up(n, c.first.id) == (how == "up") for n in names(ns)
    ),
    "with a sync pending": lambda c: is_syncing(c, c.first),
    "with a write that it never synced": lambda c: not is_syncing(c, c.first),
    "after it has (?:acknowledged|sent) <q> to <n> at <t>": lambda c, q, n, t: (
        c.of("reply send", c.first.who, n, "", t) and c.of(text=q)
    ),
    "before it has handled any message that another node has sent since the pause began": lambda c: all(
        e.cause < c.first.id for e in c.all("message", c.cited[1].who).between(c.first.id, c.cited[1].id)
    ),
    # Marks and measures.
    r"(?:<ns> )?reports? <q>(?: <during>| <times>)?": reports,
    "That happens <during>, on <ns>": lambda c, d, n: (
        c.all("mark", n, "", c.first.text).during(d) and set(names(n)) <= c.all("mark", text=c.first.text).whos()
    ),
    r"^(?:At \S+ s, )?<n>": lambda c, n: (c.first.what, c.first.who) == ("mark", n) if c.kind == "action" else None,
    "runs out of memory": lambda c: c.of("mark", text="out of memory"),
    "logs <q>": lambda c, q: c.of("log", text=q),
    "<q> at <n> exceeds the bound": lambda c, q, n: c.of("measure", n, "", q),
    "<q> at <n> grows from at most (.+) before <t> to (.+) at <t>": lambda c, q, n, low, a, high, b: (
        all(amount(e.text.split()[-1]) <= amount(low) * 1.006 for e in c.all("measure", n, "", q).inside("", a))
        and any(
            abs(amount(e.text.split()[-1]) - amount(high)) <= amount(high) * 0.006
            for e in c.all("measure", n, "", q, b)
        )
    ),
    r"^(?:At|From \S+ s to) <t>(?=.* <d> (?:after|before) the last fault)": lambda c, t, d: any(
        lasts(d, abs(e.at - max(f["until_ns"] or f["at_ns"] for f in c.run.result["faults"] if not f["no_effect"])))
        for e in c.cited
    ),
    # Roles.
    "the (leader|primary|holder) <n>": lambda c, role, n: has_role(c, n, role),
    "<n>, as <role>,": has_role,
    "(?<!all, )<n> (?:becomes|steps down to) <role>(?: at <t>)?": lambda c, n, role, t: any(
        is_role(role, e.text) for e in c.of("status", n, at=t)
    ),
    "<n> has <i> of <i> votes, with <ns>": votes,
    "and becomes <role>": lambda c, role: is_role(role, c.first.text),
    "in all, <ns> becomes? <role> <during>": lambda c, n, role, d: c.all("status", n, "", role).during(d),
    "<n> is <role> and <n> is <role> at the same time, from <t> (?:on|to <t>)": lambda c, a, r, b, s, *span: (
        a != b and c.of("status", at=span[0]) and keeps(c, a, r, *span) and keeps(c, b, s, *span)
    ),
    "<n> stays <role> from <t> to <t> and does not step down": keeps,
    "<n> does not step down as <role> when(?=.*? at <t>)": lambda c, n, role, t: keeps(c, n, role, t, t),
    "<n> replies <during>": lambda c, n, d: c.all("reply", n).during(d),
    "<n> has been <role> for only <d>": lambda c, n, role, d: lasts(
        d, c.of("request", n)[0].at - c.of("status", n, "", role)[0].at
    ),
    "it hears from (?:none|only <ns>)": heard,
    "(?:<ns>|none): with itself, <i> of <i> nodes": lambda c, n, i, total: size(n) + 1 == int(i) <= int(total),
    r"<i> of <i> (?:nodes|copies \(<ns>\)), which is no majority": lambda c, i, total, n: (
        int(i) * 2 <= int(total) and size(n) in (0, int(i))
    ),
    "<ns> stands? for election <during>, (?:and nobody has won by <t>|with <i> wins?)": stands,
    "From <t> to <t>, leaders send <i> messages? to <ns>": leaders_send,
    "<n> declares <n> dead": lambda c, a, b: c.first.who == a and c.run.is_up(b, c.first.id),
    # State.
    f"<ns>(:| deletes?| restarts? without| stores) {ENTRY}": entry,
    rf"<ns> {RAFT_VERB} {RAFT_ENTRY} from term <i>(?: with (.+?) from term <i>)?": raft_entry,
    rf"commits {RAFT_ENTRY}(?=(?:.*the earlier term <i>)?.*It is stored on <i> of <i> nodes: <ns>)": commits_raft_entry,
    f"commits {ENTRY}(?=.*It is stored on <i> of <i> nodes: <ns>)": commits,
    r"<ns>(?::| deletes?| restarts? without| applies| ever shows)(?= (x\d+) = (\d+))": was_given,
    "<n>: voted for <n>": lambda c, a, b: views(c, c.at)[a].get("voted_for") == b,
    r"changes to membership \{([\w ]*)\}": lambda c, n: are(
        n, set(views(c, c.at)[c.first.who]["configuration"]["voters"])
    ),
    r"(?:^on|s, on|On) <n>, (\d.*?)(?=\. |$)": shows,
    "<n> shows (.*: .*)": shows,
    r"<n> still has members <ns> = (\w+)": lambda c, n, members, state: all(
        shows(c, n, f"{state}:… {member}…", c.cited[-1].at) for member in names(members)
    ),
    r"membership \{([\w ]*)\}[^;]*? for <ns>": lambda c, voters, ns: all(
        are(voters, set(view["configuration"]["voters"]))
        for n, view in views(c, c.at).items()
        if view and n in names(ns)
    ),
    "while <ns> (?:is|are) up": lambda c, ns: all(c.run.is_up(n, e.id) for n in names(ns) for e in c.cited.of("drop")),
}
