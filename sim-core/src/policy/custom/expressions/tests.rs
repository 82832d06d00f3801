//! Tests of the values and the errors of expressions.

use proptest::prelude::{ProptestConfig, proptest};
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::translate::translate;
use crate::env::random::Rng;

/// Evaluates with x = 3.
fn value(text: &str) -> Result<Option<f64>, String> {
    Ok(translate(text, &["x".into()])?.0.value(&[3.0], &mut Rng::from_key(1)))
}

#[test]
fn values_are_those_of_python() {
    for (text, expected) in [
        ("1 + 2 * x ** 2 - 7 / 2", 15.5),
        ("-7 // 2", -4.0),
        ("1 // 0.1", 9.0),
        ("hash(ceil(-0.5), 1) == hash(0, 1)", 1.0),
        ("-7 % x", 2.0),
        ("7 % -x", -2.0),
        ("2 ** -1", 0.5),
        ("1 < x <= 3", 1.0),
        ("1 < x < 3", 0.0),
        ("0 or x", 3.0),
        ("x and 5", 5.0),
        ("not x == 3 or False", 0.0),
        ("x != 3 and 1 / 0", 0.0),
        ("1 / 0 if x > 3 else 2 if x >= 3 else 4", 2.0),
        ("min(9, x, 4) + max(1, 2) + true", 6.0),
        ("floor(-1.5) + ceil(1.2) * abs(-2) + sqrt(9) + exp(0) + log(1) + round(0.7)", 7.0),
        ("min(30, pow(2, 5000))", 30.0),
        ("hash(x, 1) == hash(3, 1) != hash(1, 3)", 1.0),
        ("0 < random() != random() < 1", 1.0),
    ] {
        assert_eq!(value(text), Ok(Some(expected)), "{text}");
    }
}

#[test]
fn no_comparison_hides_an_undefined_step() {
    for text in ["x / 0 > 1", "min(1, sqrt(-x))", "1 if x % 0 else 2", "not log(-1)", "pow(x // 0, 0)"] {
        assert_eq!(value(text), Ok(None), "{text}");
    }
}

#[test]
fn an_error_quotes_its_cause() {
    for (text, expected) in [
        ("mni(x, 1)", r#"unknown function "mni"; did you mean "min"?"#),
        ("min(x)", "two or more arguments, found 1"),
        ("x && 1", r#""&& 1": write `and`"#),
        ("x * 100ms", "times are in seconds"),
        ("'a' * 1000000000", r#""'a'" is not available"#),
        ("x if x", "requires an `else`"),
        ("-x ** 2", "write pow("),
        ("2 ** x ** 2", "write pow("),
        ("x }} y", "without braces"),
        (&"(".repeat(25), "split the expression"),
    ] {
        assert!(value(text).is_err_and(|error| error.contains(expected)), "{text}: {:?}", value(text));
    }
}

#[test]
fn the_deepest_expressions_fit_the_stack() {
    let nested = format!("{}x{}", "abs(".repeat(24), ")".repeat(24));
    for text in [nested, "-".repeat(398) + "x", "0+".repeat(199) + "x"] {
        assert_eq!(value(&text), Ok(Some(3.0)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_has_a_number_or_an_error(words in proptest::collection::vec(
        select(Vec::from_iter("x;1;0;1e999;.;(;);[;];,;-;**;/;%;<; if ; else ; not ; in ;min;|;';é;\n;=;:;\\;0x".split(';'))), 0..8,
    )) {
        assert!(!value(&words.concat()).is_ok_and(|value| value.is_some_and(f64::is_nan)));
    }
}
