//! Turns the text of an expression into a term. An error quotes the offending text first, for the caret.

use std::collections::BTreeSet;

use minijinja::machinery::ast::{BinOp, BinOpKind, Call, CallArg, CompareOpKind, Expr, UnaryOpKind};
use minijinja::machinery::parse_expr;
use minijinja::value::ValueKind;

use super::term::{FUNCTIONS, Function, Operator, Term, divide, floor_divide, remainder};
use crate::types::nearest::unknown;

/// These two bound the steps of an expression, and the stack of its parser.
const LENGTH_MAX: usize = 400;
const BRACKETS_MAX: usize = 24;

/// The habits of other languages, each with its replacement.
const HABITS: [(&str, &str); 4] = [("&&", "and"), ("!", "not"), ("^", "**"), ("?", "A if CONDITION else B")];

struct Translator<'a> {
    text: &'a str,
    names: &'a [String],
    reads: BTreeSet<usize>,
}

/// Returns the term, and the indexes of the names that it reads.
pub(super) fn translate(text: &str, names: &[String]) -> Result<(Term, BTreeSet<usize>), String> {
    if text.len() > LENGTH_MAX || text.matches(['(', '[', '{']).count() > BRACKETS_MAX {
        return Err(format!(
            "at most {LENGTH_MAX} characters and {BRACKETS_MAX} pairs of brackets; split the expression"
        ));
    }
    // The parser would take these for the end of a template's tag.
    if let Some(brace) = text.matches(['{', '}']).next() {
        return Err(format!("unexpected \"{brace}\"; write the expression without braces"));
    }
    // The parser would take this for a filter.
    if let Some(start) = text.find("||") {
        return Err(format!("cannot read \"{}\": write `or`", &text[start..]));
    }
    let tree = parse_expr(text).map_err(|error| syntax_error(text, &error))?;
    let mut translator = Translator { text, names, reads: BTreeSet::new() };
    Ok((translator.term(&tree)?, translator.reads))
}

fn syntax_error(text: &str, error: &minijinja::Error) -> String {
    let start = error.range().map_or(0, |range| range.start);
    let (before, rest) = text.split_at_checked(start).unwrap_or(("", text));
    let reason = match HABITS.iter().find(|(habit, _)| rest.starts_with(habit)) {
        Some((_, own)) => format!("write `{own}`"),
        None if before.ends_with(char::is_numeric) && rest.starts_with(char::is_alphabetic) => {
            "times are in seconds, and only `params` can have units".into()
        }
        None => error.detail().unwrap_or("syntax error").into(),
    };
    format!("cannot read \"{rest}\": {reason}")
}

