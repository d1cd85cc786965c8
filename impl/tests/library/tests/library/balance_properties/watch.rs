//! A client that follows a query, at servers that answer, lag, fall silent and disconnect.

use proptest::{collection::vec, option, prelude::*, sample::subsequence};
use quorate_core::balance::{
    keys,
    queries::{BlockingQuery, QueryMessage, Reply},
    store::Answer,
    watch::{Config, Timer, Watch},
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, one_of, reach_if};
use quorate_machine::{Connection, Driver, NodeId, Output};
use std::sync::Arc;

const SITUATIONS: &[&str] = &["a query waits for a token", "a client returns to its first server"];

kinds!(Timer: Timer::Connect, Timer::Silence, Timer::Refill);

#[derive(Clone, Debug)]
enum Step {
    /// The server replies with an index that differs by `offset` from the client's.
    Changed {
        offset: i64,
    },
    /// A new answer arrives on the previous connection.
    Late,
    /// The server replies without an answer, or closes the connection.
    Fail(Option<Reply>),
    Fire(Timer),
}

/// What the reference client waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Awaits {
    Reply,
    Token,
    Connection,
}

struct Run {
    config: Config,
    client: Driver<Watch<()>>,
    out: Vec<Output<Watch<()>>>,
    awaits: Awaits,
    known: u64,
    tokens: Option<u32>,
    /// The number of times that the client has moved to the next server.
    moves: usize,
    is_heard: bool,
}

fn answer(index: u64) -> Arc<Answer> {
    Arc::new(Answer::Keys(keys::Answer { index, found: keys::Found::Key(None) }))
}

impl Run {
    fn server(&self) -> NodeId {
        self.config.servers[self.moves % self.config.servers.len()]
    }

    fn connection(&self) -> Connection {
        self.client.machine().connection()
    }

    fn reply(&mut self, on: Connection, reply: Reply) {
        self.client.message(self.server(), QueryMessage::Reply(on, reply), &mut self.out);
    }

    fn perform(&mut self, step: Step) {
        let (on, known) = (self.connection(), self.known);
        let asks = match step {
            Step::Changed { offset } if self.awaits == Awaits::Reply => {
                let index = known.saturating_add_signed(offset);
                self.reply(on, Reply::Changed { answer: answer(index), age_ms: None });
                self.accept(index)
            }
            Step::Late if on.number > 0 => {
                let old = Connection { number: on.number - 1, ..on };
                self.reply(old, Reply::Changed { answer: answer(known + 1), age_ms: None });
                false
            }
            Step::Fail(Some(reply)) if self.awaits == Awaits::Reply => {
                self.reply(on, reply);
                self.leave()
            }
            Step::Fail(None) if self.awaits != Awaits::Connection => {
                self.client.message(self.server(), QueryMessage::Closed(on), &mut self.out);
                self.leave()
            }
            Step::Fire(timer) => self.fire(timer),
            Step::Changed { .. } | Step::Late | Step::Fail(_) => false,
        };
        self.compare(asks, known);
    }

    /// This and the next two methods advance the model, and return whether a query follows at once.
    fn accept(&mut self, index: u64) -> bool {
        (self.known, self.is_heard) = (self.known.max(index), true);
        if self.tokens == Some(0) {
            reach_if(true, "a query waits for a token");
            self.awaits = Awaits::Token;
        }
        self.tokens = self.tokens.map(|tokens| tokens.saturating_sub(1));
        self.awaits == Awaits::Reply
    }

    fn leave(&mut self) -> bool {
        self.moves += 1;
        reach_if(
            self.moves > 1 && self.moves == self.config.servers.len(),
            "a client returns to its first server",
        );
        if self.awaits == Awaits::Reply {
            self.awaits = Awaits::Connection;
        }
        std::mem::take(&mut self.is_heard) && self.awaits == Awaits::Connection
    }

    fn fire(&mut self, timer: Timer) -> bool {
        reach_if(self.client.armed().contains(&timer), timer.kind());
        self.client.timer(timer, &mut self.out);
        match (timer, self.awaits) {
            (Timer::Connect, Awaits::Connection) | (Timer::Refill, Awaits::Token) => true,
            (Timer::Silence, Awaits::Reply) => self.leave(),
            (Timer::Refill, _) => {
                self.tokens = self.tokens.map(|tokens| tokens.saturating_add(1)).min(self.config.burst);
                false
            }
            (Timer::Connect | Timer::Silence, _) => false,
        }
    }

    fn compare(&mut self, asks: bool, known_before: u64) {
        let (mut queries, mut published) = (Vec::new(), Vec::new());
        for output in self.out.drain(..) {
            match output {
                Output::Send { to, message: QueryMessage::Ask(on, query) } => queries.push((to, on, query)),
                Output::Publish(answer) => published.push(answer),
                _ => {}
            }
        }
        let expected = Vec::from_iter((self.known > known_before).then(|| answer(self.known)));
        assert_eq!(
            published, expected,
            "RB-S17-watch: a client publishes exactly the answers that are newer"
        );
        let Config { question, wait_ms, max_age_ms, .. } = self.config.clone();
        assert_eq!(
            (self.client.machine().known(), self.client.machine().question()),
            (self.known, &question)
        );
        let query = BlockingQuery { question, after: self.known, wait_ms: Some(wait_ms), max_age_ms };
        let expected = Vec::from_iter(asks.then_some((self.server(), self.connection(), query)));
        assert_eq!(
            queries, expected,
            "RB-L5: a client asks again, within its rate limit, at the right server"
        );
        self.awaits = if asks { Awaits::Reply } else { self.awaits };
        let timer = match self.awaits {
            Awaits::Reply => Timer::Silence,
            Awaits::Token => Timer::Refill,
            Awaits::Connection => Timer::Connect,
        };
        assert!(
            self.client.armed().contains(&timer),
            "RB-L5: a client never waits without a timer; {timer:?}"
        );
    }
}

#[test]
fn a_watch_behaves_like_its_model() {
    let servers = subsequence([4, 0, 2, 9].map(NodeId).to_vec(), 1..=4);
    let ms = || one_of(&[0, 1, 30_011, u32::MAX]);
    let question = || keys::Query::Key("leader".to_owned()).into();
    let config = (servers, ms(), option::of(ms()), option::weighted(0.8, one_of(&[0, 1, 2, 5, u32::MAX])))
        .prop_map(|(servers, wait_ms, max_age_ms, burst)| Config {
            servers,
            question: question(),
            wait_ms,
            max_age_ms,
            burst,
        });
    let step = prop_oneof![
        6 => one_of(&[1, 1, 2, 1 << 40, 0, -1]).prop_map(|offset| Step::Changed { offset }),
        1 => Just(Step::Late),
        2 => one_of(&[None, Some(Reply::Unchanged), Some(Reply::Behind)]).prop_map(Step::Fail),
        6 => one_of(&[Timer::Connect, Timer::Connect, Timer::Refill, Timer::Refill, Timer::Silence]).prop_map(Step::Fire),
    ];
    check(200, &[Timer::ALL, SITUATIONS], (config, vec(step, 0..40)), |(config, steps)| {
        let mut out = Vec::new();
        let (client, tokens) = (Driver::start_checked(&config, NodeId(7), &(), &mut out), config.burst);
        let mut run =
            Run { config, client, out, awaits: Awaits::Reply, known: 0, tokens, moves: 0, is_heard: false };
        run.compare(true, 0);
        steps.into_iter().for_each(|step| run.perform(step));
    });
}
