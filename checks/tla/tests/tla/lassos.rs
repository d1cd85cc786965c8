//! Drawn graphs, fairness and properties, compared with a reference that tries all short lassos.

use crate::fixture::*;
use fastrand::Rng;
use quorate::verdict::Verdict;

const STATES: usize = 3;
const PROPERTIES: usize = 6;

/// The reference tries the runs with up to this many steps.
const MAX_STEPS: usize = 7;

/// The steps of an action, as values of `x`. They may include self-loops, which `<<A>>_x` excludes.
type Action = Vec<(usize, usize)>;

enum Formula {
    In(Vec<usize>),
    Enabled(Action),
    /// `<><<A>>_x`
    Happens(Action),
    /// `[][A]_x`
    Only(Action),
    Fair {
        is_strong: bool,
        action: Action,
    },
    Not(Box<Formula>),
    Always(Box<Formula>),
    Eventually(Box<Formula>),
    And(Box<[Formula; 2]>),
    Or(Box<[Formula; 2]>),
    LeadsTo(Box<[Formula; 2]>),
}

/// The run that visits `states`, and then `states[start..]` again and again.
struct Lasso {
    states: Vec<usize>,
    start: usize,
}

impl Lasso {
    /// The ways to read a finite run as an infinite one: it stops, or it repeats the steps since an earlier visit.
    fn all_of(run: &[usize]) -> Vec<Lasso> {
        let last = run.len() - 1;
        let starts = (0..last).filter(|start| run[*start] == run[last]);
        let loops = starts.map(|start| Lasso { states: run[..last].to_vec(), start });
        loops.chain([Lasso { states: run.to_vec(), start: last }]).collect()
    }

    /// The positions that the run visits from `at` on.
    fn from(&self, at: usize) -> std::ops::Range<usize> {
        at.min(self.start)..self.states.len()
    }

    fn step(&self, at: usize) -> (usize, usize) {
        (self.states[at], *self.states.get(at + 1).unwrap_or(&self.states[self.start]))
    }

    fn takes(&self, action: &Action, at: usize) -> bool {
        let (from, to) = self.step(at);
        from != to && action.contains(&(from, to))
    }

    fn enables(&self, action: &Action, at: usize) -> bool {
        action.iter().any(|(from, to)| *from == self.states[at] && from != to)
    }

    fn satisfies(&self, formula: &Formula, at: usize) -> bool {
        let eventually = |goal, at| self.from(at).any(|later| self.satisfies(goal, later));
        match formula {
            Formula::In(states) => states.contains(&self.states[at]),
            Formula::Enabled(action) => self.enables(action, at),
            Formula::Happens(action) => self.from(at).any(|later| self.takes(action, later)),
            Formula::Only(action) => self
                .from(at)
                .all(|later| self.step(later).1 == self.states[later] || self.takes(action, later)),
            Formula::Fair { is_strong, action } => {
                let mut enabled = self.from(self.start).map(|later| self.enables(action, later));
                let is_due = if *is_strong { enabled.any(|it| it) } else { enabled.all(|it| it) };
                !is_due || self.from(self.start).any(|later| self.takes(action, later))
            }
            Formula::Not(inner) => !self.satisfies(inner, at),
            Formula::Always(inner) => self.from(at).all(|later| self.satisfies(inner, later)),
            Formula::Eventually(inner) => eventually(inner, at),
            Formula::And(parts) => parts.iter().all(|part| self.satisfies(part, at)),
            Formula::Or(parts) => parts.iter().any(|part| self.satisfies(part, at)),
            Formula::LeadsTo(parts) => {
                self.from(at).all(|later| !self.satisfies(&parts[0], later) || eventually(&parts[1], later))
            }
        }
    }
}

fn action_text(action: &Action) -> String {
    let steps = action.iter().map(|(from, to)| format!(r" \/ (x = {from} /\ x' = {to})"));
    format!("(FALSE{})", String::from_iter(steps))
}

