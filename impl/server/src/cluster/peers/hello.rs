//! What two servers must agree on before they exchange messages.

use super::connection::Refusal;
use crate::cluster::founding::Vote;
use crate::storage::Identity;
use crate::storage::origin::Generation;
use quorate_core::node::{self, Member, Membership};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The setting by which a release shows that it can read the log entries of the catalog.
const CATALOG: &str = "catalog";
/// Likewise for the formats of entries, records and messages. Each format needs a name of its own, because values must be equal.
const FORMAT_1: &str = "format.1";
const FORMAT_2: &str = "format.2";
const FORMAT_3: &str = "format.3";
/// Likewise for the messages by which followers replace a slow leader.
const CHALLENGES: &str = "challenges";
/// A peer must show all of these, because the server sends such entries and messages to every peer.
const REQUIRED: [&str; 5] = [FORMAT_1, FORMAT_2, FORMAT_3, CHALLENGES, CATALOG];

/// Facts about one server, which travel among the settings and are not compared: that its log has never had an entry, and
/// the [`Vote`] of an empty server.
const BLANK: &str = "own.blank";
const ROUND: &str = "own.round";
const DRAW: &str = "own.draw";
/// Likewise: the random number of its process, and the [`Flag`]s.
const PROCESS: &str = "own.process";

/// A fact about one side of a connection.
#[derive(Clone, Copy)]
pub(super) enum Flag {
    /// It votes, and is in contact with a quorum.
    Serves,
    /// It takes the dialer for a clone.
    RefusesClone,
    /// It does not take the dialer's certificate for a server's.
    RefusesCertificate,
    /// It is `quorated recover`, whose requests follow the handshake.
    Recovers,
}

impl Flag {
    fn name(self) -> &'static str {
        match self {
            Flag::Serves => "own.serves",
            Flag::RefusesClone => "own.refuses_clone",
            Flag::RefusesCertificate => "own.refuses_certificate",
            Flag::Recovers => "own.recovers",
        }
    }
}

/// Each is present only if the server takes its cluster to have at least that [`Generation`].
const NEW_CLUSTER: &str = "new_cluster";
const STRICT: &str = "strict";

pub(super) const TOO_OLD: &str =
    "it runs a release that is too old for this one; upgrade the whole cluster to 0.1.17 first";

const OTHER_CLUSTER: &str = "the data directories belong to different clusters. A server that is new to this cluster needs a new one and --join";

const FOREIGN_CERTIFICATE: &str = "the caller's certificate is not for a member's host, or is only for clients. Use a \
                                   server's certificate, or list the caller in the configuration of the server that refuses it";
const UNSERVED_CERTIFICATE: &str = "no member serves the caller's certificate. Run `quorated recover` with the \
                                    certificate and key of a running member";

/// Each server opens two connections to each peer, so that snapshots do not delay heartbeats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Lane {
    Control,
    Bulk,
}

/// The facts that are the same on every server of a cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Terms {
    cluster: [u8; 16],
    /// The number of the newest membership that the server knows. It may differ between the two sides.
    configuration: u64,
    /// The members of configuration 0.
    voters: Vec<u64>,
    observers: Vec<u64>,
    /// The shared settings, by name. A name that only one side knows is ignored, so that a later release can add one.
    settings: Vec<(String, u64)>,
}

/// What one side tells the other in the handshake. Servers are named by their ids in the configuration.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Hello {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) lane: Lane,
    pub(super) terms: Terms,
    pub(super) place: Place,
}

/// A server's place in its cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Place {
    /// It has no data directory, and only asks for the other side's hello.
    Joining,
    /// Its node id, its peer address, and the newest membership that it knows.
    Member { node: NodeId, address: String, membership: Arc<Membership> },
}

impl Terms {
    pub(crate) fn new(identity: &Identity, config: &node::Config) -> Terms {
        let mut voters = identity.members.clone();
        let observers = voters.split_off(identity.voters.into());

        let mut settings = shared_settings(config);
        if config.is_new_cluster {
            settings.push((NEW_CLUSTER, 1));
        }

        let settings = settings.into_iter().map(|(name, value)| (name.to_owned(), value.into()));
        let settings = settings.chain(config.audit_nonce.map(|nonce| (PROCESS.to_owned(), nonce)));
        Terms { cluster: identity.cluster, configuration: 0, voters, observers, settings: settings.collect() }
    }

