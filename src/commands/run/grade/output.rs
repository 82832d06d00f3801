//! Formats marks as a table for a terminal, as CSV and as JSON.

use checks::tables::cell;
use serde_json::{Value, json};
use sim_core::types::number::counted;

use super::marks::{Mark, Status};
use crate::terminal::table::{Column, Table};

const TITLES: [&str; 9] =
    ["line", "student", "result", "variant", "subgoals", "moves", "prediction", "answer", "notes"];
/// The columns of a terminal's table. The notes follow below it.
const SHORT_COLUMNS: usize = 7;

/// Returns an error's message without the excerpt that follows it.
pub fn first_line(error: &str) -> String {
    let line = error.lines().next().unwrap_or_default();
    format!("Cannot run: {}.", files::shortened(line.trim_end_matches('.'), 200))
}

fn cells(mark: &Mark) -> [String; 9] {
    let judgement = mark.judgement.as_ref();
    // Another student's link earns no partial credit, nor does one that avoids the variants.
    let own = judgement.filter(|_| mark.status != Status::OtherName);
    let run = own.filter(|own| own.broken_rules.is_empty() && (own.variants == 0 || own.variant.is_some()));
    let prediction = own.and_then(|own| own.prediction.as_ref());
    [
        Some(mark.line.to_string()),
        Some(mark.student.clone()),
        Some(mark.status.word().into()),
        own.and_then(|own| Some(own.variant.as_ref()?.number.to_string())),
        // A spreadsheet would read "1/2" as a date.
        run.map(|own| {
            format!("{} of {}", own.subgoals.iter().filter(|goal| goal.met).count(), own.subgoals.len())
        }),
        run.map(|own| own.moves_used.to_string()),
        prediction.map(|own| own.word().into()),
        prediction.and_then(|own| own.given.clone()),
        Some(mark.notes.iter().map(|note| files::shortened(note, 300)).collect::<Vec<_>>().join(" ")),
    ]
    .map(|text| text.unwrap_or_default().replace(['\n', '\r', '\t'], " "))
}

fn solved(marks: &[Mark]) -> usize {
    marks.iter().filter(|mark| mark.status == Status::Solved).count()
}

pub fn text(marks: &[Mark]) -> String {
    let (mut table, mut notes) = (Table::new(0, &[Column::Right(0), Column::Left(0)]), String::new());
    table.row(&TITLES[..SHORT_COLUMNS]);
    for cells in marks.iter().map(cells) {
        table.row(cells[..SHORT_COLUMNS].iter().map(|cell| files::shortened(cell, 40)));
        let [line, .., note] = &cells;
        if !note.is_empty() {
            notes += &format!("line {line}: {note}\n");
        }
    }
    format!("{}\n{notes}{} of {} solved\n", table.render(), solved(marks), counted(marks.len() as u64, "row"))
}

pub fn csv(marks: &[Mark]) -> String {
    // In some locales a spreadsheet splits at semicolons, even inside quotes, and a formula could follow one.
    let safe = |text: String| {
        let is_formula = |part: &str| part.trim_start_matches([' ', '"']).starts_with(['=', '+', '-', '@']);
        let parts =
            text.split(';').map(|part| if is_formula(part) { format!("'{part}") } else { part.into() });
        cell(&parts.collect::<Vec<_>>().join(";"))
    };
    let rows: String = marks.iter().map(|mark| cells(mark).map(safe).join(",") + "\n").collect();
    // Without a byte-order mark, Excel reads UTF-8 in a Windows code page.
    format!("{}{}\n{rows}", if rows.is_ascii() { "" } else { "\u{feff}" }, TITLES.join(","))
}

pub fn json(puzzle: &str, marks: &[Mark], notes: &[String]) -> Value {
    let row = |mark: &Mark| {
        json!({
            "line": mark.line,
            "student": mark.student,
            "result": mark.status.word(),
            "notes": mark.notes,
            "same_student": mark.same_student,
            "same_moves": mark.same_moves,
            "puzzle": mark.judgement,
        })
    };
    let rows: Value = marks.iter().map(row).collect();
    json!({ "schema": 1, "scenario": puzzle, "solved": solved(marks), "rows": rows, "notes": notes })
}
