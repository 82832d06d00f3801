"""What sentences about relays and changes of leader among replicated programs mean."""

import re

from claims import Claim, Rules
from events import Events, names
from node_rules import is_role


def senders(part: str) -> set[str]:
    """Returns the nodes that a part of the text names after "from"."""
    return {node for listed in re.findall(r"» from ([^«(]*)", part) for node in names(listed)}


def arrive(c: Claim, text: str, peers: str) -> bool:
    return set(names(peers)) <= c.cited.of("message", "", peers, text).peers()


def copier(c: Claim) -> str:
    """Returns the node that has copied a write to the others."""
    return [*re.findall(r"after (\S+) has received", c.text), c.first.who][0]


def are_disjoint(c: Claim) -> bool:
    """No node that has answered the write's server for the write supports the new leader."""
    write, *_, takeover = c.text.split(". No node is in both")[0].split(". ")
    holders = {copier(c)} | senders(write)
    return not holders & ({names(takeover)[0]} | senders(takeover))


def is_ordered(c: Claim, order: str, at: str, node: str, text: str, leader: str) -> bool:
    sent = c.cited.of("send", node, leader, text, at)[-1]
    is_holder = node == copier(c) or node in c.cited.of("message", copier(c)).peers()
    return is_holder and (sent.id < c.first.id) == (order == "Before that")


def is_answer(c: Claim, node: str, text: str, leader: str, question: str) -> bool:
    sent = c.cited.of("send", node, leader, text)[-1]
    return bool(c.run.fates(c.cited.of("send", leader, node, question)).of("message").between(0, sent.id))


def has_not_reached(c: Claim, kind: str, leader: str) -> bool:
    """The acknowledgement follows the write, and a vote precedes the takeover, so this looks at a part of that span."""
    vote = c.cited.of("send", "", leader)[-1]
    copies = c.all("send", "", leader, f"{kind}…").between(c.first.id)
    return not c.run.fates(copies).of("message").between(0, vote.id)


def is_relayed(c: Claim, server: str, call: str, relay: str, kind: str) -> bool:
    request = c.cited.of("request", relay, "", call)[0]
    return server != relay and bool(c.cited.of("message", server, "", f"{kind}…").between(request.id))


def is_repeated(c: Claim, node: str, text: str, first: str, at: str, other: str, second: str, again: str) -> bool:
    early, late = c.cited.of("send", node, first, text, at)[0], c.cited.of("send", node, second, other, again)[-1]
    is_pair = early.id < late.id and (early.text == late.text) == (not other)
    return is_pair and all(c.run.fates([sent]).of("message") for sent in (early, late))


def follows_pass(c: Claim, which: str, node: str, text: str) -> bool:
    arrival = c.run.fates([c.cited[["first", "second"].index(which)]]).of("message", node)[0]
    return bool(c.cited.of("send", node, "", text).between(arrival.id))


def precedes_write(c: Claim, node: str, text: str, at: str) -> bool:
    return any(
        c.cited.of("send", node, "", text, at)[0].id < e.id < c.first.id for e in c.all("invoke", text=c.quotes[0])
    )


def is_silent(c: Claim, at: str, node: str, peer: str) -> bool:
    since = c.cited.of("", node, at=at)[-1]
    reads = [e.id for e in c.all("reply").between(since.id) if e.id > max(own.id for own in c.cited)]
    return not c.all("send", node, peer).between(since.id, min(reads, default=since.id))


def asked_as(c: Claim, text: str, role: str) -> bool:
    asked = c.cited.of("send", c.first.who, "", text)[0]
    return is_role(role, c.all("status", asked.who).between(0, asked.id)[-1].text)


def has_calls(c: Claim, node: str, total: str, parts: str) -> bool:
    """The calls that have left for the node by then, less its answers, are at least those that it has to answer."""
    counts = {listed: int(count.replace(",", "")) for count, listed in re.findall(r"([\d,]+) from ([^;]+)", parts)}

    def open_calls(listed: str) -> int:
        sent = Events(e for e in c.all("send", listed, node, "call …") if e.at <= c.at)
        return len(sent) - sum(e.at < c.at for e in c.all("send", node, listed, "return …"))

    is_sum = sum(counts.values()) == int(total.replace(",", ""))
    return is_sum and all(0 < count <= open_calls(listed) for listed, count in counts.items())


RULES: Rules = {
    r"(?:, after|, and|has received| after) <q> from <ns>(?! at )": lambda c, q, n: (
        arrive(c, q, n) if c.kind in ("election", "role") else None
    ),
    "No node is in both groups": are_disjoint,
    "(Before that|Later), at <t>, <n> sends <q> to <n>": is_ordered,
    "<n> sends <q> to <n> in answer to <q>": is_answer,
    "<n> begins to send <q>(?: at <t>)?": lambda c, n, q, t: c.cited.of("send", n, "", f"{q}…", t),
    "From <t> on, it sends <q>": lambda c, t, q: c.cited.of("send", c.first.who, "", f"{q}…", t),
    "No <q> sent since that write has reached <n> by then": has_not_reached,
    "<n>(?:, as [^,]*,)? gets <q> through <n> as <q>": is_relayed,
    "<n> sends <q> to <n> at <t>, and (?:the same again|<q>) to <n> at <t>. Both arrive": is_repeated,
    "On the (first|second), <n> sends <q>": follows_pass,
    r"<n> had sent <q> to \S+ at <t>, before that write began": precedes_write,
    "after it has sent <q> as <role>": asked_as,
    "From <t> until the read, <n> sends nothing to <n>": is_silent,
    "Squall notes <q>": lambda c, q: c.of("log", text=f"squall: {q}"),
    "<n> has <i> calls? to answer: (.*)": has_calls,
}
