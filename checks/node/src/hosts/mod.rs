//! The production `HostAgent` with three production nodes, and the properties of the model `balance::hosts`.
//!
//! These properties hold only if clocks run alike and messages are prompt, and their timers take dozens of ticks. So a search tries every
//! sequence of four or five faults and waits, with one order of the messages in between.
//!
//! | file | what it holds |
//! |---|---|
//! | `network.rs` | the servers |
//! | `site.rs` | the agent, its application, and the events |
//! | `shadow.rs`, `refine.rs` | the mapping to the model |

mod diagram;
mod network;
mod refine;
mod shadow;
mod site;

use crate::PROTOCOL;
use quorate::check::Search;
use quorate::refine::Refinement;
use quorate::registry::Registry;
use quorate::stateright::Model;
use quorate::trace::Form;
use quorate_model::balance::hosts::scopes;
use quorate_model::{Expectation, Scope};
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec, Tier};
use refine::ToHosts;
use site::Event::{
    self, Die, File, Grow, Heal, Isolate, Kill, Pause, Remove, Replay, Report, Restart, Tamper, Wait,
};
use site::{DECLARED, LARGE, Site, WAIT};

#[derive(Clone, Copy)]
struct Sequences {
    name: &'static str,
    says: &'static str,
    /// The server at which the application registers; `None` for its host's agent.
    server: Option<u16>,
    events: &'static [Event],
    length: usize,
    claims: &'static [fn(&mut Claims<Sequences>)],
}

const SCOPES: [Sequences; 3] = [
    // Four events hold a fault and its repair, each followed by a wait.
    Sequences {
        name: "hosts-server-loss",
        says: "the leader or a follower stops, is cut off, returns or is removed, while a host's application is healthy",
        server: None,
        events: &[
            Wait(2),
            Wait(WAIT),
            Pause(0),
            Pause(1),
            Isolate(0),
            Isolate(1),
            Remove(0),
            Remove(1),
            Heal,
        ],
        length: 4,
        claims: &[survives, idle_is_silent],
    },
    // Five events hold a death, its detection, a restart, an old inventory and a last wait.
    Sequences {
        name: "hosts-host-loss",
        says: "an instance fails, its host dies and restarts, the leader stops, and an old inventory arrives",
        server: None,
        events: &[Wait(WAIT), Report(false), Report(true), Kill, Restart, Replay, Pause(0)],
        length: 5,
        claims: &[stays_dead, death_shows],
    },
    // Five events hold a fault, its detection, the instance's death, the repair and a last wait.
    Sequences {
        name: "hosts-own-server",
        says: "an instance is registered at a server, which stops or is cut off, and returns",
        server: Some(1),
        events: &[Wait(WAIT), Die, Pause(1), Isolate(1), Heal],
        length: 5,
        claims: &[stays_dead, idle_is_silent],
    },
];

const QUICK: [Sequences; 2] = [
    // Four events hold a death, a change while the agent is down, a restart and a wait.
    Sequences {
        name: "hosts-files",
        says: "a host dies and restarts, its definition file is deleted, and its instance is removed from the catalog",
        server: None,
        events: &[Wait(WAIT), Report(true), Kill, Restart, File(false), Tamper],
        length: 4,
        claims: &[stays_dead, catalog_follows],
    },
    // Four events hold the growth, a result, the leader's failure and a wait.
    Sequences {
        name: "hosts-quota",
        says: "a host outgrows the quota, its instance fails, and the leader hangs; the next leader has a higher quota",
        server: None,
        events: &[Wait(WAIT), Grow, Report(false), Report(true), Pause(0)],
        length: 4,
        claims: &[catalog_follows],
    },
];

/// Four events suffice to take each kind of the model's actions.
const REFINED: Sequences = Sequences {
    name: "hosts-refined",
    says: "as hosts-host-loss, with the agent's disk and the catalog compared with the model after each event",
    length: 4,
    claims: &[],
    ..SCOPES[1]
};

/// Adds the searches of the model and of the production code.
#[inline]
pub fn register(registry: &mut Registry) {
    for (list, all) in [("all", scopes::all()), ("planted", scopes::planted())] {
        for (index, Scope { name, says, model, expect, .. }) in all.into_iter().enumerate() {
            let search = Search::new(PROTOCOL, "hosts", model, Form::serde())
                .scope(name, says)
                .rust(
                    "use quorate_model::balance::hosts::scopes;",
                    &format!("scopes::{list}().remove({index}).model"),
                )
                .in_tier(Tier::Full);
            registry.add(match expect[..] {
                [(id, Expectation::Violated { steps })] => {
                    search.planted(name).only(&[id]).violated(id, steps)
                }
                _ => search,
            });
        }
    }

    register_quick(registry);
    for scope in SCOPES {
        registry.add(search(scope).in_tier(Tier::Full));
    }
}

