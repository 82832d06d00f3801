"""What sentences about messages, operations and values mean."""

import re
from collections import Counter
from statistics import median_high, median_low

from claims import Claim, Rules
from events import ARRIVAL, DOWN, NEVER, SENT, TIME, Event, Events, are, lasts, names, number, size
from runs import nanos

REASONS = {
    "the network is split": ("blocked",),
    "the network drops it": ("lost", "intervention", "change"),
    "the link cannot carry it": ("overflow",),
    "the network corrupts it": ("corrupted",),
    "the receiver is down": ("receiver down",),
}


def lost(events: Events, why: str) -> Events:
    return Events(e for e in events.of("drop") if e.text.endswith(REASONS[why]))


def sends(c: Claim, who: str, text: str, peer: str, at: str, why: str) -> object:
    sent = c.of("send reply", who or c.first.who, peer, text, at)
    sent += c.of("attempt", who, peer, "", at) if c.of("invoke request", text=text) else []
    if c.kind in ("lost_message", "late_message", "wait") and not sent:
        # The text may name a value or a kind of message.
        sent = c.of(SENT, who, peer, "", at)
        sent = sent if c.all("invoke", text=text) or text == "request" else sent.having(text)
    return lost(c.run.fates(sent), why) if why else sent


def answers(c: Claim, call: Event) -> Events | None:
    """Returns the replies to a call, if the trace shows its number."""
    tag = re.match(r"call (#[\d.]+)", call.text)
    if not tag:
        return None
    # A node uses the numbers again after a restart.
    restart = min((e.id for e in c.all("boot", call.who).between(call.id)), default=NEVER)
    until = min((e.id for e in c.all("send", call.who, "", tag[0]).between(restart)), default=NEVER)
    return c.all("send", "", call.who, f"return {tag[1]}").between(call.id, until)


def replies(c: Claim, text: str, peer: str, other: str, answer: str, delay: str, why: str) -> bool:
    return other != peer and any(
        (not delay or any(lasts(delay, end.at - call.at) for end in [reply, *c.run.fates([reply])]))
        and (not why or lost(c.run.fates([reply]), why))
        and ((own := answers(c, call)) is None or reply in own)
        for call in c.of("send", "", peer, text)
        for reply in c.of("send", other or peer, call.who, answer).between(call.id)
    )


def first_answer(c: Claim, text: str, delay: str) -> bool:
    own = answers(c, c.first)
    found = c.cited.of("send", c.first.peer if own is None else "", c.first.who, text).between(c.first.id)
    return any(lasts(delay, e.at - c.at) and (own is None or e in own) for e in found)


def overtakes(c: Claim, old: str, new: str, at: str) -> bool:
    """The second message arrives before any copy of the first."""
    first, second = c.first, c.cited.between(c.first.id).of("send", c.first.who, at=at)[0]
    copies = c.all("send", first.who, second.peer, first.text).between(first.id - 1)
    is_carried = second in (carriers(c, new) or [second]) or "[" not in second.text or "…" in second.text
    return is_carried and not c.run.fates(copies).of("message").between(0, c.run.fates([second]).of("message")[0].id)


def further(c: Claim) -> Events:
    """Returns the cited events after the first, without the reply to that."""
    return Events(c.cited[2 if " replies «" in c.text else 1 :])


