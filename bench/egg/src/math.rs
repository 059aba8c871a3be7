//! Symbolic mathematics with constant folding. An e-class with a value keeps only its leaves.

use crate::workload::{read, RuleText};
use egg::*;
use std::str::FromStr;

/// A constant: a small integer or a quotient of such integers, compared by value.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Number(f64);

impl Eq for Number {}
impl Ord for Number {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.0.total_cmp(&other.0)
    }
}
impl std::hash::Hash for Number {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.0.to_bits().hash(state)
    }
}
impl std::fmt::Display for Number {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        self.0.fmt(f)
    }
}
impl FromStr for Number {
    type Err = std::num::ParseFloatError;
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Number)
    }
}

define_language! {
    pub enum Math {
        "+" = Sum([Id; 2]),
        "-" = Difference([Id; 2]),
        "*" = Product([Id; 2]),
        "/" = Quotient([Id; 2]),
        "pow" = Power([Id; 2]),
        "d" = Derivative([Id; 2]),
        "i" = Integral([Id; 2]),
        "ln" = Logarithm(Id),
        "sqrt" = Root(Id),
        "sin" = Sine(Id),
        "cos" = Cosine(Id),
        Number(Number),
        Name(Symbol),
    }
}

#[derive(Default)]
pub struct Values;

impl Analysis<Math> for Values {
    type Data = Option<Number>;

    fn make(egraph: &mut EGraph<Math, Self>, node: &Math, _: Id) -> Self::Data {
        let of = |id: &Id| egraph[*id].data.map(|number| number.0);
        let value = match node {
            Math::Number(number) => number.0,
            Math::Sum([a, b]) => of(a)? + of(b)?,
            Math::Difference([a, b]) => of(a)? - of(b)?,
            Math::Product([a, b]) => of(a)? * of(b)?,
            Math::Quotient([a, b]) if of(b) != Some(0.0) => of(a)? / of(b)?,
            _ => return None,
        };
        // Adding 0 turns -0 into 0, which would otherwise be distinct constants.
        Some(Number(value + 0.0))
    }

    fn merge(&mut self, to: &mut Self::Data, from: Self::Data) -> DidMerge {
        merge_option(to, from, |a, b| {
            assert_eq!(*a, b, "equal classes have equal values");
            DidMerge(false, false)
        })
    }

    fn modify(egraph: &mut EGraph<Math, Self>, id: Id) {
        if let Some(value) = egraph[id].data {
            let constant = egraph.add(Math::Number(value));
            egraph.union(id, constant);
            egraph[id].nodes.retain(|node| node.is_leaf());
        }
    }
}

type Check = Box<dyn Fn(&EGraph<Math, Values>, &Subst) -> bool + Send + Sync>;

pub fn rule(text: &RuleText, left: Pattern<Math>) -> Rewrite<Math, Values> {
    let checks: Vec<Check> = text.conditions.iter().map(|words| check(words)).collect();
    let applier = ConditionalApplier {
        condition: move |egraph: &mut EGraph<Math, Values>, _: Id, found: &Subst| {
            checks.iter().all(|holds| holds(egraph, found))
        },
        applier: read::<Pattern<Math>>(&text.right),
    };
    Rewrite::new(text.name.clone(), left, applier).expect("the left side binds all variables")
}

fn check(words: &[String]) -> Check {
    let variable: Var = read(&words[1]);
    match words[0].as_str() {
        "nonzero" => {
            Box::new(move |egraph, found| egraph[found[variable]].data != Some(Number(0.0)))
        }
        "constant" => Box::new(move |egraph, found| egraph[found[variable]].data.is_some()),
        "name" => Box::new(move |egraph, found| is_name(egraph, found[variable])),
        "independent" => {
            let of: Var = read(&words[2]);
            Box::new(move |egraph, found| {
                let id = found[variable];
                egraph.find(id) != egraph.find(found[of])
                    && (egraph[id].data.is_some() || is_name(egraph, id))
            })
        }
        other => panic!("no condition {other}"),
    }
}

fn is_name(egraph: &EGraph<Math, Values>, id: Id) -> bool {
    egraph[id]
        .nodes
        .iter()
        .any(|node| matches!(node, Math::Name(_)))
}
