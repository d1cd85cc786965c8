//! Size limits, set so low that a few entries cross each of them. [`Limits::answer_bytes`] concerns reads, and is left out.

use super::{
    Applied, Sequences, Step, consistent,
    entries::{MUTEX, SESSIONS, acquire, caller, create, delete, kind, open, refusal, set, write},
    kinds,
};
use quorate_core::lock::{
    Command, Create, Entry, Error, Grant, Kind, Lifetime, Limits, LockReply, Operation, Service,
    ServiceOutput,
};
use quorate_machine::Replicated;
use quorate_spec::words::{list, plural};
use quorate_spec::{Claims, Violation};

const LIMITS: Limits =
    Limits { path_bytes: 3, data_bytes: 9, nodes: 3, sessions: 3, ephemerals: 1, answer_bytes: 1 << 20 };

/// Sessions, nodes, ephemeral nodes, data, paths, lock names and users of locks reach their limits, and try to exceed them.
pub fn limits() -> Sequences {
    let begin = vec![open(), open(), Entry::Tree(Command::Limit(LIMITS)), acquire(SESSIONS[1], "a", MUTEX)];
    let kinds = kinds(&["Open", "Close", "Write", "Acquire"]);
    Sequences { begin, offer, longest: 4, kinds, kind, claims, apply: None }
}

fn offer(_: &Applied) -> Vec<Entry> {
    let ([one, two], most) = (SESSIONS, LIMITS.data_bytes as usize);
    let filled = |length| {
        let (path, data) = ("/bb".to_owned(), vec![1; length].into());
        Operation::Create(Create {
            path,
            data,
            acl: Grant::open(),
            lifetime: Lifetime::Persistent,
            sequential: false,
        })
    };
    let operations = [
        create("/a", Lifetime::Ephemeral),
        create("/e", Lifetime::Ephemeral),
        create("/ccc", Lifetime::Persistent),
        filled(most),
        filled(most + 1),
        delete("/a"),
        set("/", most),
        set("/", most + 1),
    ];
    let mut entries: Vec<Entry> = operations.map(|operation| write(caller(one), operation)).into();
    entries.push(write(caller(two), create("/e", Lifetime::Ephemeral)));
    entries.extend(["a", "bbb", "cccc"].map(|name| acquire(one, name, MUTEX)));
    entries.extend([acquire(two, "bbb", MUTEX), open(), Entry::Tree(Command::Close { session: two })]);
    entries
}

fn claims(claims: &mut Claims<Sequences>) {
    claims
        .every_step(
            "limit-exceeded",
            "an entry that would exceed a limit is refused, and has no effect",
            |step| {
                let is_refused = matches!(refusal(step), Some(Error::QuotaExceeded | Error::BadArguments))
                    || step.after.output == Some(ServiceOutput::Lock(LockReply::Unfit));
                is_refused && has_same_contents(&step.before.machine, &step.after.machine)
            },
        )
        .because(why_misjudged)
        .on(|step| !fits(&unlimited(step).0))
        .every_step(
            "limit-kept",
            "an entry that stays within the limits acts as it would without them",
            |step| {
                let (service, output) = unlimited(step);
                step.after.output == Some(output) && has_same_contents(&service, &step.after.machine)
            },
        )
        .because(why_misjudged)
        .on(|step| fits(&unlimited(step).0));
    consistent(claims);
}

/// The state and the output that the step's entry yields under the default limits, which no run comes near.
fn unlimited(step: &Step) -> (Service, ServiceOutput) {
    let (mut service, index) = (step.before.machine.clone(), step.before.index);
    service.apply(index, &Entry::Tree(Command::Limit(Limits::default())));
    let output = service.apply(index, step.event);
    (service, output)
}

/// Whether the state is within [`LIMITS`].
fn fits(Service { tree, locks }: &Service) -> bool {
    let within = |count: usize, limit: u32| count <= limit as usize;
    let owned = |session| tree.nodes().filter(|(_, node)| node.kind == Kind::Ephemeral(session)).count();
    within(tree.nodes().count(), LIMITS.nodes)
        && within(tree.sessions().count(), LIMITS.sessions)
        && tree.sessions().all(|(session, _)| within(owned(session), LIMITS.ephemerals))
        && tree.nodes().all(|(path, _)| within(path.as_str().len(), LIMITS.path_bytes))
        && tree.nodes().all(|(_, node)| within(node.data.len(), LIMITS.data_bytes))
        && locks.iter().all(|(name, _)| within(name.len(), LIMITS.path_bytes))
        && within(locks.iter().map(|(_, lock)| lock.holders.len() + lock.queue.len()).sum(), LIMITS.nodes)
}

/// Whether two states have the same nodes, locks and open sessions.
fn has_same_contents(one: &Service, other: &Service) -> bool {
    one.tree.nodes().eq(other.tree.nodes())
        && one.locks.iter().eq(other.locks.iter())
        && one.tree.sessions().map(|(id, _)| id).eq(other.tree.sessions().map(|(id, _)| id))
}

fn why_misjudged(run: &Violation<Sequences>) -> Option<String> {
    let step = &run.step()?;
    let (free, _) = unlimited(step);
    let [free_sizes, sizes] = [&free, &step.after.machine].map(|Service { tree, locks }| {
        list([
            plural(tree.node_count(), "node"),
            plural(tree.sessions().count(), "session"),
            plural(locks.uses(), "lock user"),
        ])
    });
    let verdict = if fits(&free) { "keeps every" } else { "exceeds a" };
    Some(format!(
        "the entry {verdict} limit and would lead to {free_sizes}, but it {}, which leaves {sizes}",
        super::entries::outcome(step)
    ))
}
