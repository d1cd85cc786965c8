//! [`Walk`]: finds the steps that an action allows, or the states of an initial predicate.
//!
//! It goes through the conjuncts in order, as TLC does. `x' = e` gives a value to `x'` if that has none yet. At `\/`,
//! `\E` and `x' \in S` the walk branches, and each branch goes on with the remaining conjuncts. Anything else is a
//! test.

use super::cache::Reading;
use super::call::{check_stack, stands_for_another};
use super::context::{Assignments, Context};
use super::explain::Explanation;
use super::fault::{Cause, Fault, MAX_ELEMENTS, MAX_SUCCESSORS, Outcome, check_size};
use super::frame::{Frame, ROOT, Slot};
use super::listing::Listing;
use super::route::Focus;
use super::successor::Successor;
use super::trail::{Event, Trail};
use crate::expr::{Binder, Expr, Kind, Local, Ref, Traits};
use crate::value::{Set, Value};
use smallvec::SmallVec;
use std::borrow::Cow;
use std::cell::RefCell;

/// Gets the end of each branch, and returns whether the walk should stop.
type OnEnd<'w> = dyn FnMut(&Context<'_>, &Trail<'_>) -> Outcome<bool> + 'w;

pub(crate) struct Walk<'w> {
    on_end: &'w mut OnEnd<'w>,
    focus: Option<&'w Focus<'w>>,
    explanation: Option<&'w mut Explanation>,
    steps: Option<&'w RefCell<Vec<Successor>>>,
    ends: usize,
    /// Whether only the number of its ends matters.
    is_counting: bool,
    visits: u32,
}

/// Where a branch stands.
#[derive(Clone, Copy)]
struct Place<'a> {
    context: &'a Context<'a>,
    trail: &'a Trail<'a>,
    rest: Option<&'a Rest<'a>>,
}

/// What a branch has yet to satisfy.
struct Rest<'a> {
    work: Work<'a>,
    frame: &'a Frame<'a>,
    then: Option<&'a Rest<'a>>,
}

#[derive(Clone, Copy)]
enum Work<'a> {
    Conjuncts(&'a [Ref]),
    /// The body of a `\A` at this depth, and the values of its names for each binding in turn.
    Each(&'a Binder, u32, &'a [Value]),
}

type Variables = SmallVec<usize, 32>;

impl Context<'_> {
    pub(super) fn has_step(&self, action: &Expr, frame: &Frame<'_>) -> Outcome<bool> {
        Walk::new(&mut |_, _| Ok(true)).walk(
            action,
            frame,
            Place { context: self, trail: Trail::START, rest: None },
        )
    }

    /// The variable without a value that `expr` is, if any. `is_primed` says whether `expr` stands under a prime.
    pub(super) fn assignable(
        &self,
        expr: &Expr,
        frame: &Frame<'_>,
        is_primed: bool,
    ) -> Outcome<Option<usize>> {
        match &expr.kind {
            Kind::Variable(variable) if is_primed != self.is_initial() => {
                Ok(self.target().get(*variable).is_none().then_some(*variable))
            }
            Kind::Prime(inner) if !is_primed => self.assignable(inner, frame, true),
            _ if is_primed && let Some(variable) = self.free_variable(expr) => {
                Ok(self.next.get(variable).is_none().then_some(variable))
            }
            _ if is_alias(expr, frame) => {
                self.unfold(expr, frame, |body, inner| self.assignable(body, inner, is_primed))
            }
            _ => Ok(None),
        }
    }

    /// Adds the variables of a tuple under `UNCHANGED`, and returns whether it has nothing else.
    fn add_variables(&self, expr: &Expr, frame: &Frame<'_>, found: &mut Variables) -> Outcome<bool> {
        match &expr.kind {
            Kind::Variable(variable) => {
                found.push(*variable);
                Ok(true)
            }
            Kind::Tuple(items) => {
                let mut is_plain = true;
                for item in items {
                    is_plain &= self.add_variables(item, frame, found)?;
                }
                Ok(is_plain)
            }
            _ if is_alias(expr, frame) && self.free_variable(expr).is_none() => {
                self.unfold(expr, frame, |body, inner| self.add_variables(body, inner, found))
            }
            _ => Ok(false),
        }
    }
}

/// Whether `expr` stands for another expression, which may be a variable.
pub(super) fn is_alias(expr: &Expr, frame: &Frame<'_>) -> bool {
    let is_recursive = matches!(&expr.kind, Kind::Call(call) if call.callee.borrow(&mut None).is_recursive());
    stands_for_another(expr, frame) && !is_recursive
}

