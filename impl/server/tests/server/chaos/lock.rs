//! Contenders for ZooKeeper's lock recipe, whose fencing token is the `czxid` of the lock node.
//!
//! A client can learn of its grant arbitrarily late, so the test's clock cannot order grants. Each holder therefore writes to one node,
//! provided that its lock node still exists. The versions of that node give the order.

use super::session::Session;
use quorate_server_fixtures::client::{Client, PERSISTENT, children, create, delete, exists, set};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_wire::zookeeper::{Operation, Response};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

pub(super) const FOLDER: &str = "/lock";
pub(super) const RESOURCE: &str = "/resource";

const EPHEMERAL_SEQUENTIAL: i32 = 3;

#[derive(Default)]
pub(super) struct Lock {
    /// The token and the lock node of each holder, by the version that it gave the resource.
    grants: Mutex<BTreeMap<i32, (i64, String)>>,
    abandons: AtomicBool,
}

impl Lock {
    pub(super) fn create(cluster: &Cluster) -> Lock {
        let mut client = Client::connect(cluster[0].zk_addr());
        [FOLDER, RESOURCE].into_iter().for_each(|path| _ = client.ok(create(path, b"", PERSISTENT)));
        client.ok(Operation::CloseSession);
        Lock::default()
    }

    pub(super) fn contend(&self, session: &mut Session, is_over: &AtomicBool) {
        while !is_over.load(SeqCst) {
            self.advance(session);
        }
    }

    /// Joins the queue, or uses and releases the lock if it is this session's turn. A lost connection ends the attempt.
    fn advance(&self, session: &mut Session) -> Option<()> {
        session.call(Operation::Sync(FOLDER))?;
        let (queue, prefix) = (session.call(children(FOLDER))?, format!("{}-", session.id()));
        let mut names = queue.names();
        names.sort_by_key(|name| name.split_once('-').unwrap().1);
        match names.iter().position(|name| name.starts_with(&prefix)) {
            None => session.call(create(&format!("{FOLDER}/{prefix}"), b"", EPHEMERAL_SEQUENTIAL)).map(drop),
            Some(0) => self.hold(session, &format!("{FOLDER}/{}", names[0])),
            Some(_) => None,
        }
    }

    fn hold(&self, session: &mut Session, path: &str) -> Option<()> {
        let token = session.call(exists(path))?.stat().czxid;
        let guarded = vec![Operation::Check { path, version: -1 }, set(RESOURCE, path.as_bytes())];
        let answer = session.call(Operation::Multi(guarded))?;
        let Response::Multi(results) = answer.response() else { panic!("expected results, got {answer:?}") };
        let (_, written) = results[1].as_ref().expect("a lock node lasts as long as its session");
        let version = written.stat().unwrap().version;
        let other = self.grants.lock().unwrap().insert(version, (token, path.to_owned()));
        assert_eq!(other, None, "two holders wrote version {version} of the resource");
        if self.abandons.swap(false, SeqCst) {
            session.abandon();
            return None;
        }
        session.call(delete(path)).map(drop)
    }

    /// Makes the next holder vanish without releasing the lock.
    pub(super) fn abandon_next_grant(&self) {
        self.abandons.store(true, SeqCst);
    }

    pub(super) fn grants(&self) -> usize {
        self.grants.lock().unwrap().len()
    }

    /// Waits for a grant that follows any abandoned one.
    pub(super) fn wait_for_grant(&self) {
        wait_until("a holder to vanish", || !self.abandons.load(SeqCst));
        let before = self.grants();
        wait_until("a grant of the lock", || self.grants() > before);
    }

    /// A holder whose release was lost uses the lock again, with the same token.
    pub(super) fn check_tokens(&self) {
        let grants = self.grants.lock().unwrap();
        for (earlier, later) in grants.values().zip(grants.values().skip(1)) {
            assert!(
                earlier.0 < later.0 || earlier == later,
                "the token did not rise from {earlier:?} to {later:?}"
            );
        }
    }
}
