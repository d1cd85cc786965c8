//! An empty server keeps asking the listed members for their cluster, and tells them its vote. Each exchange is one handshake.

use super::connection::LinkError;
use super::hello::{Hello, Lane, Place, Terms};
use super::operator::Operators;
use super::settings::{Member, Settings};
use super::throttle::Throttle;
use super::{admission, dial, join};
use crate::cluster::founding::{Answer, Vote};
use crate::storage::CONFIGURED_ID_BYTES;
use crate::storage::origin::Generation;
use crate::system::files::peer_handshakes;
use quorate_net::address::Address;
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};
use tracing::warn;

/// The least and the most time between two queries to one member.
const MIN_PAUSE: Duration = Duration::from_millis(5);
const MAX_PAUSE: Duration = Duration::from_millis(250);
/// The limits of a query to a ZooKeeper port.
const SRVR_TIMEOUT: Duration = Duration::from_secs(2);
const SRVR_BYTES: u64 = 4096;

/// Its tasks end when it is dropped.
pub(crate) struct Survey {
    shared: Arc<Shared>,
    answers: mpsc::Receiver<(u64, Answer)>,
    _tasks: JoinSet<()>,
}

struct Shared {
    settings: Settings,
    operators: Operators,
    /// The terms of the configuration, whose cluster id has no random part.
    terms: Terms,
    is_named: bool,
    vote: watch::Sender<Vote>,
    answers: mpsc::Sender<(u64, Answer)>,
    /// By server id: signalled to ask that member without the pause.
    ask_again: BTreeMap<u64, Notify>,
    /// By cluster id: the earliest generation that a member has reported.
    generations: Mutex<BTreeMap<[u8; 16], Generation>>,
}

impl Survey {
    /// `is_named` says whether the setting `cluster_id` gives the whole id.
    pub(crate) fn start(
        settings: &Settings,
        terms: Terms,
        is_named: bool,
        listener: Option<TcpListener>,
        vote: Vote,
        operators: Operators,
    ) -> Survey {
        let others = settings.members.iter().filter(|member| member.id != settings.own_id());
        let (sender, answers) = mpsc::channel(settings.members.len());
        let shared = Arc::new(Shared {
            settings: settings.clone(),
            terms,
            operators,
            is_named,
            vote: watch::Sender::new(vote),
            answers: sender,
            generations: Mutex::default(),
            ask_again: others.clone().map(|member| (member.id, Notify::new())).collect(),
        });

        let mut tasks = JoinSet::new();
        for member in others {
            tasks.spawn(keep_asking(member.clone(), Arc::clone(&shared)));
        }
        if let Some(listener) = listener {
            tasks.spawn(keep_answering(listener, Arc::clone(&shared)));
        }
        Survey { shared, answers, _tasks: tasks }
    }

    /// The next answer, with the id of its server.
    pub(crate) async fn next(&mut self) -> (u64, Answer) {
        self.answers.recv().await.expect("the survey holds a sender")
    }

    /// The generation of this cluster. A server that helps to found it answers with the configured id.
    pub(crate) fn generation(&self, cluster: [u8; 16]) -> Generation {
        let generations = self.shared.generations();
        let reported = [cluster, self.shared.terms.cluster()].map(|id| generations.get(&id).copied());
        reported.into_iter().flatten().min().unwrap_or(Generation::LATEST)
    }

    pub(crate) fn publish(&self, vote: Vote) {
        if self.shared.vote.send_replace(vote) != vote {
            for member in self.shared.ask_again.values() {
                member.notify_one();
            }
        }
    }
}

impl Shared {
    fn generations(&self) -> MutexGuard<'_, BTreeMap<[u8; 16], Generation>> {
        self.generations.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn hello(&self, to: u64) -> Hello {
        let terms = self.terms.clone().with_vote(*self.vote.borrow());
        Hello { from: self.settings.own_id(), to, lane: Lane::Control, terms, place: Place::Joining }
    }

    /// What a member's hello means for this server.
    fn interpret(&self, theirs: &Hello) -> Answer {
        let Hello { terms, place, .. } = theirs;
        if let Some(vote) = terms.vote() {
            return Answer::Empty(vote);
        }

        let cluster = terms.cluster();
        let is_configured = cluster.starts_with(&self.terms.cluster()[..CONFIGURED_ID_BYTES]);
        let has_listed_members = self.terms.has_same_first_members(terms);
        let membership = match place {
            Place::Member { membership, .. } if is_configured || !self.is_named => membership,
            _ => return Answer::Closed("the cluster id is another one there".to_owned()),
        };

        let Some(this_server) = membership.by_id(self.settings.own_id()) else {
            let flags = join::member_flags(&self.settings);
            return Answer::Closed(format!(
                "this server is not a member yet; run `quorated member add {flags}`"
            ));
        };

        // A mistyped address must not make this server replace its namesake in another cluster.
        let known = &this_server.server.peer_addr;
        if !is_configured && *known != self.settings.advertised.to_string() {
            return Answer::Closed(format!(
                "it knows this server at {known}; to enter its cluster, pass --join"
            ));
        }

        match membership.number() {
            0 if has_listed_members => Answer::Founded { cluster, is_blank: terms.has_blank_log() },
            configuration => Answer::Changed { configuration, place: terms.identity_of(this_server) },
        }
    }
}