    pub(super) fn in_configuration(&self, configuration: u64) -> Terms {
        Terms { configuration, ..self.clone() }
    }

    pub(super) fn with_blank_log(mut self, is_blank: bool) -> Terms {
        if is_blank {
            self.settings.push((BLANK.to_owned(), 1));
        }
        self
    }

    pub(super) fn with_flag(mut self, flag: Flag, is_set: bool) -> Terms {
        if is_set {
            self.settings.push((flag.name().to_owned(), 1));
        }
        self
    }

    pub(super) fn has_flag(&self, flag: Flag) -> bool {
        self.value_of(flag.name()).is_some()
    }

    /// The random number of the sender's process; `None` for an outsider.
    pub(super) fn process(&self) -> Option<u64> {
        self.value_of(PROCESS)
    }

    pub(super) fn has_blank_log(&self) -> bool {
        self.value_of(BLANK).is_some()
    }

    /// Adds the part of the generation that the node's configuration does not hold.
    pub(crate) fn with_generation(mut self, generation: Generation) -> Terms {
        if generation >= Generation::Strict {
            self.settings.push((STRICT.to_owned(), 1));
        }
        self
    }

    pub(super) fn generation(&self) -> Generation {
        match (self.value_of(NEW_CLUSTER), self.value_of(STRICT)) {
            (None, _) => Generation::First,
            (Some(_), None) => Generation::Format2,
            (Some(_), Some(_)) => Generation::Strict,
        }
    }

    pub(super) fn with_vote(mut self, vote: Vote) -> Terms {
        self.settings.extend([(ROUND.to_owned(), vote.round), (DRAW.to_owned(), vote.draw)]);
        self
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        Some(Vote { round: self.value_of(ROUND)?, draw: self.value_of(DRAW)? })
    }

    fn value_of(&self, setting: &str) -> Option<u64> {
        self.settings.iter().find(|(name, _)| name == setting).map(|(_, value)| *value)
    }

    pub(super) fn cluster(&self) -> [u8; 16] {
        self.cluster
    }

    pub(super) fn has_same_first_members(&self, theirs: &Terms) -> bool {
        self.voters == theirs.voters && self.observers == theirs.observers
    }

    /// The identity of a server that joins this cluster.
    pub(super) fn identity_of(&self, member: &Member) -> Identity {
        let members = [&*self.voters, &self.observers].concat();
        let voters = self.voters.len() as u16;
        Identity { cluster: self.cluster, node: member.node, members, voters, joined: Some(member.server.id) }
    }

    /// The newest format that the release can read.
    pub(super) fn format(&self) -> u32 {
        self.settings
            .iter()
            .filter(|(name, _)| [FORMAT_1, FORMAT_2, FORMAT_3].contains(&name.as_str()))
            .count() as u32
    }

    fn is_same_cluster(&self, theirs: &Terms) -> bool {
        self.cluster == theirs.cluster && self.has_same_first_members(theirs)
    }

    /// One sentence for each term on which the two sides differ.
    fn differences(&self, theirs: &Terms) -> Vec<String> {
        let members =
            |terms: &Terms| format!("voters {:?} and observers {:?}", terms.voters, terms.observers);
        let cluster = |terms: &Terms| format!("{:032x}", u128::from_be_bytes(terms.cluster));

        let mut differences = Vec::new();
        let mut compare = |name: &str, here: String, there: String| {
            if here != there {
                differences.push(format!("{name} is {here} here, but {there} there"));
            }
        };

        compare("the cluster id", cluster(self), cluster(theirs));
        compare("the membership", members(self), members(theirs));
        for (name, here) in &self.settings {
            if name.starts_with("own.") {
                continue;
            }
            if let Some((_, there)) = theirs.settings.iter().find(|(other, _)| other == name) {
                compare(name, here.to_string(), there.to_string());
            }
        }
        differences
    }
}

impl Hello {
    /// The hello of a process that is no member, and has no terms.
    pub(super) fn outsider(from: u64, to: u64) -> Hello {
        Hello { from, to, lane: Lane::Control, terms: Terms::default(), place: Place::Joining }
    }

