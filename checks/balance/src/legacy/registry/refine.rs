//! The refinement mapping from the production registry to the model `registry`.

use super::scopes::{SERVICE, TAG, name};
use quorate::{
    engine::fingerprint,
    refine::{Mapping, Refinement, Walk},
    replicated::{Applied, Sequences},
};
use quorate_core::balance::{
    health::Status,
    registry::{self, Command, Output, Query, Set},
};
use quorate_model::balance::registry::{
    Registry,
    action::Action,
    state::{Index, LISTS, List, Number, Record, Reply, State},
};

/// Sequences of requests, with the claim that they refine the model.
pub type Refining = Refinement<RefinesRegistry>;

/// The mapping from one service of the registry to the model.
#[derive(Clone, Debug)]
pub struct RefinesRegistry(Registry);

/// The claim that the production registry, with one service, refines the model in these request sequences.
#[inline]
pub fn refining(instances: u8, sequences: Sequences<registry::Registry>) -> Refining {
    let specification = Registry::new(instances, sequences.longest);
    Refinement::new(sequences, RefinesRegistry(specification))
}

impl Mapping for RefinesRegistry {
    type Concrete = Sequences<registry::Registry>;
    type Abstract = Registry;

    #[inline]
    fn specification(&self) -> &Registry {
        &self.0
    }

    #[inline]
    fn abstraction(&self, _: &Sequences<registry::Registry>, applied: &Applied<registry::Registry>) -> State {
        let registry = &applied.machine;
        let names = || (0..self.0.instances.into()).map(name);
        let removed = |name| match registry.instance(&name) {
            // The registry drops an instance's tombstone when the instance is registered again.
            Some(_) => Index(0),
            None => Index(registry.known(&name)),
        };
        State {
            now: Index(applied.index + 1),
            records: names().map(|name| registry.instance(&name).map(record)).collect(),
            removed: names().map(removed).collect(),
            lists: LISTS.map(|list| Index(registry.index(&Query::Instances(set(list))))),
            reply: applied.output.as_ref().map(reply),
        }
    }

    #[inline]
    fn view(&self, _: &Sequences<registry::Registry>, applied: &Applied<registry::Registry>) -> u128 {
        fingerprint(applied)
    }

    #[inline]
    fn witness(
        &self,
        _: &Sequences<registry::Registry>,
        _: &Applied<registry::Registry>,
        command: &Command,
        _: &Applied<registry::Registry>,
        walk: &mut Walk<'_, Registry>,
    ) {
        walk.take(action(command));
    }

    #[inline]
    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}

/// Converts a list of the model to the production query that returns it.
#[inline]
fn set(list: List) -> Set {
    let tag = list.is_tagged.then(|| TAG.into());
    Set { service: SERVICE.into(), tag, is_passing: list.is_passing }
}

#[inline]
fn record(record: &registry::Record) -> Record {
    let checked = record.checks[0];
    Record {
        registration: Index(record.incarnation.0),
        described: Index(record.described),
        is_tagged: !record.instance.tags.is_empty(),
        is_passing: checked.status == Status::Passing,
        number: Number(checked.number),
        is_maintained: record.is_maintained,
    }
}

/// The model's number for an instance, parsed from its name.
#[inline]
fn instance(name: &registry::Name) -> u8 {
    name.id.parse().expect("an instance id must be a number")
}

#[inline]
fn action(command: &Command) -> Action {
    match command {
        Command::Register { instance: described, seen } => Action::Register {
            instance: instance(&described.name),
            is_tagged: !described.tags.is_empty(),
            seen: Index(*seen),
        },
        Command::Deregister { name, incarnation } => Action::Deregister {
            instance: instance(name),
            registration: incarnation.map(|incarnation| Index(incarnation.0)),
        },
        Command::Report { name, incarnation, status, number, .. } => Action::Report {
            instance: instance(name),
            registration: Index(incarnation.0),
            number: Number(*number),
            is_passing: *status == Status::Passing,
        },
        Command::Maintain { name, is_on } => Action::Maintain { instance: instance(name), is_on: *is_on },
    }
}

#[inline]
fn reply(output: &Output) -> Reply {
    match output {
        Output::Registered { .. } => Reply::Registered,
        Output::Done => Reply::Done,
        Output::Unknown => Reply::Unknown,
        Output::Stale(_) => Reply::Stale,
        Output::Invalid(_) | Output::Full => panic!("unexpected output {output:?}: not in the model"),
    }
}