async fn keep_asking(member: Member, shared: Arc<Shared>) {
    let address = &member.address;
    let mut throttle = Throttle::default();
    loop {
        let answer = match dial::open(address, &shared.settings, &shared.hello(member.id)).await {
            Ok(outbound) => {
                let terms = &outbound.theirs.terms;
                let reported = terms.generation();
                shared
                    .generations()
                    .entry(terms.cluster())
                    .and_modify(|earliest| *earliest = reported.min(*earliest))
                    .or_insert(reported);
                shared.interpret(&outbound.theirs)
            }
            Err(error) => {
                let reason = format!("{address}: {error}");
                if throttle.admits(&reason) {
                    warn!(peer = member.id, %address, "no connection to a peer: {error}");
                }

                if !is_absence(&error) {
                    Answer::Closed(reason)
                } else if let Ok(Ok(true)) =
                    timeout(SRVR_TIMEOUT, is_standalone(&member, &shared.settings)).await
                {
                    Answer::Closed(
                        "it runs alone; restart it with --peer-addr, and run `quorated member add`"
                            .to_owned(),
                    )
                } else {
                    Answer::Unreachable(reason)
                }
            }
        };
        let _ = shared.answers.send((member.id, answer)).await;

        sleep(MIN_PAUSE).await;
        let _ = timeout(MAX_PAUSE, shared.ask_again[&member.id].notified()).await;
    }
}

/// Whether the error shows no server on the other side. One that replays a long log accepts the connection, and is silent.
fn is_absence(error: &LinkError) -> bool {
    match error {
        LinkError::Closed => true,
        LinkError::Io(error) => error.kind() != ErrorKind::InvalidData,
        _ => false,
    }
}

/// Whether a single server, which has no port for peers, answers at the member's listed address for ZooKeeper clients.
async fn is_standalone(member: &Member, settings: &Settings) -> io::Result<bool> {
    let Some(listed) = &member.client_address else { return Ok(false) };
    let host = if listed.is_wildcard() || listed.is_loopback() { &member.address.host } else { &listed.host };
    let mut stream = dial::connect_to(&Address { host: host.clone(), port: listed.port }, settings).await?;
    stream.write_all(b"srvr").await?;

    let mut report = String::new();
    stream.take(SRVR_BYTES).read_to_string(&mut report).await?;
    Ok(report.contains("quorated") && report.contains("Mode: standalone"))
}

/// Answers handshakes. Only a listed address speaks for a member, so a caller with a new vote or a cluster is called back.
async fn keep_answering(mut listener: TcpListener, shared: Arc<Shared>) {
    let mut handshakes = JoinSet::new();
    let mut unfinished = VecDeque::<AbortHandle>::new();
    let mut votes = BTreeMap::new();
    let mut throttle = Throttle::default();

    loop {
        tokio::select! {
            (stream, address) = axum::serve::Listener::accept(&mut listener) => {
                let shared = Arc::clone(&shared);
                unfinished.retain(|handshake| !handshake.is_finished());
                unfinished.push_back(handshakes.spawn(async move { (address.ip(), answer(stream, &shared).await) }));
                if unfinished.len() > peer_handshakes() && let Some(oldest) = unfinished.pop_front() {
                    oldest.abort();
                }
            }
            Some(finished) = handshakes.join_next() => match finished {
                Ok((_, Ok(Hello { from, terms, .. }))) => {
                    let Some(member) = shared.ask_again.get(&from) else { continue };
                    if votes.insert(from, terms.vote()) != Some(terms.vote()) {
                        member.notify_one();
                    }
                }
                Ok((ip, Err(error))) => {
                    let problem = format!("rejected a connection from {ip} on the peer port: {error}");
                    if !is_absence(&error) && throttle.admits(&problem) {
                        warn!("{problem}");
                    }
                }
                Err(_aborted) => {}
            },
        }
    }
}

async fn answer(stream: TcpStream, shared: &Shared) -> Result<Hello, LinkError> {
    let answer = |theirs: &Hello| Some(shared.hello(theirs.from));
    let (theirs, stream, _) = admission::accept(stream, &shared.settings, None, answer).await?;
    shared.operators.offer(&theirs, stream);
    Ok(theirs)
}
