//! The runs of a simulation as a model, for traces and the explorer.
//!
//! A state is a plan and a number of steps. A plan is executed only once a state of it is examined, because a
//! trace lists thousands of alternatives.

use super::replay::describe;
use super::run::{Choice, Failure, Offer, Position, Run, View};
use super::setup::Subject;
use quorate::logs::{self, Line};
use quorate::prelude::{Claims, Kind, Model, Spec};
use quorate::spec::{Actor, Counterpart, Diagram};
use quorate::trace::Trace;
use quorate::verdict;
use serde::{Deserialize, Serialize, Serializer};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

pub(super) const PROPERTY: &str = "assertions";
pub(super) const PROPERTY_TEXT: &str = "no task panics, and every client finishes";

pub(super) struct Runs {
    initial: State,
}

struct Branch {
    subject: Subject,
    plan: Vec<Choice>,
    run: OnceLock<Run>,
    /// The same run with its logs. It is separate, so that logging cannot change the steps of a trace.
    logged: OnceLock<Run>,
    /// The branches with one more deviation that are in use. To explain a trace, the harness walks it once for
    /// each of its steps.
    children: Mutex<Vec<Weak<Branch>>>,
}

impl Branch {
    fn new(subject: Subject, plan: Vec<Choice>) -> Arc<Branch> {
        Arc::new(Branch {
            subject,
            plan,
            run: OnceLock::new(),
            logged: OnceLock::new(),
            children: Mutex::default(),
        })
    }

    fn child(&self, choice: Choice) -> Arc<Branch> {
        let mut children = self.children.lock().unwrap_or_else(PoisonError::into_inner);
        children.retain(|child| child.strong_count() > 0);
        let known =
            children.iter().filter_map(Weak::upgrade).find(|child| child.plan.last() == Some(&choice));
        known.unwrap_or_else(|| {
            let child = Branch::new(self.subject.clone(), [&self.plan[..], &[choice]].concat());
            children.push(Arc::downgrade(&child));
            child
        })
    }
}

#[derive(Clone)]
pub(super) struct State {
    branch: Arc<Branch>,
    steps: usize,
    /// A deviation is never the last step, so such a state can be judged without executing it.
    has_just_deviated: bool,
}

/// Stored traces have the JSON of these actions, and exported tests a hash of their `Debug` text.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Action {
    Event { event: String },
    AtListing { deviation: String, step: u64, point: u64, call: u64, listing: u64 },
    AtCall { deviation: String, step: u64, point: u64, call: u64 },
    Deviation { deviation: String, step: u64, point: u64 },
}

impl Action {
    fn of(offer: &Offer) -> Action {
        let deviation = offer.label.clone();
        match offer.choice.at {
            Position { step, point, call: 0, listing: 0 } => Action::Deviation { deviation, step, point },
            Position { step, point, call, listing: 0 } => Action::AtCall { deviation, step, point, call },
            Position { step, point, call, listing } => {
                Action::AtListing { deviation, step, point, call, listing }
            }
        }
    }

    /// The position and the label of a deviation.
    pub(super) fn deviation(&self) -> Option<(Position, String)> {
        match self.clone() {
            Action::Event { .. } => None,
            Action::AtListing { deviation, step, point, call, listing } => {
                Some((Position { step, point, call, listing }, deviation))
            }
            Action::AtCall { deviation, step, point, call } => {
                Some((Position { step, point, call, listing: 0 }, deviation))
            }
            Action::Deviation { deviation, step, point } => {
                Some((Position { step, point, call: 0, listing: 0 }, deviation))
            }
        }
    }
}

/// The actions of a trace; `None` unless all its steps are those of a simulation.
pub(super) fn actions_in(trace: &Trace) -> Option<Vec<Action>> {
    let steps = trace.harness.as_ref()?.steps.iter().skip(1);
    steps.map(|step| Action::deserialize(step.event.as_ref()?).ok()).collect()
}

impl State {
    pub(super) fn run(&self) -> &Run {
        self.branch.run.get_or_init(|| describe(&self.branch.subject, &self.branch.plan))
    }

    /// What the hosts log in the step with this index.
    pub(super) fn logs(&self, index: usize) -> Vec<Line> {
        let logged = self.branch.logged.get_or_init(|| {
            let mut run = Run::default();
            logs::capture(&mut || run = describe(&self.branch.subject, &self.branch.plan));
            run
        });

        let step = logged.steps.get(index).filter(|_| logged.digest == self.run().digest);
        step.map(|step| step.logs.clone()).unwrap_or_default()
    }

    fn view(&self) -> &View {
        let run = self.run();
        run.steps.iter().take(self.steps).next_back().map_or(&run.initial, |step| &step.after)
    }