def queues(c: Claim, nodes: str, during: str, usual: str, longest: str) -> bool:
    """The trace does not tell a wait from the latency before it, so their sum bounds the waits."""
    times, known = re.findall(TIME, during), set(names(nodes)) | c.cited.whos()
    handled = [e for e in c.all("message").between(c.first.id - 1, c.cited[-1].id + 1) if e.who != e.peer]
    counts, ages = Counter(e.who for e in handled), {e: e.at - c.run.cause(e).at for e in handled}
    slow = {e.who for e in handled if ages[e] >= nanos("10ms")}
    # The nodes behind "2 more" may be any others whose messages take long.
    others = slow - known if len(known) < size(nodes) else set()
    totals = {(len(known), sum(counts[node] for node in known))}
    for node in others:
        totals |= {(n + 1, total + counts[node]) for n, total in totals if n < size(nodes)}
    own = [ages[e] for e in handled if e.who in known or e.who in others]
    return (
        known <= slow
        and c.first in c.cited.of(at=times[0])
        and c.cited[-1] in c.cited.of(at=times[-1])
        and any(n == size(nodes) and (len(times) == 1 or total == number(during.split()[0])) for n, total in totals)
        and nanos(usual) <= nanos(longest) <= max(own) * 1.006
        and (len(known | others) > size(nodes) or nanos(usual) <= median_high(own) * 1.006)
    )


def no_success(c: Claim, until: str, is_last: str) -> bool:
    """An outage ends with a success, or else with the trace. The end of the run then only closes what is open."""
    done, end = c.all("complete", text="…: ok…").between(c.first.id), c.cited.of(at=until)[-1]
    later = (e for e in c.run.line.values() if e.id > end.id)
    return not done and all(e.at == c.run.result["simulated_ns"] for e in later) if is_last else done[0] is end


def ending(c: Claim) -> Event:
    return c.run.ends[c.cited.of("invoke")[0].operation]


def attempts(c: Claim) -> Events:
    begin = c.cited.of("invoke")[0]
    end = c.run.ends.get(begin.operation)
    return c.all("attempt", text=begin.text.split(":")[0] + ",…").between(begin.id, end.id if end else NEVER)


def returns(c: Claim, said: str) -> bool:
    value = ending(c).text.partition(": ok ")[2]
    if match := re.fullmatch(r"([\d,]+) values?(?:, (with|without) (\d+) ?(.*))?", said):
        items = re.findall(r"\[[^][]*\]|[^][, ]+", value[1:-1])
        count = number(match[4] or "once") if match[2] == "with" else 0
        return len(items) == number(match[1]) and items.count(match[3]) == count
    # A story writes lists and transactions in EDN, and the trace does not.
    said, value = (re.sub(r"[][,:]|\bx(?=\d)|(?<=\br)ead", "", text) for text in (said, value))
    return bool(re.fullmatch(".*".join(map(re.escape, said.split("…"))), value))


def relayed(c: Claim, result: Event, call: str) -> tuple[Event, Event]:
    """The receiver of a result has the call from a client, has sent a message to that node since, and then replies."""
    relay, arrival = result.peer, c.run.fates([result]).of("message")[0]
    request = c.all("request", relay, "", call).between(0, result.id)[-1]
    passed = c.all("message", result.who).between(request.id, result.id)
    if not c.all("reply", relay, request.peer).between(arrival.id):
        raise IndexError
    return ([e for e in passed if e in c.cited] or passed)[-1], result


def served(c: Claim, node: str, call: str, at: str) -> tuple[Event, Event]:
    if "Program" in c.run.scenario["model"] and not c.cited.of("reply", node, at=at):
        for result in c.cited.of("send", node, at=at):
            return relayed(c, result, call)
    reply = (c.cited.of("reply", node, at=at) or c.all("reply", node, at=at))[0]
    return c.all("request", node, reply.peer, call).between(0, reply.id)[-1], reply


def alone(c: Claim) -> bool:
    """No message that the request has caused comes back before the reply."""
    for node, call, at in re.findall(r"(\S+) \w+ («\d+») at (\S+ s)", c.text):
        request, reply = served(c, node, c.unquoted(call), at)
        front = Events([request])
        while front := c.run.fates(front).between(0, reply.id):
            if front.of("message", node).peers() - {node}:
                return False
    return True


