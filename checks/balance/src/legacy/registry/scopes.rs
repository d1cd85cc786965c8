//! The requests that the search sends to the service registry.

use super::{Sequences, property};
use quorate::replicated::Applied;
use quorate_core::balance::{
    health::{Incarnation, Status},
    registry::{Command, Instance, Name, Registry},
};
use quorate_spec::Kind;
use std::sync::Arc;

/// The maximum number of requests in one run: first for the search with one instance, then for that with two.
pub const MAX_REQUESTS: [u64; 2] = [6, 4];

/// The name of the only service.
pub const SERVICE: &str = "web";
/// The tag that an instance may have.
pub const TAG: &str = "new";
/// The name of each instance's health check.
const CHECK: &str = "http";

/// The name of the instance with this number.
#[inline]
pub fn name(instance: usize) -> Name {
    Name::new(SERVICE, &instance.to_string())
}

/// Every sequence of up to `longest` requests about `instances` instances. Each request may be arbitrarily
/// delayed.
#[inline]
pub fn requests(instances: usize, longest: u64) -> Sequences {
    Sequences {
        begin: Vec::new(),
        offer: if instances == 1 { |applied| offer(applied, 1) } else { |applied| offer(applied, 2) },
        longest,
        kinds: ["Register", "Deregister", "Report", "Maintain"].map(Kind).to_vec(),
        kind,
        claims: property::claims,
        apply: None,
    }
}

#[inline]
pub(crate) fn kind(command: &Command) -> Kind {
    Kind(match command {
        Command::Register { .. } => "Register",
        Command::Deregister { .. } => "Deregister",
        Command::Report { .. } => "Report",
        Command::Maintain { .. } => "Maintain",
    })
}

#[inline]
fn offer(applied: &Applied<Registry>, instances: usize) -> Vec<Command> {
    let past = || 1..=applied.index + 1;
    let mut commands = Vec::new();
    for name in (0..instances).map(name) {
        let plain = Instance::new(name.clone(), "host", 80).check(CHECK);
        for instance in [plain.clone(), plain.tag(TAG)].map(Arc::new) {
            let register = |seen| Command::Register { instance: Arc::clone(&instance), seen };
            commands.extend(past().map(register));
        }
        let registrations = past().map(|index| Some(Incarnation(index))).chain([None]);
        let deregister = |incarnation| Command::Deregister { name: name.clone(), incarnation };
        commands.extend(registrations.map(deregister));
        for (number, status) in [1, 2]
            .into_iter()
            .flat_map(|number| [Status::Critical, Status::Passing].map(|status| (number, status)))
        {
            let report = |index| Command::Report {
                name: name.clone(),
                incarnation: Incarnation(index),
                check: CHECK.into(),
                status,
                number,
            };
            commands.extend(past().map(report));
        }
        commands.extend([false, true].map(|is_on| Command::Maintain { name: name.clone(), is_on }));
    }
    commands
}

#[doc(hidden)]
pub use crate::renamed::registry_scopes::*;
