//! The lambda calculus with explicit substitution (`let`), partial evaluation and free variables.

use crate::workload::{read, RuleText};
use egg::*;
use std::collections::BTreeSet;

define_language! {
    pub enum Lambda {
        Truth(bool),
        Number(i32),
        "var" = Variable(Id),
        "lam" = Abstraction([Id; 2]),
        "app" = Application([Id; 2]),
        "let" = Let([Id; 3]),
        "fix" = Fixpoint([Id; 2]),
        "if" = If([Id; 3]),
        "+" = Sum([Id; 2]),
        "=" = Equals([Id; 2]),
        Name(Symbol),
    }
}

#[derive(Default)]
pub struct Scopes;

#[derive(Debug)]
pub struct Facts {
    free: BTreeSet<Id>,
    value: Option<Lambda>,
}

fn evaluate(egraph: &EGraph<Lambda, Scopes>, node: &Lambda) -> Option<Lambda> {
    let of = |id: &Id| egraph[*id].data.value.as_ref();
    match node {
        Lambda::Number(_) | Lambda::Truth(_) => Some(node.clone()),
        Lambda::Sum([a, b]) => match (of(a)?, of(b)?) {
            (Lambda::Number(a), Lambda::Number(b)) => a.checked_add(*b).map(Lambda::Number),
            _ => None,
        },
        Lambda::Equals([a, b]) => Some(Lambda::Truth(of(a)? == of(b)?)),
        _ => None,
    }
}

impl Analysis<Lambda> for Scopes {
    type Data = Facts;

    fn make(egraph: &mut EGraph<Lambda, Self>, node: &Lambda, _: Id) -> Facts {
        let mut free = BTreeSet::new();
        match node {
            Lambda::Variable(name) => {
                free.insert(*name);
            }
            Lambda::Let([name, value, body]) => {
                free.extend(&egraph[*body].data.free);
                free.remove(name);
                free.extend(&egraph[*value].data.free);
            }
            Lambda::Abstraction([name, body]) | Lambda::Fixpoint([name, body]) => {
                free.extend(&egraph[*body].data.free);
                free.remove(name);
            }
            _ => node.for_each(|child| free.extend(&egraph[child].data.free)),
        }
        Facts {
            free,
            value: evaluate(egraph, node),
        }
    }

    fn merge(&mut self, to: &mut Facts, from: Facts) -> DidMerge {
        let before = to.free.len();
        to.free.retain(|name| from.free.contains(name));
        DidMerge(before != to.free.len(), to.free.len() != from.free.len())
            | merge_option(&mut to.value, from.value, |a, b| {
                assert_eq!(*a, b, "equal classes have equal values");
                DidMerge(false, false)
            })
    }

    fn modify(egraph: &mut EGraph<Lambda, Self>, id: Id) {
        if let Some(value) = egraph[id].data.value.clone() {
            let constant = egraph.add(value);
            egraph.union(id, constant);
        }
    }
}

pub fn rule(text: &RuleText, left: Pattern<Lambda>) -> Rewrite<Lambda, Scopes> {
    let words = &text.conditions[0];
    let right: Pattern<Lambda> = read(&text.right);
    let made = match words[0].as_str() {
        "constant" => {
            let variable: Var = read(&words[1]);
            let condition = move |egraph: &mut EGraph<Lambda, Scopes>, _: Id, found: &Subst| {
                egraph[found[variable]].data.value.is_some()
            };
            Rewrite::new(
                text.name.clone(),
                left,
                ConditionalApplier {
                    condition,
                    applier: right,
                },
            )
        }
        "distinct" => {
            let condition = distinct(read(&words[1]), read(&words[2]));
            Rewrite::new(
                text.name.clone(),
                left,
                ConditionalApplier {
                    condition,
                    applier: right,
                },
            )
        }
        "alike" => {
            let condition = ConditionEqual::parse("(let ?x ?e ?then)", "(let ?x ?e ?else)");
            Rewrite::new(
                text.name.clone(),
                left,
                ConditionalApplier {
                    condition,
                    applier: right,
                },
            )
        }
        "rename" => {
            let condition = distinct(read("?v"), read("?w"));
            let applier = Rename {
                bound: read("?w"),
                value: read("?e"),
                fresh: read("?fresh"),
                kept: right,
                renamed: read("(lam ?fresh (let ?v ?e (let ?w (var ?fresh) ?body)))"),
            };
            Rewrite::new(
                text.name.clone(),
                left,
                ConditionalApplier { condition, applier },
            )
        }
        other => panic!("no condition {other}"),
    };
    made.expect("the left side binds all variables")
}

fn distinct(left: Var, right: Var) -> impl Fn(&mut EGraph<Lambda, Scopes>, Id, &Subst) -> bool {
    move |egraph, _, found| egraph.find(found[left]) != egraph.find(found[right])
}

/// Renames the bound variable `?w` if `?e` uses it, to a fresh name derived from the e-class.
struct Rename {
    bound: Var,
    value: Var,
    fresh: Var,
    kept: Pattern<Lambda>,
    renamed: Pattern<Lambda>,
}

impl Applier<Lambda, Scopes> for Rename {
    fn apply_one(
        &self,
        egraph: &mut EGraph<Lambda, Scopes>,
        id: Id,
        found: &Subst,
        searched: Option<&PatternAst<Lambda>>,
        rule: Symbol,
    ) -> Vec<Id> {
        let bound = found[self.bound];
        if !egraph[found[self.value]].data.free.contains(&bound) {
            return self.kept.apply_one(egraph, id, found, searched, rule);
        }
        let mut found = found.clone();
        let fresh = egraph.add(Lambda::Name(format!("_{id}").into()));
        found.insert(self.fresh, fresh);
        self.renamed.apply_one(egraph, id, &found, searched, rule)
    }
}
