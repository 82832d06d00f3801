//! Renders messages as a text sequence diagram: a column for each node and client, with time running downward.

use scenarios::format::escape::visible;
use sim_core::observers::trace::TraceLine;

/// Maximum number of columns. With more participants, no diagram is drawn.
const COLUMNS_MAX: usize = 12;
/// Maximum label length in characters.
const LABEL_MAX: usize = 60;

/// A trace line with its row type and column.
struct Event<'l> {
    line: &'l TraceLine,
    row: Row,
    /// The node or client in whose column the event appears. For a completed operation, this is the recipient of the
    /// reply.
    who: &'l str,
}

/// How a trace line is drawn in the diagram.
enum Row {
    /// An arrow for a delivered or lost message.
    Message { lost: bool },
    /// A local event at one node.
    Note,
    /// A fault or heal, drawn across all columns.
    Fault,
}

fn row(line: &TraceLine, who: &str) -> Option<Row> {
    match line.what {
        "message" | "request" | "complete"
            if !line.peer.is_empty() && !who.is_empty() && line.peer != who =>
        {
            Some(Row::Message { lost: false })
        }
        "drop" => Some(Row::Message { lost: true }),
        "fault" | "heal" => Some(Row::Fault),
        "status" | "mark" | "crash" | "halted" | "pause" | "resume" | "up" => Some(Row::Note),
        _ => None,
    }
}

/// Renders the diagram. Returns `None` if there are fewer than 2 or more than `COLUMNS_MAX` participants.
pub fn diagram(lines: &[TraceLine]) -> Option<String> {
    let events: Vec<Event<'_>> = lines
        .iter()
        .filter_map(|line| {
            let reply = || lines.iter().find(|other| Some(other.id) == line.cause && other.what == "reply");
            let client = || reply().map_or("", |reply| reply.peer.as_str());
            let who = if line.who.is_empty() { client() } else { line.who.as_str() };
            Some(Event { line, row: row(line, who)?, who })
        })
        .collect();
    let mut names: Vec<&str> = Vec::new();
    for Event { line, row, who } in &events {
        let peer = if matches!(row, Row::Message { .. }) { line.peer.as_str() } else { "" };
        for name in [peer, *who] {
            if !name.is_empty() && !names.contains(&name) {
                names.push(name);
            }
        }
    }
    if !(2..=COLUMNS_MAX).contains(&names.len()) {
        return None;
    }
    let widest = names.iter().map(|name| visible(name).chars().count()).max().unwrap_or_default();
    let width = (widest + 2).max(6);
    let column = |name: &str| names.iter().position(|other| *other == name).unwrap_or_default();
    let heads = names.iter().map(|name| format!("{:<width$}", visible(name)));
    let mut text = format!("{:>12}  {}", "s", heads.collect::<String>().trim_end()) + "\n";
    for Event { line, row, who } in events {
        let lanes = match row {
            Row::Message { lost } => arrow((column(&line.peer), column(who)), lost, names.len(), width),
            Row::Note => lanes(names.len(), width, |index| if index == column(who) { '●' } else { '│' }),
            Row::Fault => lanes(names.len(), width, |_| '┊'),
        };
        let label = match line.what {
            "message" | "request" | "complete" | "status" | "mark" => line.text.clone(),
            what => format!("{what} {}", line.text),
        };
        let label = visible(label.trim());
        let label = files::shortened(&label, LABEL_MAX);
        text.push_str(&format!("{:>12.6}  {lanes}{label}\n", line.at.as_secs_f64()));
    }
    Some(text)
}

/// Renders a row without an arrow, using `sign(column)` as each column's character.
fn lanes(count: usize, width: usize, sign: impl Fn(usize) -> char) -> String {
    (0..count).map(|index| format!("{:<width$}", sign(index))).collect()
}

/// Renders a row with an arrow between two columns. A lost message ends in `×`.
fn arrow((from, to): (usize, usize), lost: bool, count: usize, width: usize) -> String {
    let mut signs: Vec<char> = lanes(count, width, |_| '│').chars().collect();
    let (first, last) = (from.min(to) * width, from.max(to) * width);
    signs[first..=last].fill('─');
    (signs[first], signs[last]) = if from < to { ('├', '│') } else { ('│', '┤') };
    let tip = if from < to { last - 1 } else { first + 1 };
    signs[tip] = match (lost, from < to) {
        (true, _) => '×',
        (false, true) => '▶',
        (false, false) => '◀',
    };
    signs.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use sim_core::Time;
    use sim_core::observers::trace::TraceLine;

    use super::diagram;

    fn line(what: &'static str, at: u64, who: &str, peer: &str, text: &str) -> TraceLine {
        let (id, cause, operation) = (at, None, None);
        TraceLine {
            id,
            cause,
            operation,
            at: Time(at),
            who: who.into(),
            what,
            peer: peer.into(),
            text: text.into(),
        }
    }

    #[test]
    fn messages_lead_from_sender_to_receiver() {
        let lines = [
            line("request", 1_000_000, "n0", "c0", "write 1"),
            line("send", 1_000_000, "n0", "n1", "append"),
            line("drop", 2_000_000, "n1", "n0", "append"),
            line("crash", 3_000_000, "n0", "", ""),
            line("reply", 3_500_000, "n0", "c0", ""),
            TraceLine { cause: Some(3_500_000), ..line("complete", 4_000_000, "", "n0", "ok") },
        ];
        let expected = "           s  c0    n0    n1\n\
                        \x20   0.001000  ├────▶│     │     write 1\n\
                        \x20   0.002000  │     ├────×│     drop append\n\
                        \x20   0.003000  │     ●     │     crash\n\
                        \x20   0.004000  │◀────┤     │     ok\n";
        assert_eq!(diagram(&lines).as_deref(), Some(expected));
        assert_eq!(diagram(&lines[1..2]), None, "nothing arrives");
    }
}
