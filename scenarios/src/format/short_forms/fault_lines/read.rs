//! Reads the line of a fault.

use sim_core::faults::{Fault, PartitionShape, PlannedFault, Trigger};
use sim_core::{Distribution, Ratio, SimDuration, Target};

use super::cast::Cast;
use super::verbs::{self, SHAPES, VERBS, Words};
use super::whom;
use crate::format::presets::{self, PRESETS};
use crate::format::short_forms::surge;
use crate::syntax::{ParseError, distributions, nearest};

/// The end of a fault that recurs and never heals.
pub(super) const LASTING: &str = "until the end";

/// The word of a partition whose sides leave servers out.
pub(super) const PARTIAL: &str = "only";

const KEYWORDS: [&str; 6] = ["at", "after", "from", "every", "for", "until"];

#[derive(Default)]
pub(super) struct Times {
    pub(super) at: Option<SimDuration>,
    pub(super) every: Option<Distribution>,
    pub(super) duration: Option<Distribution>,
    pub(super) until: Option<SimDuration>,
    is_lasting: bool,
}

pub(super) fn line(text: &str, cast: &Cast) -> Result<PlannedFault, ParseError> {
    let is_in_number =
        |three: &[u8]| three[0].is_ascii_digit() && three[1] == b',' && three[2].is_ascii_digit();
    if text.as_bytes().windows(3).any(is_in_number) {
        return Err(ParseError::new("a number has no comma; write 1500ms or 1.5%"));
    }
    let spaced = text.replace('|', " | ").replace(',', " ");
    let words: Vec<&str> = spaced.split_whitespace().collect();
    let Some((verb, sample, length)) = verbs::find(&words) else { return Err(unknown_verb(&words, cast)) };
    let (end, times) = times_in(&words, length)?;
    let mut rest = Words(words[length..end].to_vec());
    if words[0] == "fail" && rest.0.iter().any(|word| word.ends_with('%')) {
        let problem =
            ParseError::new("`fail` with a share may mean requests or nodes; write `errors` or `crash`");
        return Err(problem.correcting("fail", "errors"));
    }
    let (target, fault) = if matches!(verb, "partition" | "isolate") {
        partition(rest, verb == "isolate", cast)?
    } else {
        let missing = || verbs::missing_amount(verb, sample, &words[..end].join(" "));
        let fault = verbs::read(verb, &mut rest).ok_or_else(missing)?;
        if let Fault::Slow { factor, extra: SimDuration::ZERO } = fault
            && cast.works_for_free
        {
            let problem = ParseError::new(
                "work takes no time in this scenario, so a factor changes nothing; add a time to each step",
            );
            return Err(problem.correcting(&format!("{factor}x"), "1ms"));
        }
        (whom::read(&rest.0, cast)?.unwrap_or_else(|| whom::narrowed(default_target(&fault), cast)), fault)
    };
    planned(times, target, fault, cast)
}

/// Reads the times of a line whose verb has `length` words. Returns the index of their first word too.
pub(super) fn times_in(words: &[&str], length: usize) -> Result<(usize, Times), ParseError> {
    // `from` begins a time only if one follows.
    let is_clause = |index: &usize| {
        let is_time = || words.get(index + 1).is_some_and(|next| next.starts_with(char::is_numeric));
        KEYWORDS.contains(&words[*index]) && (words[*index] != "from" || is_time())
    };
    let end = (length..words.len()).find(is_clause).unwrap_or(words.len());
    Ok((end, times(&words[end..])?))
}

/// Returns the time of a fault that states none, in a run of this length.
pub(super) fn default_start(duration: SimDuration) -> SimDuration {
    SimDuration::ms(duration.0 / 3 / SimDuration::ms(1).0)
}

/// Returns `usual`, or a longer duration if a fault would begin or end after that. The run then goes on after the fault.
pub(crate) fn duration_for<'l>(lines: impl Iterator<Item = &'l str>, usual: SimDuration) -> SimDuration {
    let needed = |line: &str| {
        let (_, times) = times_in(&Vec::from_iter(line.split_whitespace()), 1).ok()?;
        let length = times.duration.and_then(|length| length.mean()).unwrap_or_default();
        let first = times.at.or_else(|| times.every?.mean());
        let start = first.unwrap_or(default_start(usual));
        let end = times.until.unwrap_or(start.saturating_add(length));
        let longer = match (first, times.until) {
            (None, None) => SimDuration(length.0.saturating_mul(3)),
            _ => end.saturating_add(SimDuration(usual.0 / 2)),
        };
        (start >= usual || end > usual).then_some(longer)
    };
    lines.flat_map(|line| line.split(',')).filter_map(needed).fold(usual, Ord::max)
}

