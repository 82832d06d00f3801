//! The wording of a client's operation.

use sim_core::records::Record;
use sim_core::{Answer, Call, Entry, Outcome, Peer, Reason, SimDuration, Time, Value};

use super::{Finding, Kind};
use crate::histories::{KeyNames, workload_call};

/// Maximum number of characters of a call or a result.
const QUOTED_MAX: usize = 60;

/// Describes the start of the history's operation at `index`: `c1 begins "read x0"`.
#[must_use]
pub fn invocation(record: &Record, index: usize) -> Finding {
    let entry = &record.history.entries[index];
    let (peer, client, call) = parts(record, entry);
    Finding::new(Kind::Operation, entry.invoked, peer.as_slice(), format!("{client} begins \"{call}\""))
}

/// Describes how an operation ends: `n4 answers "read x0" of c1: 896`. Of a long list, says only whether it contains
/// `sought`. An operation with an unknown outcome has the time of its invocation.
#[must_use]
pub fn operation(record: &Record, index: usize, sought: Option<&Value>) -> Finding {
    let entry = &record.history.entries[index];
    let (peer, client, call) = parts(record, entry);
    let mut call = format!("\"{call}\" of {client}");
    let attempts = |text: String| if entry.attempts > 1 { text } else { String::new() };
    let text = match &entry.outcome {
        Outcome::Failed(reason) | Outcome::Unknown(reason) => {
            let ending = match reason {
                Reason::Timeout => "gets no reply in time",
                Reason::EndOfRun => "is unfinished when the run ends",
                Reason::Rejected => "is rejected",
                Reason::Unreachable if entry.is_failed() => "fails as unreachable",
                Reason::Aborted => "is aborted",
                Reason::Unreachable | Reason::Unstated => "ends with an error",
            };
            format!("{call} {ending}{}", attempts(format!(", after {} attempts", entry.attempts)))
        }
        Outcome::Ok(answer) => {
            if entry.completed.since(entry.invoked) > SimDuration::ms(100) {
                call += &format!(", asked at {:.3} s", entry.invoked.as_secs_f64());
            }
            call += &attempts(format!(", after {} attempts", entry.attempts));
            let by = entry.answered_by.map_or_else(|| "the system".into(), |node| record.name_of(node));
            match result(&entry.operation.call, answer, sought) {
                Some(result) => format!("{by} answers {call}: {result}"),
                None => format!("{by} acknowledges {call}"),
            }
        }
    };
    let at = if entry.completed == Time::NEVER { entry.invoked } else { entry.completed };
    Finding::new(Kind::Operation, at, entry.answered_by.or(peer).as_slice(), text)
}

/// Returns an operation's client, the client's name, and the call.
fn parts(record: &Record, Entry { process, operation, .. }: &Entry) -> (Option<Peer>, String, String) {
    let call = files::shortened(
        &match (&operation.call, workload_call(&operation.call)) {
            (call, _) if record.methods.name_of(call).is_some() => record.methods.describe(operation),
            (Call::Invoke { method: 0, payload }, None) => format!("request {payload}"),
            (_, named) => named.unwrap_or_else(|| operation.to_string()),
        },
        QUOTED_MAX,
    );
    let peer = process.checked_rem(record.clients.len() as u32).map(Peer::client);
    (peer, KeyNames::of_run(record.clients.len()).process_label(*process), call)
}

fn result(call: &Call, answer: &Answer, sought: Option<&Value>) -> Option<String> {
    match answer {
        Answer::Txn(steps) => Some(files::shortened(
            &steps.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
            QUOTED_MAX,
        )),
        Answer::Value(Value::Nil) if !call.is_read_only() && !matches!(call, Call::Dequeue | Call::Pop) => {
            None
        }
        Answer::Value(value) => {
            let text = value.to_string();
            let summary = sought.filter(|_| text.len() > QUOTED_MAX).and_then(|sought| value.summary(sought));
            summary.or_else(|| Some(files::shortened(&text, QUOTED_MAX)))
        }
    }
}