/// Each method returns whether the walk should stop.
impl<'w> Walk<'w> {
    pub(crate) fn new(on_end: &'w mut OnEnd<'w>) -> Walk<'w> {
        Walk { on_end, focus: None, explanation: None, steps: None, ends: 0, is_counting: false, visits: 0 }
    }

    /// Takes only the branches that lead to one action.
    pub(crate) fn focused(self, focus: Option<&'w Focus<'w>>) -> Walk<'w> {
        Walk { focus, ..self }
    }

    /// Records why the branch that gets furthest fails.
    pub(crate) fn explained(self, explanation: &'w mut Explanation) -> Walk<'w> {
        Walk { explanation: Some(explanation), ..self }
    }

    /// For a walk whose `on_end` only adds a step to this list. It may then add steps from the cache itself.
    pub(crate) fn cached(self, steps: &'w RefCell<Vec<Successor>>) -> Walk<'w> {
        Walk { steps: Some(steps), ..self }
    }

    /// Only tests whether the ends are too many.
    pub(crate) fn counting(self) -> Walk<'w> {
        Walk { is_counting: true, ..self }
    }

    pub(crate) fn run(mut self, action: &Expr, context: &Context<'_>) -> Outcome<bool> {
        self.walk(action, ROOT, Place { context, trail: Trail::START, rest: None })
    }

    #[inline]
    fn walk(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        if self.is_test(expr, frame, place.context) {
            return self.test(expr, frame, place);
        }
        if expr.has(Traits::MARKED) && place.context.is_cached(expr) {
            return self.enter_cached(expr, frame, place);
        }
        self.enter(expr, frame, place)
    }

    /// The steps of a part of `Next` are its own only if no other conjunct takes part in them.
    #[inline(never)]
    fn enter_cached(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let context = place.context;
        let steps = self.steps.filter(|_| place.rest.is_none() && context.is_at_start());
        let keyed = steps.and_then(|steps| Some((steps, context.key(expr, frame, Reading::Steps)?)));
        let Some((steps, key)) = keyed else { return self.enter(expr, frame, place) };

        let first = steps.borrow().len();
        if context.recall_steps(&key.digest, &mut steps.borrow_mut(), &mut self.visits) {
            context.account(&key, None);
            self.add_ends(steps.borrow().len() - first, context)?;
            return Ok(false);
        }

        let start = context.counters.work.get();
        let visits = self.visits;
        let stops = self.enter(expr, frame, place)?;
        context.account(&key, Some(start));
        context.record_steps(&key.digest, &steps.borrow()[first..], visits..self.visits);
        Ok(stops)
    }

    /// A formula that assigns nothing does not branch, however many of its disjuncts are true.
    #[inline]
    fn is_test(&self, expr: &Expr, frame: &Frame<'_>, context: &Context<'_>) -> bool {
        let assigning = if context.is_initial() { Traits::READS_STATE } else { Traits::ACTION };
        let may_assign = frame.traits_of(expr).has_any(assigning) && context.unfinished().is_some();
        !may_assign && !expr.has(Traits::MARKED) && !self.is_on_route(expr)
    }

    #[inline]
    fn is_on_route(&self, expr: &Expr) -> bool {
        self.focus.is_some_and(|focus| focus.route.passes(expr))
    }

    fn is_left_out(&self, branch: &Expr, choice: &Expr) -> bool {
        self.is_on_route(choice) && !self.is_on_route(branch)
    }

    fn test(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        if place.context.truth(expr, frame)? {
            return self.proceed(place);
        }
        if self.explanation.is_some() { self.fail(expr, frame, place) } else { Ok(false) }
    }

    #[cold]
    fn fail(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let has_conjuncts = matches!(
            expr.kind,
            Kind::And(_) | Kind::Or(_) | Kind::Exists(_) | Kind::Forall(_) | Kind::If(..) | Kind::Implies(..)
        );
        let is_built_in = expr.definition().is_some_and(|definition| definition.node.is_built_in());
        if has_conjuncts || (stands_for_another(expr, frame) && !is_built_in) {
            return self.enter(expr, frame, place);
        }
        self.note(expr, "is false", frame, place);
        Ok(false)
    }

    #[cold]
    fn note(&mut self, expr: &Expr, verdict: &str, frame: &Frame<'_>, place: Place<'_>) {
        if let Some(explanation) = &mut self.explanation {
            explanation.note(expr, verdict, frame, place.context, place.trail);
        }
    }

    #[inline(never)]
    fn enter(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let context = place.context;
        context.add_work(2);
        let stops = match &expr.kind {
            Kind::And(conjuncts) => self.conjuncts(conjuncts, frame, place),
            Kind::Or(disjuncts) => self.disjuncts(expr, disjuncts, frame, place),
            Kind::Exists(binder) => self.exists(expr, binder, frame, place),
            Kind::Forall(binder) => self.forall(expr, binder, frame, place),
            Kind::If(test, then, otherwise) => {
                let is_true = context.truth(test, frame)?;
                let branch = if is_true { then } else { otherwise };
                if self.is_left_out(branch, expr) {
                    self.note(test, if is_true { "is true" } else { "is false" }, frame, place);
                    return Ok(false);
                }
                self.walk(branch, frame, place)
            }
            Kind::Implies(premise, conclusion) if context.truth(premise, frame)? => {
                self.walk(conclusion, frame, place)
            }
            Kind::Implies(..) => self.proceed(place),
            Kind::Equal(left, right) | Kind::Member(left, right) | Kind::Subset(left, right) => {
                match context.assignable(left, frame, false)? {
                    Some(variable) => self.assign(expr, variable, right, frame, place),
                    None => self.test(expr, frame, place),
                }
            }
            Kind::Unchanged(kept) => self.unchanged(expr, kept, frame, place),
            // The end of `<<A>>_v`. No later conjunct can object to the value of a variable that `A` leaves open.
            Kind::Not(inner)
                if let Kind::Unchanged(subscript) = &inner.kind
                    && place.rest.is_none()
                    && context.is_enabling =>
            {
                if context.changes(subscript, frame, true)? {
                    self.proceed(place)
                } else {
                    Ok(false)
                }
            }
            Kind::Mark(action, body) => {
                self.visits += 1;
                self.walk(
                    body,
                    frame,
                    Place { trail: &place.trail.then(Event::Marked(*action, self.visits)), ..place },
                )
            }
            _ if stands_for_another(expr, frame) => self.call(expr, frame, place),
            _ => self.test(expr, frame, place),
        };
        stops.map_err(|fault| fault.at(expr))
    }

    #[inline(never)]
    fn call(&mut self, expr: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        place.context.unfold_named(expr, frame, |definition, body, inner| match definition {
            Some(definition) => self.walk(
                body,
                inner,
                Place { trail: &place.trail.then(Event::Entered(definition, inner)), ..place },
            ),
            None => self.walk(body, inner, place),
        })
    }

    /// Goes on with what remains, after a conjunct that was true.
    fn proceed(&mut self, place: Place<'_>) -> Outcome<bool> {
        let Some(rest) = place.rest else {
            self.add_ends(1, place.context)?;
            return (self.on_end)(place.context, place.trail);
        };
        check_stack()?;

        match rest.work {
            Work::Conjuncts(conjuncts) => {
                let place = Place { trail: &place.trail.then(Event::Passed), rest: rest.then, ..place };
                self.conjuncts(conjuncts, rest.frame, place)
            }
            Work::Each(binder, depth, values) => {
                self.each(binder, depth, values, rest.frame, Place { rest: rest.then, ..place })
            }
        }
    }

    #[inline]
    fn add_ends(&mut self, count: usize, context: &Context<'_>) -> Outcome<()> {
        self.ends = self.ends.saturating_add(count);
        let limit = if context.is_initial() { MAX_ELEMENTS } else { MAX_SUCCESSORS };
        if self.ends > limit {
            return Err(Fault::of(
                Cause::Unlistable,
                format!("gives too many states at once: the limit is {limit}"),
            ));
        }
        Ok(())
    }

    fn conjuncts(&mut self, mut conjuncts: &[Ref], frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        // Most branches end at a guard, so guards are tested in a loop. An explanation must count them.
        while let [first, later @ ..] = conjuncts
            && self.explanation.is_none()
            && self.is_test(first, frame, place.context)
        {
            if !place.context.truth(first, frame)? {
                return Ok(false);
            }
            conjuncts = later;
        }

        match conjuncts {
            [] => self.proceed(place),
            [last] => self.walk(last, frame, place),
            [first, later @ ..] => {
                let rest = Rest { work: Work::Conjuncts(later), frame, then: place.rest };
                self.walk(first, frame, Place { rest: Some(&rest), ..place })
            }
        }
    }

    fn disjuncts(
        &mut self,
        expr: &Expr,
        disjuncts: &[Ref],
        frame: &Frame<'_>,
        place: Place<'_>,
    ) -> Outcome<bool> {
        for (index, disjunct) in disjuncts.iter().enumerate() {
            let place = Place { trail: &place.trail.then(Event::Branch(index)), ..place };
            if !self.is_left_out(disjunct, expr) && self.walk(disjunct, frame, place)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    #[inline(never)]
    fn exists(&mut self, expr: &Expr, binder: &Binder, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let mut slots = 0..;
        let bindings = place.context.bindings(binder, frame, |context, set, frame| {
            let local = Local { depth: expr.depth + 1, slot: slots.next().unwrap_or_default() };
            let Some(candidates) = self.focus.and_then(|focus| focus.candidates(&binder.body, local)) else {
                let listing = context.whole_listing(set, frame)?;
                if self.explanation.is_some() && listing.size() == 0 {
                    self.note(set, "is empty", frame, place);
                }
                return Ok(listing);
            };

            let members =
                Set::new(candidates.iter().cloned()).filter(|value| context.contains(set, frame, value))?;
            if let (Some(wanted), []) = (candidates.first(), &members[..]) {
                self.note(set, &format!("does not contain {}", wanted.brief()), frame, place);
            }
            Ok(Listing::Listed(Cow::Owned(members)))
        })?;

        bindings.any(expr, frame, |inner| {
            self.walk(&binder.body, inner, Place { trail: &place.trail.then(Event::Bound(inner)), ..place })
        })
    }

    #[inline(never)]
    fn forall(&mut self, expr: &Expr, binder: &Binder, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let mut values = Vec::new();
        place.context.bindings(binder, frame, Context::whole_listing)?.any(expr, frame, |inner| {
            for slot in inner.slots {
                if let Slot::Value(value) = slot {
                    values.push(Value::clone(value));
                }
            }
            check_size(values.len()).map(|()| false)
        })?;
        self.each(binder, expr.depth + 1, &values, frame, place)
    }

    fn each(
        &mut self,
        binder: &Binder,
        depth: u32,
        values: &[Value],
        frame: &Frame<'_>,
        place: Place<'_>,
    ) -> Outcome<bool> {
        let Some((first, later)) = values.split_at_checked(binder.sets.len()) else {
            return self.proceed(place);
        };

        let slots = SmallVec::<Slot<'_>, 2>::from_iter(first.iter().map(Slot::Value));
        let rest = Rest { work: Work::Each(binder, depth, later), frame, then: place.rest };
        self.walk(&binder.body, &frame.push(depth, &slots), Place { rest: Some(&rest), ..place })
    }

    /// `x' = right`, `x' \in right` or `x' \subseteq right`.
    #[inline(never)]
    fn assign(
        &mut self,
        expr: &Expr,
        variable: usize,
        right: &Expr,
        frame: &Frame<'_>,
        place: Place<'_>,
    ) -> Outcome<bool> {
        let context = place.context;
        let choices = match expr.kind {
            Kind::Equal(..) => {
                return self.proceed_with(&[(variable, &*context.value(right, frame)?)], place);
            }
            Kind::Member(..) => context.whole_listing(right, frame)?,
            _ => Listing::Subsets(context.set(right, frame)?.into_owned()),
        };

        if choices.size() == 0 {
            self.note(right, "is empty", frame, place);
        }
        if self.is_counting && place.rest.is_none() {
            return self.add_ends(choices.size().try_into().unwrap_or(usize::MAX), context).map(|()| false);
        }
        choices.any(|value| {
            self.proceed_with(
                &[(variable, value)],
                Place { trail: &place.trail.then(Event::Picked(value)), ..place },
            )
        })
    }

    #[inline]
    fn proceed_with(&mut self, values: &[(usize, &Value)], place: Place<'_>) -> Outcome<bool> {
        let assignments = place.context.unfinished().unwrap_or(Assignments::NONE).and(values);
        self.proceed(Place { context: &place.context.with_target(&assignments), ..place })
    }

    #[inline(never)]
    fn unchanged(&mut self, expr: &Expr, kept: &Expr, frame: &Frame<'_>, place: Place<'_>) -> Outcome<bool> {
        let context = place.context;
        let Some(earlier) = context.unfinished().filter(|_| !context.is_initial()) else {
            return self.test(expr, frame, place);
        };
        if let Some((variable, value)) = context.open_parameter(kept, frame)? {
            let latest = [(variable, &value)];
            let assignments = earlier.and(&latest);
            return self.unchanged(
                expr,
                kept,
                frame,
                Place { context: &context.with_target(&assignments), ..place },
            );
        }

        let mut variables = Variables::new();
        let mut is_settled = context.add_variables(kept, frame, &mut variables)?;

        let mut values = SmallVec::<(usize, &Value), 32>::new();
        for &variable in &variables {
            let value = context.variable(variable)?;
            match context.next.get(variable) {
                Some(assigned) => is_settled &= assigned == value,
                None if values.iter().any(|(known, _)| *known == variable) => {}
                None => values.push((variable, value)),
            }
        }

        let assignments = earlier.and(&values);
        let place = Place { context: &context.with_target(&assignments), ..place };
        if is_settled { self.proceed(place) } else { self.test(expr, frame, place) }
    }
}