impl Translator<'_> {
    fn term(&mut self, tree: &Expr<'_>) -> Result<Term, String> {
        Ok(match tree {
            Expr::Var(variable) => {
                let slot = self.names.iter().position(|name| name == variable.id);
                let slot =
                    slot.ok_or_else(|| unknown("name", variable.id, self.names.iter().map(String::as_str)))?;
                self.reads.insert(slot);
                Term::Slot(slot)
            }
            Expr::Const(constant) if constant.value.kind() == ValueKind::Bool => {
                Term::Number(constant.value.is_true().into())
            }
            Expr::Const(constant) => {
                Term::Number(f64::try_from(constant.value.clone()).map_err(|_| self.refusal(tree))?)
            }
            Expr::UnaryOp(unary) => {
                let function: fn(f64) -> f64 = match unary.op {
                    UnaryOpKind::Not => |a| f64::from(a == 0.0),
                    UnaryOpKind::Neg => |a| 0.0 - a,
                };
                Term::Unary(function, Box::new(self.term(&unary.expr)?))
            }
            Expr::BinOp(binary) => self.binary(binary)?.ok_or_else(|| self.refusal(tree))?,
            Expr::Compare(chain) => {
                let first = Box::new(self.term(&chain.expr)?);
                let mut links = Vec::new();
                for link in &chain.ops {
                    links.push((
                        comparison(&link.op).ok_or_else(|| self.refusal(tree))?,
                        self.term(&link.expr)?,
                    ));
                }
                Term::Chain(first, links)
            }
            Expr::IfExpr(choice) => {
                let other = choice.false_expr.as_ref().ok_or("\"if\" requires an `else`")?;
                Term::If(Box::new([
                    self.term(&choice.test_expr)?,
                    self.term(&choice.true_expr)?,
                    self.term(other)?,
                ]))
            }
            Expr::Call(call) => self.call(call)?,
            _ => return Err(self.refusal(tree)),
        })
    }

    fn binary(&mut self, BinOp { op, left, right }: &BinOp<'_>) -> Result<Option<Term>, String> {
        let has_unclear_base = match left {
            Expr::BinOp(base) => matches!(base.op, BinOpKind::Pow),
            _ => matches!(left, Expr::UnaryOp(_)),
        };
        let terms = Box::new([self.term(left)?, self.term(right)?]);
        Ok(match op {
            BinOpKind::Pow if has_unclear_base => {
                return Err(
                    "Jinja and Python disagree on the base of this \"**\"; write pow(base, exponent)".into(),
                );
            }
            BinOpKind::ScAnd => Some(Term::And(terms)),
            BinOpKind::ScOr => Some(Term::Or(terms)),
            _ => operator(op).map(|operator| Term::Binary(operator, terms)),
        })
    }

    fn call(&mut self, call: &Call<'_>) -> Result<Term, String> {
        let Expr::Var(callee) = &call.expr else { return Err(self.refusal(&call.expr)) };
        let known = FUNCTIONS.into_iter().find(|(name, _)| *name == callee.id);
        let (name, function) =
            known.ok_or_else(|| unknown("function", callee.id, FUNCTIONS.iter().map(|(name, _)| *name)))?;
        let mut terms = Vec::new();
        for argument in &call.args {
            let CallArg::Pos(tree) = argument else {
                return Err(format!("\"{name}\" takes only plain arguments"));
            };
            terms.push(self.term(tree)?);
        }
        let expected = match (function, terms.len()) {
            (Function::Random, 0) => return Ok(Term::Random),
            (Function::Unary(function), 1) => return Ok(Term::Unary(function, Box::new(terms.remove(0)))),
            (Function::Binary(operator), 2) | (Function::Fold(operator), 2..) => {
                let first = terms.remove(0);
                return Ok(terms
                    .into_iter()
                    .fold(first, |left, right| Term::Binary(operator, Box::new([left, right]))));
            }
            (Function::Random, _) => "no argument",
            (Function::Unary(_), _) => "one argument",
            (Function::Binary(_), _) => "two arguments",
            (Function::Fold(_), _) => "two or more arguments",
        };
        Err(format!("\"{name}\" takes {expected}, found {}", terms.len()))
    }

    fn refusal(&self, tree: &Expr<'_>) -> String {
        let span = tree.span();
        let part = self.text.get(span.start_offset as usize..span.end_offset as usize).unwrap_or(self.text);
        format!(
            "\"{part}\" is not available; a policy has only numbers, operators and functions such as min(a, b)"
        )
    }
}

fn operator(kind: &BinOpKind) -> Option<Operator> {
    Some(match kind {
        BinOpKind::Eq => |a, b| f64::from(a == b),
        BinOpKind::Ne => |a, b| f64::from(a != b),
        BinOpKind::Lt => |a, b| f64::from(a < b),
        BinOpKind::Lte => |a, b| f64::from(a <= b),
        BinOpKind::Gt => |a, b| f64::from(a > b),
        BinOpKind::Gte => |a, b| f64::from(a >= b),
        BinOpKind::Add => |a, b| a + b,
        BinOpKind::Sub => |a, b| a - b,
        BinOpKind::Mul => |a, b| a * b,
        BinOpKind::Div => divide,
        BinOpKind::FloorDiv => floor_divide,
        BinOpKind::Rem => remainder,
        BinOpKind::Pow => libm::pow,
        _ => return None,
    })
}

fn comparison(kind: &CompareOpKind) -> Option<Operator> {
    operator(&match kind {
        CompareOpKind::Eq => BinOpKind::Eq,
        CompareOpKind::Ne => BinOpKind::Ne,
        CompareOpKind::Lt => BinOpKind::Lt,
        CompareOpKind::Lte => BinOpKind::Lte,
        CompareOpKind::Gt => BinOpKind::Gt,
        CompareOpKind::Gte => BinOpKind::Gte,
        _ => return None,
    })
}