def skips_call(c: Claim, node: str, call: str, callees: str) -> bool | None:
    """No step of the node on the way to its answer sends to the callees."""
    steps = Events([c.of(SENT, node)[0]])
    while steps[-1].cause and c.run.cause(steps[-1]).who == node:
        steps.append(c.run.cause(steps[-1]))
    # One timer serves all requests of a node, so the steps before it may belong to others.
    if len(steps.of("timer")) > 1:
        return None
    return bool(c.all("invoke", text=call)) and not c.run.fates(steps).of("send", node, callees, "call …")


def carriers(c: Claim, value: str) -> Events | None:
    """Returns the messages with a value, unless their texts hide values or mix them with other numbers."""
    found = c.all("send message").having(value) if value.isdigit() else Events()
    if "Program" in c.run.scenario["model"]:
        return Events(e for e in found if re.search(rf"(\[|,|(message|element)=){value}\b(?!\")", e.text)) or None
    return Events(e for e in found if re.search(rf"(x\d+( =)?|value|event \S+) {value}\b", e.text)) or None


def never(c: Claim, value: str, what: str, who: str, peer: str, first: int, last: int = NEVER) -> bool | None:
    found = carriers(c, value)
    return None if found is None else not found.of(what, who, peer).between(first, last)


def hears(c: Claim, nodes: str, sources: str, reached: str) -> bool:
    begin, end = re.findall(TIME, c.text)[:2]
    # A message that was sent before the partition may still arrive.
    sure = c.run.fates(c.all("send").inside(begin, end)).of("message").inside(begin, end)
    heard = sure.of("", " ".join(names(nodes))).peers() - set(names(nodes))
    maybe = c.all("message").within(begin, end)
    is_only = " more" in nodes + sources or heard <= set(names(sources))
    return is_only and set(names(reached)) <= maybe.of(peer=nodes).whos()


def goes_only(c: Claim, until: str, kind: str, links: str) -> bool:
    sent = Events(e for e in c.all("send", text=f"{kind} …").inside("", until) if not e.text.startswith(f"{kind} ok"))
    pairs = re.findall(r"from (\S+) only to ([^;]+)", links)
    return bool(c.cited.of(at=until)) and all(sent.of(who=a).peers() - {a} <= set(names(b)) for a, b in pairs)


def failed(c: Claim, total: str) -> bool:
    """The story does not say which interval it counts, so this is an upper bound."""
    return number(total) <= len(c.all("invoke")) - len(c.all("complete", text="…: ok…"))


def median_latency(c: Claim, said: str) -> bool:
    ends = [(e, c.run.ends.get(e.operation)) for e in c.all("invoke")]
    lengths = [end.at - begin.at for begin, end in ends if end and ": ok" in end.text]
    return lasts(said, median_low(lengths or [0])) or lasts(said, median_high(lengths or [0]))


def duplicates(c: Claim) -> Events:
    return Events(e for e in c.all("message") if c.run.effects[e.cause].of("message")[0] is not e)


def trigger(c: Claim, text: str, peers: str, note: str) -> bool:
    found = c.of("message", "", peers, text)
    if note == "a duplicate":
        return bool(set(found) & set(duplicates(c)))
    if note.startswith("overtaken"):
        return any(o.cause > e.cause for e in found for o in c.all("message", e.who, e.peer).between(0, e.id))
    sent = Events(map(c.run.cause, found)).of(at=note.removeprefix("sent at "))
    return bool(sent) and set(names(peers)) <= found.peers()


def cut_off(c: Claim, senders: str, node: str, until: str, at: str, why: str) -> bool:
    request = c.cited.of("request message", c.text.split()[0])[0]
    arrivals = c.all("message", node, senders).inside("", until)
    return bool(lost(c.cited.of("drop", at=at), why)) and not any(e.cause > request.id for e in arrivals)


def losses(c: Claim, kind: str, senders: str, receivers: str, during: str, why: str) -> bool:
    every = lost(c.all("drop", receivers, senders, kind), why)
    return bool(lost(c.of("drop", receivers, senders, kind), why)) and (not during or every.during(during))


