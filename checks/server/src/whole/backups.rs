//! The property that a backup of any state can be restored.

use quorate::world::Event;
use quorate_checks_node::client::Action;
use quorate_checks_node::client::tree_action::Target;
use quorate_checks_node::disk::Disk;
use quorate_checks_node::history::Party;
use quorate_checks_node::members::recovery::reply_to;
use quorate_checks_node::random::FOUNDERS;
use quorate_checks_node::start::{self, Model, State};
use quorate_core::catalog::{Catalog, Query, SERVER_CHECK, Status};
use quorate_core::lock::{self, Kind, Outcome, Tree};
use quorate_core::node::{self, Body, Seed};
use quorate_machine::{NodeId, Replicated};
use quorate_spec::Claims;

/// A restore costs as much as dozens of steps, so one is made for this many entries.
const PERIOD: usize = 12;

/// How far the zxids of the restored cluster are ahead.
const JUMP: u64 = 1_000;

pub(super) fn restores(claims: &mut Claims<Model>) {
    let text = "a cluster that is restored from a backup has its znodes, keys and instances, none of its sessions, and later zxids";
    claims.always_step("ND-S90", text, |model, _, _, after| restore(model, after)).when_step(is_due);
}

fn is_due(_: &Model, before: &State, _: &Event<Party>, after: &State) -> bool {
    let periods = |world: &State| world.ghost().log.values.len() / PERIOD;
    periods(before) != periods(after)
}

fn restore(model: &Model, world: &State) -> Result<(), String> {
    let source = &world.ghost().log.state;
    let backup = node::State::from_snapshot(&source.to_snapshot()).ok_or("the backup is unreadable")?;
    if backup != *source {
        return Err("the backup differs from its source".to_owned());
    }

    let seed = Seed::restored(&backup, JUMP).map_err(|error| format!("the backup is refused: {error}"))?;
    let nodes = model.config.server.nodes[..FOUNDERS.into()].to_vec();
    let disks = (0..FOUNDERS).map(|server| seeded_disk(&seed, server)).collect();
    let mut cluster = start::elected_on(nodes, disks);

    for server in cluster.nodes() {
        let restored = cluster.machine(server).node().state();
        let verdict = compare_trees(source.tree(), restored.tree())
            .and_then(|()| compare_catalogs(source.catalog(), restored.catalog()));
        verdict.map_err(|fault| format!("after a restore, server {server} {fault}"))?;
    }

    match reply_to(&mut cluster, NodeId(1), 0, Action::Write) {
        Some(Body::Written(Outcome::Set(stat))) if stat.changed.0 > source.zxid().0 + JUMP => Ok(()),
        other => Err(format!("the first write after a restore at zxid {} gets {other:?}", source.zxid().0)),
    }
}

fn seeded_disk(seed: &Seed, server: u16) -> Disk {
    let (chunks, checkpoint) = seed.records(1 + u64::from(server));
    let mut disk = Disk::default();
    for write in chunks.iter().chain([&checkpoint]) {
        disk.apply(write);
    }
    disk
}

fn compare_trees(source: &Tree, restored: &Tree) -> Result<(), String> {
    if let Some((session, _)) = restored.sessions().next() {
        return Err(format!("has session {}", session.0));
    }
    if let Some((path, _)) = restored.nodes().find(|(path, _)| source.node(path.as_str()).is_none()) {
        return Err(format!("has the new znode {path:?}"));
    }

    // The new cluster lists its own members.
    for (path, old) in source.nodes().filter(|(path, _)| path.as_str() != Target::Members.path()) {
        let found = restored.node(path.as_str());
        let expected = (!is_ephemeral(old)).then(|| {
            let is_child = |other: &lock::Path| other.as_str() != "/" && other.parent() == path.as_str();
            let lost = source.nodes().filter(|(other, node)| is_child(other) && is_ephemeral(node)).count();

            let mut node = old.clone();
            node.children -= lost as u32;
            // The removal of an ephemeral child counts as a later change.
            if let Some(found) =
                found.filter(|found| lost > 0 && found.children_changed > old.children_changed)
            {
                node.children_changed = found.children_changed;
            }
            node
        });

        if found != expected.as_ref() {
            return Err(format!("has {found:?} at {path:?}, expected {expected:?}"));
        }
    }
    Ok(())
}

fn is_ephemeral(node: &lock::Node) -> bool {
    matches!(node.kind, Kind::Ephemeral(_))
}

fn compare_catalogs(source: &Catalog, restored: &Catalog) -> Result<(), String> {
    if let Some(session) = restored.query(&Query::Sessions).sessions.first() {
        return Err(format!("has the catalog's session {}", session.id));
    }

    // The end of a session deletes its keys or releases them, as the session says.
    let keys = Query::Prefix("".into());
    let sessions = source.query(&Query::Sessions).sessions;
    let mut kept = source.query(&keys).entries;
    kept.retain(|entry| !sessions.iter().any(|session| session.deletes && session.id == entry.session));

    let found = restored.query(&keys).entries;
    let expected = kept.iter().map(|entry| (&entry.key, &entry.value, entry.lock_index, ""));
    if !found.iter().map(|entry| (&entry.key, &entry.value, entry.lock_index, &*entry.session)).eq(expected) {
        return Err(format!("has the keys {found:?}, but the backup has {kept:?}"));
    }

    let instances = |catalog: &Catalog| {
        let found = catalog.query(&Query::Service("web".into())).instances;
        Vec::from_iter(found.into_iter().map(|instance| instance.service))
    };
    if instances(restored) != instances(source) {
        return Err(format!("has the instances {:?}, expected {:?}", instances(restored), instances(source)));
    }

    // No server of the new cluster has joined the catalog yet, so nothing vouches for the old servers' instances.
    for instance in restored.query(&Query::Health("web".into())).instances {
        if instance.checks.iter().any(|check| check.id == SERVER_CHECK && check.status != Status::Critical) {
            return Err(format!("counts the old server {} as alive", instance.node.name));
        }
    }

    // A client may have seen indexes after the backup, and its blocking query must return.
    let index = restored.index(&keys);
    if index < source.index(&keys) + JUMP {
        return Err(format!("gives its keys the index {index}, which the old cluster may have issued"));
    }
    Ok(())
}