/// Returns a line whose clause `at`, `every` or `for` has this value.
pub(crate) fn with_time(line: &str, keyword: &str, value: &str) -> String {
    let mut words: Vec<&str> = line.split_whitespace().collect();
    if let Some(at) = words.windows(3).position(|three| three[0] == "from" && three[2] == "to") {
        words[at + 2] = "until";
    }
    let is_recurring = keyword == "every" || words.contains(&"every");
    let is_replaced = |clause: &[&str]| match (keyword, clause) {
        ("at", ["after", ..]) | ("for", ["until", "the", "end"]) => true,
        ("at", ["from", time]) => time.starts_with(char::is_numeric),
        ("for", ["until", ..]) => !is_recurring,
        _ => clause[0] == keyword,
    };
    let kept = words.chunk_by(|_, next| !KEYWORDS.contains(next)).filter(|clause| !is_replaced(clause));
    Vec::from_iter(kept.flatten().copied().chain([keyword, value])).join(" ")
}

pub(super) fn default_target(fault: &Fault) -> Target {
    match fault {
        Fault::HotKey(_) => Target::Clients,
        Fault::Partition { .. } => Target::One,
        _ if fault.affects_links() => Target::All,
        _ => Target::One,
    }
}

fn unknown_verb(words: &[&str], cast: &Cast) -> ParseError {
    let typed = words.first().copied().unwrap_or_default();
    let verbs = || VERBS.iter().map(|verb| verb.name).chain([surge::VERB]);
    let plans = PRESETS.iter().map(|plan| plan.name).filter(|_| words.len() == 1);
    let problem = ParseError::new(format!("unknown fault `{typed}`"))
        .expecting(format!("a plan's name, or one of {}", verbs().collect::<Vec<_>>().join(", ")))
        .help("a fault is one line, as in `crash leader at 5s for 2s`");
    // A later word may be the verb, as in `packet loss 10%` or `leader crash`.
    let later = (1..words.len()).find_map(|start| Some((start, verbs::find(&words[start..])?)));
    if let Some(plan) = words.get(..2).and_then(|name| presets::find(&name.join("-"))) {
        return problem.correcting(&words.join(" "), plan.name);
    }
    match (nearest(typed, verbs().chain(plans)), later) {
        (Some(meant), _) => problem.correcting(typed, meant),
        (None, Some((start, (verb, _, length)))) => {
            let whom = if whom::read(&words[..start], cast).is_ok() { &words[..start] } else { &[] };
            let meant = [&[verb], whom].concat();
            problem.correcting(&words[..start + length].join(" "), &meant.join(" "))
        }
        (None, None) => problem,
    }
}

fn times(mut words: &[&str]) -> Result<Times, ParseError> {
    let mut times = Times::default();
    while let [keyword, rest @ ..] = words {
        let length = rest.iter().position(|word| KEYWORDS.contains(word)).unwrap_or(rest.len());
        let value = &rest[..length];
        let time = |word: &str| word.parse::<SimDuration>().map_err(|_| no_time(keyword, &[word]));
        let span = || distributions::of_words(value).ok_or_else(|| no_time(keyword, value));
        let is_repeated = match (*keyword, value) {
            ("until", ["the", "end"]) => std::mem::replace(&mut times.is_lasting, true),
            ("every", _) => times.every.replace(span()?).is_some(),
            ("for", _) => times.duration.replace(span()?).is_some(),
            ("until", [end]) => times.until.replace(time(end)?).is_some(),
            ("from", [start, "to", end]) => {
                times.at.replace(time(start)?).is_some() || times.until.replace(time(end)?).is_some()
            }
            ("at" | "after" | "from", [start]) => times.at.replace(time(start)?).is_some(),
            _ => return Err(no_time(keyword, value)),
        };
        if is_repeated {
            return Err(ParseError::new(format!("`{keyword} {}` repeats a time; keep one", value.join(" "))));
        }
        words = &rest[length..];
    }
    Ok(times)
}

fn no_time(keyword: &str, value: &[&str]) -> ParseError {
    let typed = value.join(" ");
    let problem = ParseError::new(format!("expected a time such as 5s after `{keyword}`, found `{typed}`"));
    let unit = value.get(1).map_or("s", |unit| if unit.starts_with("sec") { "s" } else { unit });
    let meant = format!("{}{unit}", value.first().unwrap_or(&""));
    match meant.parse::<SimDuration>() {
        Ok(_) if value.len() <= 2 => {
            problem.correcting(&format!("{keyword} {typed}"), &format!("{keyword} {meant}"))
        }
        _ => problem,
    }
}

fn planned(times: Times, target: Target, fault: Fault, cast: &Cast) -> Result<PlannedFault, ParseError> {
    let Times { at, every, mut duration, until, is_lasting } = times;
    if duration.is_some() && (is_lasting || until.is_some() && every.is_none()) {
        return Err(ParseError::new("`for` and `until` both end this fault; keep one"));
    }
    let when = match every {
        Some(gap) => {
            let from = match (at, &gap) {
                (None, _) => SimDuration::ZERO,
                (Some(at), Distribution::Fixed(gap)) if at >= *gap => SimDuration(at.0 - gap.0),
                (Some(at), Distribution::Fixed(gap)) => {
                    let message =
                        format!("a fault that recurs every {gap} can first come at {gap}, not at {at}");
                    return Err(ParseError::new(message));
                }
                (Some(at), _) => at,
            };
            if duration.is_none() && !is_lasting && !fault.is_momentary() {
                duration = gap.mean().map(|mean| Distribution::Fixed(SimDuration(mean.0 / 2)));
            }
            Trigger::Every { gap, from, until }
        }
        None => {
            let at = at.unwrap_or(cast.start);
            if let Some(until) = until {
                let length = until.0.checked_sub(at.0).filter(|length| *length > 0);
                let length =
                    length.ok_or_else(|| ParseError::new(format!("{until} is not later than {at}")))?;
                duration = Some(Distribution::Fixed(SimDuration(length)));
            }
            Trigger::At(at)
        }
    };
    Ok(PlannedFault { duration, ..PlannedFault::new(when, target, fault) })
}

