//! A host's agent and its servers refine the model `balance::hosts`.

use super::Sequences;
use super::site::{Event, Site};
use crate::server::digest;
use quorate::refine::{Mapping, Walk};
use quorate_model::balance::hosts::{Action, Hosts, State};

#[derive(Default)]
pub(super) struct ToHosts(Hosts);

impl Mapping for ToHosts {
    type Concrete = Sequences;
    type Abstract = Hosts;

    fn specification(&self) -> &Hosts {
        &self.0
    }

    fn abstraction(&self, _: &Sequences, site: &Site) -> State {
        site.shadow.abstraction()
    }

    fn view(&self, _: &Sequences, site: &Site) -> u128 {
        let state = site.shadow.abstraction();
        (u128::from(digest(&(0, &state))) << 64) | u128::from(digest(&(1, &state)))
    }

    fn witness(&self, _: &Sequences, _: &Site, _: &Event, after: &Site, walk: &mut Walk<'_, Hosts>) {
        for action in &after.shadow.actions {
            walk.take(*action);
        }
    }

    fn same(&self, wanted: &Action, named: &Action) -> bool {
        wanted == named
    }
}
