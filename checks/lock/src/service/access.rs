//! Access lists. Source: ZooKeeper's programmer's guide, *ZooKeeper access control using ACLs*.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{SESSIONS, caller, create, delete, keeps_nodes, kind, open, refusal, set, write},
    kinds,
};
use quorate_core::lock::{
    Answer, Caller, Command, Entry, Error, Grant, Holder, Lifetime, Operation, Operations, Permissions,
    Query, ReadRequest,
};
use quorate_machine::Replicated;
use quorate_spec::words::named;
use quorate_spec::{Claims, Violation};

const NODE: &str = "/n";
const CHILD: &str = "/n/c";
const OWNER: &str = "owner:1";
const GUEST: &str = "guest:2";
/// The identities of each caller.
const CALLERS: [&[&str]; 3] = [&[OWNER], &["other:3", GUEST], &[]];
const PERMISSIONS: [Permissions; 5] =
    [Permissions::READ, Permissions::WRITE, Permissions::CREATE, Permissions::DELETE, Permissions::ADMIN];

/// Three callers try every operation and read on one node. Its access list gives any one permission to one caller, or to all.
pub fn access() -> Sequences {
    let begin = vec![open(), write(caller(SESSIONS[0]), create(NODE, Lifetime::Persistent))];
    Sequences { begin, offer, longest: 3, kinds: kinds(&["Write"]), kind, claims, apply: None }
}

fn identities(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn offer(_: &Applied) -> Vec<Entry> {
    let mut operations = vec![
        create(CHILD, Lifetime::Persistent),
        delete(CHILD),
        set(NODE, 1),
        Operation::Check { path: NODE.to_owned(), expected: None },
    ];
    for to in [Holder::Anyone, Holder::Digest(GUEST.to_owned())] {
        operations.extend(PERMISSIONS.map(|permissions| {
            let owner = Grant { to: Holder::Digest(OWNER.to_owned()), permissions: Permissions::ALL };
            let acl = vec![owner, Grant { to: to.clone(), permissions }].into();
            Operation::SetAcl { path: NODE.to_owned(), acl, expected: None }
        }));
    }
    let mut entries = Vec::new();
    for names in CALLERS {
        let caller = Caller { identities: identities(names), ..caller(SESSIONS[0]) };
        entries.extend(operations.iter().map(|operation| write(caller.clone(), operation.clone())));
    }
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "access-denied",
            "a write without its permission is refused, and changes no node",
            |step| refusal(step) == Some(Error::NoAuth) && keeps_nodes(step),
        )
        .because(why_misjudged)
        .on(|step| is_permitted(step) == Some(false))
        .every_step("access-granted", "a write with its permission is not refused for lack of one", |step| {
            refusal(step) != Some(Error::NoAuth)
        })
        .because(why_misjudged)
        .on(|step| is_permitted(step) == Some(true))
        .always(
            "access-read",
            "exactly the callers that may read a node get its data and its children",
            reads_obey,
        )
        .when(|_, applied| !permits(applied, &[], Permissions::READ));
    consistent(claims);
}

/// Whether the access list of [`NODE`] gives the permission to a caller with these identities.
fn permits(applied: &Applied, identities: &[String], needed: Permissions) -> bool {
    let grants = applied.machine.tree.node(NODE).into_iter().flat_map(|node| node.acl.iter());
    grants.filter(|grant| grant.permissions.0 & needed.0 != 0).any(|grant| match &grant.to {
        Holder::Digest(identity) => identities.contains(identity),
        holder => *holder == Holder::Anyone,
    })
}

/// For a write, whether its sender has the permission that it needs.
fn is_permitted(step: &Step) -> Option<bool> {
    let Entry::Tree(Command::Write { caller, operations: Operations::One(operation), .. }) = step.event
    else {
        return None;
    };
    let needed = match operation {
        Operation::Create(_) => Permissions::CREATE,
        Operation::Delete { .. } => Permissions::DELETE,
        Operation::Set { .. } => Permissions::WRITE,
        Operation::SetAcl { .. } => Permissions::ADMIN,
        Operation::Check { .. } => Permissions::READ,
    };
    Some(permits(step.before, &caller.identities, needed))
}

fn reads_obey(_: &Sequences, applied: &Applied) -> Result<(), String> {
    for identities in CALLERS.map(identities) {
        let may_read = permits(applied, &identities, Permissions::READ);
        for (query, what) in
            [(Query::Data(NODE.to_owned()), "data"), (Query::Children(NODE.to_owned()), "children")]
        {
            let outcome = match applied.machine.query(&ReadRequest { query, identities: identities.clone() })
            {
                Answer::Refused(Error::NoAuth) if !may_read => continue,
                Answer::Refused(error) => format!("is wrongly refused the {what} of {NODE}: {error}"),
                _ if may_read => continue,
                _ => format!("gets the {what} of {NODE} without the permission"),
            };
            return Err(format!("a caller with {} {outcome}", named("identity", identities)));
        }
    }
    Ok(())
}

fn why_misjudged(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let Entry::Tree(Command::Write { caller, .. }) = step.event else { return None };
    let has = if is_permitted(step)? { "has" } else { "lacks" };
    Some(format!(
        "a caller with {} {has} the permission, but its write {}",
        named("identity", &caller.identities),
        super::entries::outcome(step)
    ))
}