/// Reads `n0 n1 | n2 n3`, a target, a shape, or both. Without any, a partition makes two halves.
fn partition(mut words: Words<'_>, is_isolated: bool, cast: &Cast) -> Result<(Target, Fault), ParseError> {
    let (clients, share) = (words.phrase("with clients"), words.after("dropping").unwrap_or(Ratio::ONE));
    let (is_partial, stated) = (words.phrase(PARTIAL), words.choice(&SHAPES));
    // The other side of `leader from followers` is the rest.
    if let Some(from) = words.0.iter().position(|word| matches!(*word, "|" | "from"))
        && let [rest] | ["the", rest] = words.0[from + 1..]
        && (["rest", "others"].contains(&rest)
            || from > 0
                && cast.names.groups.iter().all(|group| group == whom::PLAIN_GROUP)
                && side_of(&words.0[..from], cast).is_err()
                && ["followers", "replicas", "backups", "majority"].contains(&rest))
    {
        words.0.truncate(from);
    }
    let (target, shape) = if words.0.iter().any(|word| matches!(*word, "|" | "from")) && stated.is_none() {
        let sides = words.0.split(|word| matches!(*word, "|" | "from")).map(|side| side_of(side, cast));
        let sides: Vec<Vec<String>> = sides.collect::<Result<_, _>>()?;
        if !is_partial {
            refuse_bridges(&sides, &words.0, cast)?;
        }
        (None, PartitionShape::Groups(sides))
    } else {
        let target = whom::read(&words.0, cast)?;
        let is_aimed = is_isolated || target.is_some();
        let default = match target {
            Some(Target::All) => PartitionShape::Shatter,
            _ if is_aimed => PartitionShape::Isolate,
            _ => PartitionShape::Halves,
        };
        if let Some(half) = whom::half(cast).filter(|_| !is_aimed && stated.is_none()) {
            let shape = PartitionShape::Isolate;
            return Ok((half, Fault::Partition { shape, clients, share, message_kind: None }));
        }
        let target = target.or_else(|| is_isolated.then(|| whom::narrowed(Target::One, cast)));
        (target, stated.unwrap_or(default))
    };
    Ok((target.unwrap_or_default(), Fault::Partition { shape, clients, share, message_kind: None }))
}

/// Refuses sides that leave servers out, because those would still connect all sides.
fn refuse_bridges(sides: &[Vec<String>], words: &[&str], cast: &Cast) -> Result<(), ParseError> {
    let servers =
        cast.names.nodes.iter().zip(&cast.names.groups).filter(|(_, group)| *group == whom::PLAIN_GROUP);
    let (named, left): (Vec<&str>, Vec<&str>) = servers
        .map(|(node, _)| node.as_str())
        .partition(|node| sides.iter().flatten().any(|own| own == node));
    if cast.has_parts || named.len() < 2 || left.is_empty() {
        return Ok(());
    }
    let (left, last) = (left.join(" "), words.last().copied().unwrap_or_default());
    let problem = ParseError::new(format!(
        "no side has {left}, which would still reach all sides; add them, or write `partition {PARTIAL} …` for that"
    ));
    Err(problem.correcting(last, &format!("{last} {left}")))
}

/// Returns the nodes on one side of a partition. Each word is a node, a client, a service or a zone.
fn side_of(words: &[&str], cast: &Cast) -> Result<Vec<String>, ParseError> {
    let names = &cast.names;
    let mut side = Vec::new();
    for word in words {
        let members = (0..names.nodes.len()).filter(|index| {
            let place = names.places.get(*index).map_or("", String::as_str);
            names.groups[*index] == *word || place == *word || place.split('/').next() == Some(word)
        });
        let members: Vec<String> = members.map(|index| names.nodes[index].clone()).collect();
        let is_client = word.strip_prefix('c').is_some_and(|index| index.parse::<u32>().is_ok());
        if members.is_empty() && !is_client && cast.is_complete && names.node(word).is_none() {
            let problem =
                ParseError::new(format!("a side of a partition has nodes, services or zones, not `{word}`"));
            return Err(problem.help("to cut a role or a count off from the rest, write `partition leader`"));
        }
        side.extend(if members.is_empty() { vec![word.to_string()] } else { members });
    }
    if side.is_empty() {
        return Err(
            ParseError::new("a side of this partition is empty").help("write `partition n0 n1 | n2 n3 n4`")
        );
    }
    Ok(side)
}