#[inline]
pub(crate) fn register_quick(registry: &mut Registry) {
    for scope in QUICK {
        registry.add(search(scope).in_tier(Tier::Quick));
    }

    let refinement = Refinement::new(REFINED, ToHosts::default());
    let search = Search::new(PROTOCOL, "host-agent", refinement, Form::debug()).kind("refinement");
    let search =
        search.scope(REFINED.name, REFINED.says).bound("scope", format!("{} events", REFINED.length));
    registry.add(search.only(&["refines"]).in_tier(Tier::Quick));
}

#[inline]
fn search(scope: Sequences) -> Search<Sequences> {
    let search = Search::new(PROTOCOL, "host-agent", scope, Form::debug()).scope(scope.name, scope.says);
    search.bound("scope", format!("{} events", scope.length))
}

fn require(holds: bool, otherwise: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}

fn survives(claims: &mut Claims<Sequences>) {
    let text = "the loss of a minority of servers hides no healthy instance of a live agent, and ends none of its sessions";
    claims.always("ND-S80", text, |_, site| {
        require(!site.ghost.was_hidden, "the instance was hidden")?;
        require(site.ghost.has_session, "the session has ended")
    });
    claims.sometimes("ND-R80", "a server is removed", |_, site| site.ghost.is_reconfigured);
}

fn stays_dead(claims: &mut Claims<Sequences>) {
    claims
        .always("ND-S81", "a hidden instance passes again only after a new result", |_, site| {
            require(!site.ghost.has_returned_without_result, "an old result has brought the instance back")
        })
        .when(|_, site| site.ghost.was_hidden);
    claims.sometimes("ND-R81", "the instance of a failed agent returns", |_, site| {
        site.ghost.is_visible && !site.ghost.has_session
    });
}

fn idle_is_silent(claims: &mut Claims<Sequences>) {
    claims
        .always("ND-S82", "heartbeats and unchanged TTL reports write no log entry", |_, site| {
            require(site.ghost.entries == 0, "the log has grown")
        })
        .when(|_, site| site.events.iter().all(|event| matches!(event, Wait(_))));
}

fn catalog_follows(claims: &mut Claims<Sequences>) {
    let text = "the catalog soon has the results and the files of a running agent, and its registrations as far as the quota allows";
    claims
        .always("ND-L31", text, |_, site| {
            let has_room = site.events.contains(&Pause(0));
            require(
                site.ghost.is_visible == site.is_healthy,
                "the catalog does not show the instance's health",
            )?;
            require(
                site.lists(DECLARED) == site.has_file,
                "the catalog does not follow the definition file",
            )?;
            require(
                site.lists(LARGE) == (site.events.contains(&Grow) && has_room),
                "the leader's quota is not in force",
            )
        })
        .when(|_, site| site.is_running() && matches!(site.events.last(), Some(Wait(_))));
}

fn death_shows(claims: &mut Claims<Sequences>) {
    claims
        .always(
            "ND-L30",
            "soon after a host's death, its instance is hidden and its session has ended",
            |_, site| {
                require(!site.ghost.is_visible && !site.ghost.has_session, "the dead host counts as alive")
            },
        )
        .when(|_, site| site.ghost.dead_ticks >= WAIT && matches!(site.events.last(), Some(Wait(_))));
}

impl Model for Sequences {
    type State = Site;
    type Action = Event;

    fn init_states(&self) -> Vec<Site> {
        let mut sites = vec![Site::new(self.server, false)];
        if self.server.is_none() {
            sites.push(Site::new(None, true));
        }
        sites
    }

    fn actions(&self, site: &Site, events: &mut Vec<Event>) {
        if site.events.len() < self.length {
            events.extend(self.events.iter().filter(|event| site.allows(**event)));
        }
    }

    fn next_state(&self, site: &Site, event: Event) -> Option<Site> {
        let mut next = site.clone();
        next.take(event);
        Some(next)
    }
}

impl Spec for Sequences {
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds: Vec<Kind> = self.events.iter().map(|event| self.kind(event)).collect();
        kinds.dedup();
        kinds
    }

    fn kind(&self, event: &Event) -> Kind {
        Kind(match event {
            Wait(_) => "Wait",
            Pause(_) => "Pause",
            Isolate(_) => "Isolate",
            Remove(_) => "Remove",
            Heal => "Heal",
            Report(_) => "Report",
            Die => "Die",
            Kill => "Kill",
            Restart => "Restart",
            Replay => "Replay",
            File(_) => "File",
            Tamper => "Tamper",
            Grow => "Grow",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for add in self.claims {
            add(claims);
        }
    }

    fn actors(&self, _: &Site) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &Site, event: &Event, after: &Site) -> Diagram {
        diagram::picture(before, *event, after, self.kind(event))
    }

    fn runs_code(&self) -> bool {
        true
    }
}
