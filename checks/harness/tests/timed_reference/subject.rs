//! Runs a case in the harness.

use super::case::{
    CLAIM, Case, Condition, DEADLINES, Link, Memory, Network, Planned, Stimulus, Ticks, View, WRITER,
};
use super::{Outcome, Waits};
use quorate::prelude::*;
use quorate::world::timed::{Deadline, Incident, Plan, Route, Timed};
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Drawn {
    case: Arc<Case>,
    node: usize,
    memory: Memory,
}

impl Machine for Drawn {
    type Config = Arc<Case>;
    type Message = usize;
    type Write = u64;
    type Durable = u64;
    type Request = usize;
    type Response = ();
    type Notice = ();
    type TimerKind = usize;

    fn recover(case: &Arc<Case>, id: NodeId, _: &u64) -> Drawn {
        Drawn { case: Arc::clone(case), node: id.0.into(), memory: Memory::default() }
    }

    fn persist(synced: &mut u64, count: &u64) {
        *synced += count;
    }

    fn handle(&mut self, input: Input<Drawn>, effects: &mut Effects<Drawn>) {
        let stimulus = match input {
            Input::Start => Stimulus::Start,
            Input::Message { message, .. } => Stimulus::Message(message),
            Input::Timer(kind) => Stimulus::Timer(kind),
            Input::Request { request, .. } => Stimulus::Request(request),
        };
        let reaction =
            self.case.react(self.node, &mut self.memory, stimulus, effects.now().as_millis() as u64);

        // These effects are in the reverse of the order in which they must be scheduled.
        if reaction.writes {
            effects.persist(1);
        }
        match reaction.timer {
            Some((kind, true)) => effects.set_timer(kind),
            Some((kind, false)) => effects.cancel_timer(kind),
            None => {}
        }
        for (to, kind) in reaction.sends {
            effects.send(id(to), kind);
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
struct Clocks([Ticks; 3]);

impl Ghost<Drawn> for Clocks {
    fn observe(&mut self, _: NodeId, _: &Observation<Drawn>) {}

    fn observe_tick(&mut self, node: NodeId, now: Duration) {
        let ticks = &mut self.0[usize::from(node.0)];
        ticks.count += 1;
        ticks.latest = now.as_millis() as u64;
    }
}

pub(super) fn run(case: &Case) -> Outcome {
    let scope = Scope::<Drawn, Clocks>::new("drawn", case.nodes as u16, Arc::new(case.clone()));
    let scope = match case.network {
        Network::Default => scope,
        Network::Lossy => scope.lossy(0, 0),
        Network::Fifo => scope.fifo(0),
    };
    let world = scope.claim(|claims| {
        claims.always(CLAIM, "a drawn claim", |_, world| !holds(world, id(0), |case| &case.forbidden));
    });

    let mut timed = Timed::new(world)
        .latency(ms(case.latency)..ms(case.latency))
        .syncs(ms(case.sync)..ms(case.sync))
        .timers(|machine, kind, _| ms(machine.case.timers[kind]))
        .deadline(deadline::<0>(case))
        .deadline(deadline::<1>(case));
    if let Some(period) = case.polling {
        timed = timed.polling(ms(period));
    }
    if let Some(period) = case.tick_period {
        timed = timed.ticks(ms(period));
    }

    let report = timed.run(&plan(case));
    let waits = DEADLINES.map(|id| {
        let tally = report.claims.iter().find(|tally| tally.id == id).expect("every deadline has a tally");
        Waits { started: tally.waits, open: tally.open_waits, longest: whole_ms(tally.longest_wait) }
    });
    Outcome { violation: report.failures.first().map(|failure| (failure.claim, whole_ms(failure.at))), waits }
}

fn deadline<const INDEX: usize>(case: &Case) -> Deadline<Drawn, Clocks> {
    let limit = &case.deadlines[INDEX];
    Deadline::<Drawn, Clocks>::new(DEADLINES[INDEX], "a drawn deadline", ms(limit.ms), |at| {
        let is_met = holds(at.world, at.node, |case| &case.deadlines[INDEX].goal);
        if is_met { Ok(()) } else { Err("the goal is unmet".to_owned()) }
    })
    .when(|at| holds(at.world, at.node, |case| &case.deadlines[INDEX].when))
    .for_each(limit.nodes.iter().copied().map(id))
}

fn holds(world: &World<Drawn, Clocks>, node: NodeId, select: fn(&Case) -> &Condition) -> bool {
    let case = &world.machine(id(WRITER)).expect("the writer never crashes").case;
    let clocks: &Clocks = world.ghost();
    case.holds(select(case), node.0.into(), |node| View {
        memory: world.machine(id(node)).map(|machine| machine.memory),
        clock: world.now(id(node)).as_millis() as u64,
        synced: **world.node(id(node)).durable(),
        ticks: clocks.0[node],
    })
}

fn plan(case: &Case) -> Plan<Drawn> {
    let route = |(from, to): Link| Route::one_way([id(from)], [id(to)]);
    let mut plan = Plan::new(0, ms(case.length));
    for (span, planned) in &case.plan {
        let incident = match *planned {
            Planned::Request(node, kind) => Incident::Request(id(node), kind),
            Planned::Crash(node) => Incident::Crash(id(node)),
            Planned::Pause(node) => Incident::Pause(id(node)),
            Planned::Drift(node, percent) => Incident::Drift(id(node), percent),
            Planned::SlowDisk(delay) => Incident::SlowDisks(vec![id(WRITER)], ms(delay)),
            Planned::Stall(link) => Incident::Stall(route(link)),
            Planned::Loss(link) => Incident::Loss(route(link)),
            Planned::SlowLink(link, delay) => Incident::SlowLinks(route(link), ms(delay)),
        };
        plan.add(ms(span.start), ms(span.end - span.start), incident);
    }
    plan
}

fn id(node: usize) -> NodeId {
    NodeId(node as u16)
}

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn whole_ms(duration: Duration) -> u64 {
    let whole = duration.as_millis() as u64;
    assert_eq!(duration, ms(whole), "every event of a case is at a whole millisecond");
    whole
}
