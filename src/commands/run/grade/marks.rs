//! Gives each submission its result, and finds those that share a student or their moves.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use scenarios::format::homework::student_key;
use scenarios::teaching::{Judgement, Link, Referee};
use sim_core::SimDuration;
use unicode_normalization::UnicodeNormalization as _;

use super::submissions::Submission;

/// Loading a link takes longer with every change, and cannot be interrupted.
const CHANGES_MAX: usize = 200;
/// As much as a main thread has.
const STACK_BYTES: usize = 8 << 20;
/// The number of other rows that a note names.
const NAMED_MAX: usize = 3;

/// The result of a submission.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Status {
    Solved,
    NotSolved,
    /// The moves reach the goal, but the question has no answer.
    NoPrediction,
    /// The puzzle has variants, and the link is of none.
    NoName,
    /// The link has another name than its row.
    OtherName,
    NoLink,
    Error,
}

/// A row of the table.
pub struct Mark {
    pub line: usize,
    /// The name in the row, or else in the link.
    pub student: String,
    pub status: Status,
    /// The judgement of the link under the name that the link itself has.
    pub judgement: Option<Judgement>,
    /// The lines of this student's other submissions.
    pub same_student: Vec<usize>,
    /// The lines on which other students make exactly these moves.
    pub same_moves: Vec<usize>,
    pub notes: Vec<String>,
}

impl Status {
    pub fn word(self) -> &'static str {
        match self {
            Status::Solved => "solved",
            Status::NotSolved => "not solved",
            Status::NoPrediction => "no prediction",
            Status::NoName => "no name",
            Status::OtherName => "other name",
            Status::NoLink => "no link",
            Status::Error => "error",
        }
    }
}

/// Returns one mark for each submission, in order.
pub fn of(referee: &Referee, submissions: &[Submission], max_time: SimDuration) -> Vec<Mark> {
    let mut marks: Vec<Mark> = submissions.iter().map(|own| mark(referee, own, max_time)).collect();
    let names: Vec<String> = marks.iter().map(|mark| key(&mark.student)).collect();
    let moves: Vec<_> =
        submissions.iter().map(|own| own.link.as_ref().map(Link::moves).unwrap_or_default()).collect();
    for own in 0..marks.len() {
        let (mut same_student, mut same_moves) = (Vec::new(), Vec::new());
        for (other, mark) in marks.iter().enumerate().filter(|(other, _)| *other != own) {
            if !names[own].is_empty() && names[own] == names[other] {
                same_student.push(mark);
            } else if !moves[own].is_empty() && moves[own] == moves[other] {
                same_moves.push(mark);
            }
        }
        let notes = [duplicates("student", &same_student), duplicates("moves", &same_moves)];
        let lines = [same_student, same_moves].map(|others| others.iter().map(|other| other.line).collect());
        let mark = &mut marks[own];
        [mark.same_student, mark.same_moves] = lines;
        mark.notes.extend(notes.into_iter().flatten());
    }
    marks
}

/// The player composes accents, and some programs save them apart from their letters.
fn key(name: &str) -> String {
    student_key(&name.nfc().collect::<String>())
}

fn duplicates(what: &str, others: &[&Mark]) -> Option<String> {
    let name = |mark: &&Mark| match mark.student.as_str() {
        "" => format!("line {}", mark.line),
        student => format!("line {} ({})", mark.line, files::shortened(student, 40)),
    };
    let mut named: Vec<String> = others.iter().take(NAMED_MAX).map(name).collect();
    if others.len() > NAMED_MAX {
        named.push(format!("and {} more", others.len() - NAMED_MAX));
    }
    (!others.is_empty()).then(|| format!("Same {what} as {}.", named.join(", ")))
}

fn mark(referee: &Referee, submission: &Submission, max_time: SimDuration) -> Mark {
    let Submission { line, name, link } = submission;
    let student = link.as_ref().and_then(Link::student).filter(|_| name.is_empty()).unwrap_or(name);
    let (status, notes, judgement) = match link.as_ref().map(|link| judge(referee, link, max_time)) {
        None => (Status::NoLink, Vec::new(), None),
        Some(Err(why)) => (Status::Error, vec![super::output::first_line(&why)], None),
        Some(Ok(judgement)) => {
            let (status, note) = status(student, &judgement);
            (status, note.into_iter().chain(judgement.reasons.clone()).collect(), Some(judgement))
        }
    };
    let student = student.split_whitespace().collect::<Vec<_>>().join(" ");
    Mark { line: *line, student, status, judgement, same_student: Vec::new(), same_moves: Vec::new(), notes }
}

fn status(student: &str, judgement: &Judgement) -> (Status, Option<String>) {
    match &judgement.student {
        // A link with a decomposed name is of another variant than the player gives that name.
        Some(other) if student_key(other) != key(student) => {
            let variant = judgement.variant.as_ref().map(|own| format!(", who has variant {}", own.number));
            let note = format!(
                "The link is that of \"{}\"{}.",
                files::shortened(other, 40),
                variant.unwrap_or_default()
            );
            (Status::OtherName, Some(note))
        }
        _ if !judgement.solved => (Status::NotSolved, None),
        None if judgement.variants > 0 => {
            (Status::NoName, Some("The link solves the puzzle as written, not a student's variant.".into()))
        }
        _ if judgement.prediction.as_ref().is_some_and(|own| own.given.is_none()) => {
            (Status::NoPrediction, None)
        }
        _ => (Status::Solved, None),
    }
}

/// Judges a link on a thread of its own, so that neither a panic nor slow loading affects the other rows.
fn judge(referee: &Referee, link: &Link, max_time: SimDuration) -> Result<Judgement, String> {
    let changes = link.moves().len();
    if changes > CHANGES_MAX {
        return Err(format!("the link has {changes} changes (limit: {CHANGES_MAX})"));
    }
    let (referee, link) = (referee.for_link(link).map_err(|why| why.to_string())?, link.clone());
    let attempt = move || {
        let broken_rules = referee.screen(&link)?;
        if !broken_rules.is_empty() {
            return Ok(referee.refuse(broken_rules));
        }
        let loaded = link.load(Some(referee.scenario()), &[]).map_err(|why| why.to_string())?;
        super::judge(&referee, &loaded, max_time)
    };
    let (sender, result) = mpsc::channel();
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
    thread.spawn(move || drop(sender.send(attempt()))).map_err(|why| why.to_string())?;
    result.recv_timeout(Duration::from_nanos(max_time.0)).map_err(|why| match why {
        RecvTimeoutError::Timeout => format!("the link exceeded --max-time {max_time}"),
        RecvTimeoutError::Disconnected => "Squall panicked on this link; please report it".into(),
    })?
}
