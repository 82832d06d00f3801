//! Presents the grades of a suite: as a table, with the fields of Gradescope's `results.json`, and as JUnit's test cases.

use indexmap::IndexMap;
use serde_json::{Value, json};

use super::Grade;
use crate::out_dir::junit::{TestCase, TestSuite};
use crate::terminal::colour;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Returns the points earned, and those of all tests.
fn totals(grades: &[Grade]) -> (f64, f64) {
    grades.iter().fold((0.0, 0.0), |(score, max), grade| (score + grade.score(), max + grade.test.points))
}

/// Returns the runs of tests that have the same stage, or none.
fn stages(grades: &[Grade]) -> impl Iterator<Item = (Option<&str>, &[Grade])> {
    let stages = grades.chunk_by(|one, next| one.test.stage == next.test.stage);
    stages.map(|grades| (grades[0].test.stage.as_deref(), grades))
}

pub(super) fn document(grades: &[Grade]) -> Value {
    let (score, max_score) = totals(grades);
    let tests = Vec::from_iter(grades.iter().map(test_document));
    let mut document = json!({ "schema": 1, "score": score, "max_score": max_score, "tests": tests });
    let stage_document = |(name, grades): (Option<&str>, &[Grade])| {
        let (score, max_score) = totals(grades);
        Some(json!({ "name": name?, "score": score, "max_score": max_score }))
    };
    let stages = Vec::from_iter(stages(grades).filter_map(stage_document));
    if !stages.is_empty() {
        document["stages"] = stages.into();
    }
    document
}

fn test_document(grade: &Grade) -> Value {
    let mut document = json!({
        "name": grade.test.name,
        "score": grade.score(),
        "max_score": grade.test.points,
        "status": if grade.is_passed { "passed" } else { "failed" },
        "output": grade.output,
    });
    if let Some(stage) = &grade.test.stage {
        document["stage"] = stage.as_str().into();
    }
    if let Some(failure) = &grade.failure {
        document["failure"] = json!(failure);
    }
    if !grade.caveats.is_empty() {
        document["caveats"] = json!(grade.caveats);
    }
    document
}

/// Returns one JUnit suite for each stage.
pub(super) fn test_suites(suite: &str, grades: &[Grade]) -> Vec<TestSuite> {
    let test_suite = |(stage, grades): (Option<&str>, &[Grade])| {
        let name = stage.unwrap_or(suite);
        let case = |grade: &Grade| TestCase {
            class: name.into(),
            name: grade.test.name.clone(),
            properties: vec![
                ("score", grade.score().to_string()),
                ("max_score", grade.test.points.to_string()),
            ],
            failure: (!grade.is_passed).then(|| grade.cause.clone()),
            output: crate::out_dir::sharing::omission().map_or_else(|| grade.output.clone(), String::from),
        };
        TestSuite { name: name.into(), cases: grades.iter().map(case).collect() }
    };
    stages(grades).map(test_suite).collect()
}

pub(super) fn summary(grades: &[Grade]) -> String {
    let number = |points: f64| (points * 1e4).round() / 1e4;
    let points = |grades: &[Grade]| {
        let (score, max) = totals(grades);
        format!("{} of {}", number(score), number(max))
    };
    let mut text = String::new();
    for grade in grades.iter().filter(|grade| !grade.is_passed && grade.verdict.is_some()) {
        text += &format!("== {}\n{}\n", grade.test.name, grade.output);
    }
    let mut table = Table::new(0, &[Left(0), Left(0), Right(0), Left(0)]);
    for (stage, grades) in stages(grades) {
        if let Some(name) = stage {
            table.row([name, "", &points(grades), ""]);
        }
        for grade in grades {
            let name = format!("{}{}", if stage.is_some() { "  " } else { "" }, grade.test.name);
            let verdict = grade
                .verdict
                .map_or("not run".into(), |word| colour::verdict_word(word, colour::is_enabled()));
            let remark = match &grade.failure {
                Some(failure) => failure.rule.clone(),
                None if grade.is_passed && !grade.caveats.is_empty() => "see the caveats".into(),
                None => grade.cause.clone(),
            };
            table.row([&name, &verdict, &points(std::slice::from_ref(grade)), &remark]);
        }
    }
    table.row(["total", "", &points(grades), ""]);
    text += &table.render();
    text + &caveats(grades)
}

/// Lists each caveat once.
fn caveats(grades: &[Grade]) -> String {
    let mut tests: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for grade in grades {
        for caveat in &grade.caveats {
            tests.entry(caveat).or_default().push(&grade.test.name);
        }
    }
    let line = |(caveat, names): (&str, Vec<&str>)| match names[..] {
        [name] => format!("caveat of {name}: {caveat}\n"),
        _ => format!("caveat of {} tests: {caveat}\n", names.len()),
    };
    tests.into_iter().map(line).collect()
}
