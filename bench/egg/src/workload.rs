//! Parses a workload, and runs it until the goals hold or a limit is reached.

use crate::processor::processor_seconds;
use egg::*;
use std::fmt::Display;

#[derive(Default)]
pub struct Workload {
    pub language: String,
    simple: bool,
    iterations: usize,
    nodes: usize,
    /// The number of repetitions. The reported time is their total.
    times: usize,
    terms: Vec<String>,
    /// The patterns that the e-class of the last term must match.
    goals: Vec<String>,
    pub rules: Vec<RuleText>,
}

/// `rule NAME ; LEFT ; RIGHT ; CONDITION ...`
pub struct RuleText {
    pub name: String,
    pub left: String,
    pub right: String,
    pub conditions: Vec<Vec<String>>,
}

impl Workload {
    pub fn parse(text: &str) -> Self {
        let mut workload = Workload {
            times: 1,
            ..Default::default()
        };
        for line in text.lines().filter(|line| !line.is_empty()) {
            let (key, value) = line.split_once(' ').expect("a key and a value");
            let count = || value.parse().expect("a number");
            match key {
                "language" => workload.language = value.into(),
                "scheduler" => workload.simple = value == "simple",
                "iterations" => workload.iterations = count(),
                "nodes" => workload.nodes = count(),
                "times" => workload.times = count(),
                "term" => workload.terms.push(value.into()),
                "goal" => workload.goals.push(value.into()),
                "rule" => workload.rules.push(RuleText::parse(value)),
                _ => panic!("no setting {key}"),
            }
        }
        workload
    }
}

impl RuleText {
    fn parse(text: &str) -> Self {
        let mut parts = text.split(';').map(|part| part.trim().to_string());
        let mut next = || parts.next().expect("name, left and right side");
        let (name, left, right) = (next(), next(), next());
        let conditions = parts
            .map(|part| part.split(' ').map(String::from).collect())
            .collect();
        RuleText {
            name,
            left,
            right,
            conditions,
        }
    }
}

/// Builds a rule that has a condition or a custom applier.
pub type SpecialRule<L, N> = fn(&RuleText, Pattern<L>) -> Rewrite<L, N>;

pub fn run<L, N>(workload: &Workload, special: SpecialRule<L, N>) -> String
where
    L: Language + FromOp + Display + Send + Sync + 'static,
    N: Analysis<L> + Default + 'static,
{
    let rules: Vec<Rewrite<L, N>> = workload
        .rules
        .iter()
        .map(|rule| make(rule, special))
        .collect();
    let terms: Vec<RecExpr<L>> = workload.terms.iter().map(|term| read(term)).collect();
    let goals: Vec<Pattern<L>> = workload.goals.iter().map(|goal| read(goal)).collect();
    let start = processor_seconds();
    let mut last = None;
    for _ in 0..workload.times {
        last = Some(run_once(workload, &rules, &terms, &goals));
    }
    let seconds = processor_seconds() - start;
    let (runner, proved) = last.expect("at least one run");
    format!(
        "{{\"milliseconds\":{:.3},\"iterations\":{},\"nodes\":{},\"classes\":{},\"proved\":{}}}",
        seconds * 1000.0,
        runner.iterations.len(),
        runner.egraph.total_number_of_nodes(),
        runner.egraph.number_of_classes(),
        proved,
    )
}

fn run_once<L, N>(
    workload: &Workload,
    rules: &[Rewrite<L, N>],
    terms: &[RecExpr<L>],
    goals: &[Pattern<L>],
) -> (Runner<L, N>, bool)
where
    L: Language + FromOp + Display + 'static,
    N: Analysis<L> + Default + 'static,
{
    let mut runner = Runner::<L, N>::default()
        .with_iter_limit(workload.iterations)
        .with_node_limit(workload.nodes)
        .with_time_limit(std::time::Duration::from_secs(600));
    if workload.simple {
        runner = runner.with_scheduler(SimpleScheduler);
    }
    for term in terms {
        runner = runner.with_expr(term);
    }
    let root = *runner.roots.last().expect("a term");
    let wanted = goals.to_vec();
    if !wanted.is_empty() {
        runner = runner.with_hook(move |runner| match holds(&runner.egraph, root, &wanted) {
            true => Err("proved".into()),
            false => Ok(()),
        });
    }
    let runner = runner.run(rules);
    let proved = holds(&runner.egraph, root, goals);
    (runner, proved)
}

fn holds<L: Language, N: Analysis<L>>(
    egraph: &EGraph<L, N>,
    root: Id,
    goals: &[Pattern<L>],
) -> bool {
    goals
        .iter()
        .all(|goal| goal.search_eclass(egraph, root).is_some())
}

fn make<L, N>(text: &RuleText, special: SpecialRule<L, N>) -> Rewrite<L, N>
where
    L: Language + FromOp + Display + Send + Sync + 'static,
    N: Analysis<L> + 'static,
{
    let left: Pattern<L> = read(&text.left);
    if !text.conditions.is_empty() {
        return special(text, left);
    }
    let right: Pattern<L> = read(&text.right);
    Rewrite::new(text.name.clone(), left, right).expect("the left side binds all variables")
}

pub fn read<T: std::str::FromStr>(text: &str) -> T
where
    T::Err: std::fmt::Debug,
{
    text.parse().expect("a term, pattern or variable")
}
