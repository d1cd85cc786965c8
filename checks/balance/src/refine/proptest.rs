//! Property tests of the health checks, the retries, the dispatcher and the registry, each against its model.
//!
//! They draw settings and a run of inputs, and each step of the production code must be a step of its model. The property
//! test of picks is in `choose/proptest.rs`.

use super::{catalog, dispatch, overload};
use crate::{PROTOCOL, health, requests};
use quorate::check::{Check, ProptestCheck};
use quorate::proptest::prelude::Strategy;
use quorate::proptest::sample::select;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_core::balance::Retries;
use quorate_core::balance::health::Config;
use quorate_model::balance::catalog::Catalog;
use quorate_model::balance::dispatch::{Dispatch, scopes::Focus};
use quorate_model::balance::overload::{Overload, scopes::Traffic};

const MAX_TRANSACTIONS: usize = 60;

/// Each step of the dispatcher replays its run, so long runs are slow.
const MAX_INPUTS: u8 = 30;

#[inline]
pub(crate) fn register(registry: &mut Registry) {
    registry.add(health_checks_refine_the_model());
    registry.add(retries_refine_the_model());
    registry.add(ejections_refine_the_model());
    registry.add(recoveries_refine_the_model());
    registry.add(the_catalog_refines_the_model());
}

/// The status that a series of probes gives an instance.
#[inline]
fn health_checks_refine_the_model() -> Check {
    let form = Form::serde().beside_specification();

    ProptestCheck::drawn(PROTOCOL, "health-check", thresholds(), health_check, form)
        .scope("balance-health", "many probes, registrations and a restart, with thresholds of 1 to 3")
        .cases(300)
        .steps(120)
        .rare(&["request", "crash"])
        .into()
}

/// The attempts of a request, and the budget that limits them.
#[inline]
fn retries_refine_the_model() -> Check {
    let budgets = (0..=4_u32, 20..=60_u32).prop_map(|(burst, percent)| Retries { burst, percent });

    ProptestCheck::drawn(PROTOCOL, "requests", budgets, retries, Form::serde().beside_specification())
        .scope("balance-retries", "four requests to four hosts, with any small budget")
        .cases(300)
        .steps(80)
        .rare(&[])
        .into()
}

/// The dispatcher's detection of outliers, against the model `overload`.
#[inline]
fn ejections_refine_the_model() -> Check {
    let says = "under the default policy, bad requests among good ones eject hosts, which return";
    let outliers = overload::refining(Overload::new(Traffic::Alternating, MAX_INPUTS, None));

    ProptestCheck::new(PROTOCOL, "dispatcher", outliers, Form::serde().beside_specification())
        .kind("proptest")
        .scope("balance-outliers", says)
        .steps(MAX_INPUTS.into())
        .rare(&[])
        .into()
}

/// The dispatcher's treatment of hosts that fail and recover, against the model `dispatch`.
#[inline]
fn recoveries_refine_the_model() -> Check {
    let says = "under the default policy, hosts fail requests, probes and checks in every way, and recover";
    let focuses = select(vec![Focus::Registry, Focus::Probes, Focus::Errors, Focus::Faults]);
    let sick_hosts = |focus| dispatch::refining(Dispatch::new(focus, MAX_INPUTS, None));

    ProptestCheck::drawn(PROTOCOL, "dispatcher", focuses, sick_hosts, Form::serde().beside_specification())
        .scope("balance-sick-hosts", says)
        .cases(1_000)
        .steps(MAX_INPUTS.into())
        .rare(&[])
        .into()
}

/// The registry's records, against the model `catalog`.
#[inline]
fn the_catalog_refines_the_model() -> Check {
    let says =
        "long sequences of operations on two nodes, services, sessions and keys, with conditional writes";
    let records = catalog::with_conditions(Catalog::new(MAX_TRANSACTIONS as u64, false, None));

    ProptestCheck::new(PROTOCOL, "records", records, Form::serde().beside_specification())
        .kind("proptest")
        .scope("balance-catalog", says)
        .steps(MAX_TRANSACTIONS)
        .rare(&[])
        .into()
}

fn thresholds() -> impl Strategy<Value = Config> {
    let usual = health::scopes::wild().config.health;
    (1..=3_u8, 1..=3_u8, 0..=2_u8).prop_map(move |(failures, successes, falls)| Config {
        failures,
        successes,
        falls,
        ..usual
    })
}

#[inline]
fn health_check(config: Config) -> health::refine::Refining {
    let mut scope = health::scopes::wild();
    scope.config.health = config;
    health::refine::refining(scope)
}

#[inline]
fn retries(budget: Retries) -> requests::refine::Refining {
    let mut scope = requests::scopes::wild();
    scope.config.retries = budget;
    requests::refine::refining(scope)
}