impl Formula {
    fn text(&self) -> String {
        let both =
            |parts: &[Formula; 2], operator| format!("{} {operator} {}", parts[0].text(), parts[1].text());
        let text = match self {
            Formula::In(states) => {
                format!(r"x \in {}", format!("{states:?}").replace('[', "{").replace(']', "}"))
            }
            Formula::Enabled(action) => format!("ENABLED <<{}>>_x", action_text(action)),
            Formula::Happens(action) => format!("<><<{}>>_x", action_text(action)),
            Formula::Only(action) => format!("[][{}]_x", action_text(action)),
            Formula::Fair { is_strong: true, action } => format!("SF_x({})", action_text(action)),
            Formula::Fair { action, .. } => format!("WF_x({})", action_text(action)),
            Formula::Not(inner) => format!("~{}", inner.text()),
            Formula::Always(inner) => format!("[]{}", inner.text()),
            Formula::Eventually(inner) => format!("<>{}", inner.text()),
            Formula::And(parts) => both(parts, r"/\"),
            Formula::Or(parts) => both(parts, r"\/"),
            Formula::LeadsTo(parts) => both(parts, "~>"),
        };
        format!("({text})")
    }

    fn draw(rng: &mut Rng, next: &Action, depth: u32) -> Formula {
        let inner = |rng: &mut Rng| Formula::draw(rng, next, depth - 1);
        let two = |rng: &mut Rng| Box::new([inner(rng), inner(rng)]);
        match rng.u8(if depth == 0 { 0..8 } else { 4..18 }) {
            0..=3 => Formula::In((0..STATES).filter(|_| rng.bool()).collect()),
            4 => Formula::Enabled(part_of(rng, next)),
            5 => Formula::Happens(part_of(rng, next)),
            6 => Formula::Only(part_of(rng, next)),
            7 => Formula::Fair { is_strong: rng.bool(), action: part_of(rng, next) },
            8 | 9 => Formula::Not(inner(rng).into()),
            10 | 11 => Formula::Always(inner(rng).into()),
            12 | 13 => Formula::Eventually(inner(rng).into()),
            14 => Formula::And(two(rng)),
            15 | 16 => Formula::Or(two(rng)),
            _ => Formula::LeadsTo(two(rng)),
        }
    }

    /// Most are weak or strong fairness of a part of `next`. The others may leave a run without a fair future.
    fn draw_assumption(rng: &mut Rng, next: &Action) -> Formula {
        match rng.u8(..10) {
            0 => Formula::Eventually(Formula::draw(rng, next, 2).into()),
            1 => Formula::Fair { is_strong: rng.bool(), action: part_of(rng, &all_steps()) },
            _ => Formula::Fair { is_strong: rng.bool(), action: part_of(rng, next) },
        }
    }
}

fn all_steps() -> Action {
    (0..STATES * STATES).map(|pair| (pair / STATES, pair % STATES)).collect()
}

fn part_of(rng: &mut Rng, action: &Action) -> Action {
    action.iter().copied().filter(|_| rng.bool()).collect()
}

/// The short lassos that begin with `run`.
fn lassos(run: &[usize], next: &Action) -> Vec<Lasso> {
    let mut all = Lasso::all_of(run);
    for (from, to) in next {
        if run.len() <= MAX_STEPS && run.last() == Some(from) && from != to {
            all.extend(lassos(&[run, &[*to]].concat(), next));
        }
    }
    all
}

/// Returns the number of properties that hold, and of those that are violated.
fn compare(seed: u64) -> [usize; 2] {
    let rng = &mut Rng::with_seed(seed);
    let next = Vec::from_iter(all_steps().into_iter().filter(|_| rng.u8(..4) > 0));
    let initial = 0..rng.usize(1..=2);
    let assumptions = Vec::from_iter((0..rng.u8(..4)).map(|_| Formula::draw_assumption(rng, &next)));
    let properties = Vec::from_iter((0..PROPERTIES).map(|_| Formula::draw(rng, &next, 3)));

    let fairness = String::from_iter(assumptions.iter().map(|formula| format!(r" /\ {}", formula.text())));
    let mut body = format!("EXTENDS Naturals VARIABLE x\nSpec == x \\in 0..{} /\\ ", initial.end - 1);
    body += &format!("[][{}]_x{fairness}\n", action_text(&next));
    let mut config = "CHECK_DEADLOCK FALSE SPECIFICATION Spec PROPERTIES".to_owned();
    for (index, property) in properties.iter().enumerate() {
        // The disjunct keeps the conjuncts `P`, `[]P` and `[][A]_x` from becoming claims of their own.
        body += &format!("P{index} == {} \\/ <>FALSE\n", property.text());
        config += &format!(" P{index}");
    }
    let report = searched(&module(&body, &config));

    let is_fair = |lasso: &Lasso| assumptions.iter().all(|formula| lasso.satisfies(formula, 0));
    let fair = Vec::from_iter(initial.flat_map(|first| lassos(&[first], &next)).filter(is_fair));
    let mut counts = [0, 0];
    for (index, property) in properties.iter().enumerate() {
        let violates = |lasso: &Lasso| !lasso.satisfies(property, 0);
        let verdict = &report.finding(&format!("P{index}")).unwrap().verdict;
        let is_right = match verdict {
            Verdict::Complete { .. } => !fair.iter().any(violates),
            Verdict::Bounded { .. } => fair.is_empty(),
            Verdict::Violated(run) => {
                let run = Vec::from_iter(run.states().map(|state| state.value("x").parse().unwrap()));
                let futures = lassos(&run, &next);
                let is_lasso = Lasso::all_of(&run).iter().any(|lasso| is_fair(lasso) && violates(lasso));
                // A fair future may be longer than the reference's, but not if the graph has no fair run at all.
                is_lasso || (futures.iter().all(violates) && !fair.is_empty())
            }
            _ => false,
        };
        assert!(is_right, "seed {seed}: P{index} is {verdict:?}, {:?}, in\n{body}", verdict.run());
        counts[0] += usize::from(verdict.is_green());
        counts[1] += usize::from(verdict.run().is_some());
    }
    counts
}

#[test]
fn verdicts_and_counterexamples_agree_with_all_short_lassos() {
    let counts = Vec::from_iter((0..100).map(compare));
    let [holding, violated] = [0, 1].map(|kind| counts.iter().map(|count| count[kind]).sum::<usize>());
    assert!(holding > counts.len() && violated > counts.len(), "{holding} hold, {violated} are violated");
}