    pub(super) fn failure(&self) -> Option<&Failure> {
        let is_end = !self.has_just_deviated && self.steps >= self.run().steps.len();
        if is_end { self.run().failure.as_ref() } else { None }
    }

    fn event(&self) -> Option<Action> {
        Some(Action::Event { event: self.run().steps.get(self.steps)?.diagram.label.clone() })
    }

    fn offers(&self) -> &[Offer] {
        let Run { steps, offers, .. } = self.run();
        let Some(next) = steps.get(self.steps) else { return &[] };
        // A random run may deviate in a step that is not recorded, because nothing happens in it by default.
        let previous = steps[..self.steps].last().map(|step| step.number);
        let start = offers.partition_point(|offer| Some(offer.choice.at.step) <= previous);
        &offers[start..offers.partition_point(|offer| offer.choice.at.step <= next.number)]
    }

    fn offer(&self, action: &Action) -> Option<&Offer> {
        let (at, label) = action.deviation()?;
        // A step with many writes has thousands of offers, and a trace asks for each of them.
        let offers = self.offers();
        let from_here = &offers[offers.partition_point(|offer| offer.choice.at < at)..];
        from_here.iter().take_while(|offer| offer.choice.at == at).find(|offer| offer.label == label)
    }

    fn advance(&self) -> State {
        State { branch: Arc::clone(&self.branch), steps: self.steps + 1, has_just_deviated: false }
    }

    fn deviate(&self, choice: Choice) -> State {
        let branch = self.branch.child(choice);
        State { branch, steps: self.steps + usize::from(choice.at.is_event()), has_just_deviated: true }
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (&self.branch.plan, self.steps).hash(hasher);
    }
}

impl Debug for State {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().fmt(formatter)
    }
}

impl Serialize for State {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.view().serialize(serializer)
    }
}

impl Runs {
    pub(super) fn new(subject: Subject) -> Runs {
        let branch = Branch::new(subject, Vec::new());
        Runs { initial: State { branch, steps: 0, has_just_deviated: false } }
    }

    /// The path through the model that `plan` defines.
    pub(super) fn path(&self, plan: &[Choice]) -> verdict::Run<Runs> {
        let mut path = verdict::Run::<Runs> { init: self.initial.clone(), steps: Vec::new() };
        while let Some(event) = path.last().event() {
            let state = path.last();
            let planned = plan.get(state.branch.plan.len());
            let step = match state.offers().iter().find(|offer| Some(&offer.choice) == planned) {
                Some(offer) => (Action::of(offer), state.deviate(offer.choice)),
                None => (event, state.advance()),
            };
            path.steps.push(step);
        }
        path
    }
}

impl Model for Runs {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.initial.clone()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.extend(state.event());
        actions.extend(state.offers().iter().map(Action::of));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        match state.offer(&action) {
            Some(offer) => Some(state.deviate(offer.choice)),
            None => (state.event()? == action).then(|| state.advance()),
        }
    }
}

impl Spec for Runs {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("event"), Kind("deviation")]
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(if self.is_fault(action) { "deviation" } else { "event" })
    }

    fn is_fault(&self, action: &Action) -> bool {
        !matches!(action, Action::Event { .. })
    }

    fn again(&self, state: &State, action: &Action) -> Counterpart<Action> {
        let is_enabled = self.next_state(state, action.clone()).is_some();
        if is_enabled { Counterpart::Here(action.clone()) } else { Counterpart::Gone }
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always(PROPERTY, PROPERTY_TEXT, |_, state| match state.failure() {
            Some(failure) => Err(failure.text().to_owned()),
            None => Ok(()),
        });
        claims.stated_at(self.initial.branch.subject.stated_at);
    }

    fn runs_code(&self) -> bool {
        true
    }

    fn actors(&self, initial: &State) -> Vec<Actor> {
        initial.run().actors.clone()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        logs::supply(&|| if after.steps > before.steps { after.logs(before.steps) } else { Vec::new() });

        // An alternative that nobody took is not executed just for its arrows.
        let executed = after.branch.run.get().filter(|_| after.steps > before.steps);
        let step = executed.and_then(|run| run.steps.get(before.steps));
        let diagram = step.map(|step| step.diagram.clone()).unwrap_or_default();
        let with_details =
            |label: &str| step.map_or_else(|| label.to_owned(), |step| step.with_details(label));

        let Some(offer) = before.offer(action) else {
            return Diagram { label: with_details(&diagram.label), ..diagram };
        };
        let fault = offer.choice.deviation.fault().filter(|_| offer.choice.at.is_event());
        Diagram {
            actor: offer.host.map(|host| before.run().actors[host].id.clone()),
            kind: "deviation".to_owned(),
            label: with_details(&format!("deviation: {}", offer.label)),
            fault: fault.map(|fault| fault.word().to_owned()),
            ..diagram
        }
    }
}