    pub(super) fn is_joining(&self) -> bool {
        self.place == Place::Joining
    }

    /// Whether the sender lacks a [`REQUIRED`] name. An outsider sends no names, and exchanges no messages.
    fn is_too_old(&self) -> bool {
        let is_outsider = self.is_joining() && self.terms.vote().is_none();
        !is_outsider && REQUIRED.iter().any(|name| self.terms.value_of(name).is_none())
    }

    /// Compares the hellos of both sides, and fails with all mismatches. Both sides come to the same verdict,
    /// unless one of them is too old to know it.
    pub(super) fn agree(&self, theirs: &Hello) -> Result<(), Refusal> {
        if self.terms.has_flag(Flag::RefusesCertificate) || theirs.terms.has_flag(Flag::RefusesCertificate) {
            let recovers = self.terms.has_flag(Flag::Recovers) || theirs.terms.has_flag(Flag::Recovers);
            let reason = if recovers { UNSERVED_CERTIFICATE } else { FOREIGN_CERTIFICATE };
            return Err(Refusal(reason.to_owned()));
        }

        if theirs.is_too_old() {
            return Err(Refusal(TOO_OLD.to_owned()));
        }

        let mut reasons = Vec::new();
        if theirs.to != self.from {
            reasons.push(format!(
                "it expects server {} at this address, but this is server {}",
                theirs.to, self.from
            ));
        }
        if theirs.from != self.to {
            reasons.push(format!(
                "expected server {} at its address, but found server {}",
                self.to, theirs.from
            ));
        }
        if theirs.from == self.from {
            reasons.push(format!("both sides are server {}", self.from));
        }

        let is_reconfigured = self.terms.configuration > 0 || theirs.terms.configuration > 0;
        let may_found = self.terms.vote().is_some();

        // A joining server has no terms yet, but two that would found a cluster must agree on them.
        if may_found && theirs.terms.vote().is_some() {
            reasons.extend(self.terms.differences(&theirs.terms));
        } else if !self.is_joining() && !theirs.is_joining() {
            if is_reconfigured && !self.terms.is_same_cluster(&theirs.terms) {
                reasons.push(OTHER_CLUSTER.to_owned());
            } else {
                reasons.extend(self.terms.differences(&theirs.terms));
            }
        }

        if reasons.is_empty() { Ok(()) } else { Err(Refusal(reasons.join("; "))) }
    }
}

/// The settings that must be equal. Those that a user can change bear the names that the user knows.
fn shared_settings(config: &node::Config) -> Vec<(&'static str, u32)> {
    let log = &config.log;
    let tree = &config.limits.tree;
    vec![
        ("tick_ms (from the minimum session timeout)", config.tick_ms),
        ("retained_entries", log.retain),
        ("log.quorums.prepare", log.quorums.prepare.into()),
        ("log.quorums.accept", log.quorums.accept.into()),
        ("log.window", log.window),
        ("log.batch", log.batch),
        ("log.queue", log.queue),
        ("log.chunk", log.chunk),
        ("log.reach", log.reach),
        ("log.heartbeats", log.heartbeats.into()),
        ("log.commit_messages", log.commit_messages.into()),
        ("log.resend", log.resend.into()),
        ("log.rejects", log.rejects.into()),
        ("log.chosen_every", log.chosen_every),
        ("log.chunks", log.chunks),
        ("log.peer_window", log.peer_window),
        ("log.message_bytes", log.message_bytes),
        ("log.queue_bytes", log.queue_bytes),
        ("log.reads", log.reads),
        ("log.pre_vote", log.pre_vote.into()),
        ("log.quorum_check", log.quorum_check.into()),
        ("log.pin_bytes", log.pin_bytes),
        ("log.log_bytes", log.log_bytes),
        ("limits.sweep", config.limits.sweep),
        ("limits.path_bytes", tree.path_bytes),
        ("limits.data_bytes", tree.data_bytes),
        ("limits.nodes", tree.nodes),
        ("limits.sessions", tree.sessions),
        ("limits.ephemerals", tree.ephemerals),
        ("limits.answer_bytes", tree.answer_bytes),
        (FORMAT_1, 1),
        (FORMAT_2, 1),
        (FORMAT_3, 1),
        (CHALLENGES, 1),
        (CATALOG, 1),
    ]
}
