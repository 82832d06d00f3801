//! A compiled expression and its functions. It has no loop and allocates nothing, so its size bounds its steps.

use crate::env::random::Rng;

pub(super) type Operator = fn(f64, f64) -> f64;

/// True is 1, and any number but 0 counts as true.
pub(super) enum Term {
    Number(f64),
    Slot(usize),
    Random,
    Unary(fn(f64) -> f64, Box<Term>),
    Binary(Operator, Box<[Term; 2]>),
    And(Box<[Term; 2]>),
    Or(Box<[Term; 2]>),
    /// The condition, and the values if it is true and false.
    If(Box<[Term; 3]>),
    /// Comparisons such as `a < b <= c`.
    Chain(Box<Term>, Vec<(Operator, Term)>),
}

#[derive(Clone, Copy)]
pub(super) enum Function {
    Random,
    Unary(fn(f64) -> f64),
    Binary(Operator),
    /// Of two or more arguments.
    Fold(Operator),
}

// `f64::min` and `f64::max` may return either zero.
pub(super) const FUNCTIONS: [(&str, Function); 12] = [
    ("min", Function::Fold(|a, b| if b < a { b } else { a })),
    ("max", Function::Fold(|a, b| if b > a { b } else { a })),
    ("abs", Function::Unary(f64::abs)),
    ("floor", Function::Unary(libm::floor)),
    ("ceil", Function::Unary(libm::ceil)),
    ("round", Function::Unary(libm::round)),
    ("sqrt", Function::Unary(libm::sqrt)),
    ("exp", Function::Unary(libm::exp)),
    ("log", Function::Unary(libm::log)),
    ("pow", Function::Binary(libm::pow)),
    ("hash", Function::Binary(hash)),
    ("random", Function::Random),
];

impl Term {
    /// Returns `None` if a step has no result, as a division by zero. Infinity is a result, so that `min` can cap a power.
    #[inline]
    pub(super) fn value(&self, slots: &[f64], rng: &mut Rng) -> Option<f64> {
        let value = match self {
            Term::Number(number) => *number,
            Term::Slot(slot) => slots[*slot],
            Term::Random => rng.open_unit(),
            Term::Unary(function, term) => function(term.value(slots, rng)?),
            Term::Binary(operator, terms) => {
                operator(terms[0].value(slots, rng)?, terms[1].value(slots, rng)?)
            }
            Term::And(terms) => match terms[0].value(slots, rng)? {
                0.0 => 0.0,
                _ => terms[1].value(slots, rng)?,
            },
            Term::Or(terms) => match terms[0].value(slots, rng)? {
                0.0 => terms[1].value(slots, rng)?,
                first => first,
            },
            Term::If(terms) => match terms[0].value(slots, rng)? {
                0.0 => terms[2].value(slots, rng)?,
                _ => terms[1].value(slots, rng)?,
            },
            Term::Chain(first, links) => {
                let mut left = first.value(slots, rng)?;
                for (holds, term) in links {
                    let right = term.value(slots, rng)?;
                    if holds(left, right) == 0.0 {
                        return Some(0.0);
                    }
                    left = right;
                }
                1.0
            }
        };
        (!value.is_nan()).then_some(value)
    }
}

pub(super) fn divide(a: f64, b: f64) -> f64 {
    if b == 0.0 { f64::NAN } else { a / b }
}

/// Has the sign of `b`, as in Python.
pub(super) fn remainder(a: f64, b: f64) -> f64 {
    let rest = libm::fmod(a, b);
    if rest != 0.0 && (rest < 0.0) != (b < 0.0) { rest + b } else { rest }
}

/// Agrees with [`remainder`], where the rounded quotient would reach the next whole number.
pub(super) fn floor_divide(a: f64, b: f64) -> f64 {
    libm::round(divide(a - remainder(a, b), b))
}

fn hash(a: f64, b: f64) -> f64 {
    // The sum turns -0 into 0.
    let [a, b] = [a, b].map(|number| (number + 0.0).to_bits());
    Rng::from_key(Rng::from_key(a).bits() ^ b).open_unit()
}