RULES: Rules = {
    "(?:<n> )?(?:sends|had sent) <v> to <ns>(?: at <t>)?(?:, and it is lost: <why>)?": sends,
    "and it is lost: <why>": lambda c, why: lost(c.near, why),
    "<q> to <n>, (?:which|and <n>) (?:replies|sends back) <q>(?: after <d>)?(?:, and it is lost: <why>)?": replies,
    "<q> to <n>, which never replies": lambda c, q, n: (
        None if (a := answers(c, c.of("send", "", n, q)[0])) is None else not a
    ),
    r"<ns> sends? <i> more( in vain)? to <ns>(?:, until| at) <t>": lambda c, a, i, vain, b, t: (
        (more := further(c).of("send", a, b)).of(at=t)
        and (len(more) == number(i) or 30 < len(more) < number(i))
        and not (vain and c.run.fates(more).of("message"))
    ),
    r"^c\d+ sends «\d+» to <ns>, <during>": lambda c, n, d: attempts(c).during(d) and are(n, attempts(c).peers()),
    "(?:<n> )?replies <q> to <n>(?: at <t>)?": lambda c, a, q, b, t: c.of(SENT, a, b, q, t),
    "<n> receives <q> from <n>$": lambda c, a, q, b: c.of(ARRIVAL, a, b, q),
    "<n> receives <v>(?: in <q>)?(?: from <n>)? at <t>": lambda c, a, v, q, b, t: c.of(ARRIVAL, a, b, q, t),
    "<n> (?:gets|accepts) (?:<q>|it|the retry)(?! through)(?: at <t>)?": lambda c, n, q, t: (
        c.of("request", n, "", q, t)
        or bool(t and "Program" in c.run.scenario["model"] and c.cited.of("message", n, at=t))
    ),
    r"\bon <q> from <ns>(?: \((a duplicate|overtaken[a-z ]*|sent at \S+ s)\))?": trigger,
    "on (?:a timer|its timer <q>)": lambda c, q: c.of("timer", text=q),
    "on a request of <n>": lambda c, n: c.of("request", peer=n),
    "(?:has sent|confirmed it with) <q>(?: at <t>)?": lambda c, q, t: c.of(SENT, "", "", q, t),
    "[Aa] message of kind <q> from (?:one of )?<ns> to (?:one of )?<ns> is lost(?: <during>)?: <why>": losses,
    "its last <q> to <ns> is lost: <why>": lambda c, q, n, why: lost(c.of("drop", n, "", q), why),
    "Every <q> that it sends to <ns> is lost, <during>": lambda c, q, n, d: (
        (sent := Events(map(c.run.cause, c.all("drop", n, c.of("drop")[0].peer, q)))).during(d)
        and not c.run.fates(c.all("send", sent[0].who, n, f"{q} …").inside(*(re.findall(TIME, d) * 2)[:2])).of(
            "message", text=sent[-1].text[: len(q) + 2] + "…"
        )
    ),
    "From <t> to <t>, a partition drops <i> messages? between nodes": lambda c, a, b, i: Events(
        e for e in c.all("drop", text="…: blocked") if c.run.cause(e).what == "send"
    ).counts(i, a, b),
    "it drops none to <ns>": lambda c, n: (
        not Events(
            map(c.run.cause, c.all("drop", " ".join(names(n)), text="…: blocked").inside(*re.findall(TIME, c.text)[:2]))
        ).of("send")
    ),
    "<ns> hears? (?:from no node|only from <ns>)(?:, but its own messages reach <ns>)?": hears,
    "<n> handles <q> from <n> twice. The duplicate arrives at <t>": lambda c, a, q, b, t: duplicates(c).of(
        "", a, b, q, t
    ),
    "Duplicates arrive <during>": lambda c, d: duplicates(c).during(d),
    "<q> from <n> reaches <n> late, at <t>: after <q> from <n>, which was sent later": lambda c, q, a, b, t, r, n: (
        (late := c.of("message", b, a, q, t)[0]).cause < c.of("message", b, n, r).between(0, late.id)[0].cause
    ),
    "This arrives late, after <q> from <n>": lambda c, q, n: (
        c.of("message", "", n, q)[0].id < c.run.fates(c.cited.of("send")).of("message")[0].id
    ),
    "(?:which arrives only|It arrives) at <t>": lambda c, t: c.of("message", at=t),
    "^The failure depends on these settings$": lambda c: c.trials,
    "^<n> answers <q> at <t>": lambda c, n, q, t: Events([c.first]).of("reply send", n, at=t),
    "[Ee]very <q> before <t> goes (from .*)": lambda c, q, t, links: goes_only(c, t, q, links),
    "Before <v> has arrived, it sends <v> at <t>, which arrives first": overtakes,
    "No later message from <ns> reaches <n> before it answers the read at <t>. One is lost at <t>: <why>": cut_off,
    "<n> gets <i> later messages? from <n>, such as .*, but none has <v>": lambda c, b, i, a, v: (
        len(later := c.all("message", b, a).between(c.first.id, c.run.fates(c.cited[-1:])[0].id + 1)) > 0
        and not later.having(v)
    ),
    "<v> reaches <n> <d> after <v>": lambda c, v, n, d, w: any(
        lasts(d, a.at - b.at) for a in c.of("message", n).having(v) for b in c.of("message", n).having(w)
    ),
    "which handles it only <d> later": lambda c, d: lasts(d, c.run.fates([c.first]).of("message")[0].at - c.at),
    "which never handles it": lambda c: not c.run.fates([c.first]).of("message"),
    "sends no message to another node meanwhile": lambda c: (
        c.all("send", c.first.who).between(c.first.id, max(e.id for e in c.cited)).peers() <= {c.first.who}
    ),
    "and then to no client until <t>": lambda c, t: not c.all("reply", c.first.who).between(c.first.id).inside("", t),
    # Operations.
    "^<n> (?:answers|acknowledges) <q> of <n>": lambda c, n, q, client: (
        Events([ending(c)]).of("", "", n, q) and ": ok" in ending(c).text and attempts(c).whos() == {client}
    ),
    r"^\S+ answers «\d+» of [^:]*: ([^«]*?)(?=, after it has|$)": returns,
    "^<q> of <n> (fails as|is|gets no reply) ?([a-z ]*)": lambda c, q, n, verb, how: (
        c.cited.of("invoke", text=q)
        and attempts(c).whos() <= {n}
        and all(re.search("timeout|unknown" if "reply" in verb else how, e.text) for e in c.cited.of("complete"))
    ),
    "asked at <t>": lambda c, t: c.cited.of("invoke", at=t),
    "after <i> attempts": lambda c, i: len(attempts(c)) == number(i),
    "(?:after it has heard|with replies) from <ns>": lambda c, n: any(
        set(names(n)) <= c.of("message", e.who).between(0, e.id).peers() for e in c.cited.of("reply send")
    ),
    "<n> (?:answers|acknowledges) (?:<q>|the read) at <t>": served,
    "<n> has <q> in progress then, and replies at <t>": served,
    "(?:each )?without (?:a response|waiting for a message) from any other node": alone,
    "although <n> received <q> for that write at <t>": lambda c, n, q, t: c.of("message", n, "", q, t),
    "<n> already returns <q> to a read at <t>, although the client of <q> (has|never).*": lambda c, n, v, t, q, how: (
        c.of("reply", n, "", v, t)
        and not c.all("complete", text=f"{q}: ok…").between(0, c.first.id if how == "has" else NEVER)
    ),
    "<q> and <q> are concurrent: each begins before the other ends. Both are acknowledged": lambda c, *calls: (
        max(c.all("invoke", text=q)[0].id for q in calls)
        < min(c.all("complete", text=f"{q}: ok…")[0].id for q in calls)
    ),
    "<q> <d> (?:after|before) <n> gets <q>": lambda c, q, d, n, r: lasts(
        d, abs(c.of("request", text=q)[0].at - c.of("request", n, "", r)[0].at)
    ),
    "no further operation succeeds until <t>(, the end of the trace)?": no_success,
    "(?:the|all) <i> failed operations": failed,
    "<n> answers <q> after <d>": lambda c, n, q, d: any(
        lasts(d, a.at - b.at) for a in c.of(SENT, n, "", q) for b in c.near
    ),
    "The median operation takes <d> in all": median_latency,
    r"(?:clients begin an operation|after) <during> \(": lambda c, d: c.all("invoke").during(d),
    "The messages that <ns> handles? <during> have waited there: <d> in the median, up to <d>": queues,
    "<n> receives a retry of <q>": lambda c, n, q: any("attempt 1)" not in e.text for e in c.of("request", n, "", q)),
    "acknowledges it at once, and sends it to no node": lambda c: (
        c.of("reply") and not c.run.fates([c.first]).of("send")
    ),
    "<n> answers the earlier attempt with <q>": lambda c, n, q: c.of("reply", n, "", q),
    "The first attempt gets the answer <q> after <d>": first_answer,
    "<ns> sends? the same .*? to <ns> again and again": lambda c, a, b: set(names(a)) <= c.all("send", a, b).whos(),
    "from <ns> to <ns> is lost .*? from <t> to <t>:.*Meanwhile, <i> others arrive": lambda c, a, b, t, u, i: (
        None if " more" in a + b else c.all(ARRIVAL, b, a).counts(i, t, u)
    ),
    "<n> answers <q> without any call to <ns>": skips_call,
    "; receives <q> from <n> at <t>": lambda c, q, n, t: c.of(ARRIVAL, "", n, q, t),
    "<n> sends its last <q>": lambda c, n, q: not c.all("send", n).between(c.first.id).having(q),
    "which the client sent at <t>": lambda c, t: c.of("invoke", at=t),
    # Values.
    r"<v>(?= is acknowledged.* it has not reached <ns>)": lambda c, v, n: never(c, v, "message", n, "", 0, c.first.id),
    "is acknowledged at <t>": lambda c, t: c.of("reply complete send", at=t),
    "although it has not received <v>": lambda c, v: never(c, v, "message", c.first.who, "", 0, c.first.id),
    "<v> never gets from <ns> to <ns>": lambda c, v, a, b: never(c, v, "message", b, a, 0),
    "<n> is the last node to receive <v>": lambda c, n, v: (
        c.first.who == n and never(c, v, "message", "", "", c.first.id)
    ),
    "(?:receives|sends) <v>(?=.*No node sends it again)": lambda c, v: never(
        c, v, "send", "", "", max(e.id for e in c.cited)
    ),
    "<n> receives <v>(?=.*before it has passed the value on)": lambda c, n, v: never(
        c, v, "send", n, "", c.cited.of(ARRIVAL)[0].id, c.cited.of(DOWN, n)[0].id
    ),
    "No message with <v> reaches <n> before its read at <t>": lambda c, v, n, t: never(
        c, v, "message", n, "", 0, c.all("reply request", n, at=t)[0].id
    ),
    "before its timer <q> fires": lambda c, q: not c.run.fates([c.of("arm", text=q)[0]]).of("timer"),
    "each message is lost": lambda c: not c.run.fates(c.cited.of("send")).of("message"),
    "by <n> at <t>": lambda c, n, t: c.cited.of("", n, at=t),
    "This copy leaves for <n> at <t>, <d> after the first": lambda c, n, t, d: any(
        lasts(d, c.of("send", "", n, "", t)[0].at - e.at) for e in c.of("send")
    ),
}
