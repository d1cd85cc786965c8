//! A ready-made ghost history: the clients' requests and the replies that they received.

use crate::linear::{History, OperationId};
use crate::world::{Ghost, Observation};
use quorate_flat::Map;
use quorate_machine::{Machine, NodeId, RequestId};
use serde::Serialize;
use std::{fmt::Debug, hash::Hash};

/// A ghost history of the client requests in a run, with their replies. Use it as the ghost of a world whose
/// replies must be [`linearizable`](crate::world::Linearizable). `O` is the machine's request type, and `R` its
/// response type.
///
/// Each request has its own client, which keeps the first reply. That reply may be lost, so each later reply
/// that differs yields one of the [`alternatives`](Calls::alternatives). Two histories are equal if the same
/// requests got the same replies before the same later requests were sent. Clients cannot observe the order
/// of replies between two requests, so that order adds no states.
///
/// A custom ghost may contain a `Calls` field. It must forward its observations to it, and implement
/// `AsRef<Calls<O, R>>`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Calls<O, R>(Map<RequestId, Call<O, R>>);

/// One request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Call<O, R> {
    request: O,
    /// The first reply, paired with the number of requests that had been sent when it arrived.
    reply: Option<(usize, R)>,
    /// The later replies that differ from the first, without duplicates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    later: Vec<(usize, R)>,
}

impl<O, R> Default for Calls<O, R> {
    fn default() -> Self {
        Calls(Map::new())
    }
}

impl<O, R> AsRef<Calls<O, R>> for Calls<O, R> {
    fn as_ref(&self) -> &Calls<O, R> {
        self
    }
}

impl<M: Machine> Ghost<M> for Calls<M::Request, M::Response> {
    /// Records a request or a reply. A reply is dated by the number of requests sent so far. One
    /// that repeats an earlier reply, or answers no known request, is ignored.
    fn observe(&mut self, _: NodeId, seen: &Observation<M>) {
        let sent_count = self.0.len();
        match seen {
            Observation::Requested { id, request } => {
                self.0.insert(*id, Call { request: request.clone(), reply: None, later: Vec::new() });
            }
            Observation::Replied { id, response } => {
                let Some(call) = self.0.get_mut(id) else { return };
                let Some((_, first)) = &call.reply else {
                    call.reply = Some((sent_count, response.clone()));
                    return;
                };

                let is_new = first != response && call.later.iter().all(|(_, other)| other != response);
                if is_new {
                    call.later.push((sent_count, response.clone()));
                }
            }
            _ => {}
        }
    }
}

impl<O, R> Calls<O, R> {
    /// The requests in the order in which they were sent, each with its first reply.
    pub fn iter(&self) -> impl Iterator<Item = (&O, Option<&R>)> {
        self.0.values().map(|call| (&call.request, call.reply.as_ref().map(|(_, response)| response)))
    }
}

impl<O: Clone, R: Clone> Calls<O, R> {
    /// Yields one variant of this history for each later reply that differs from its request's first reply. In
    /// the variant, the client got the later reply instead.
    pub fn alternatives(&self) -> impl Iterator<Item = Calls<O, R>> {
        self.0.iter().flat_map(move |(id, call)| {
            call.later.iter().map(move |reply| {
                let mut calls = self.clone();
                calls.0.insert(
                    *id,
                    Call { request: call.request.clone(), reply: Some(reply.clone()), later: Vec::new() },
                );
                calls
            })
        })
    }

    /// The history of first replies, for [`check`](crate::linear::check()). `is_open` identifies
    /// indeterminate replies, such as "timed out". Such a request may take effect at any later time, or
    /// never.
    pub fn history(&self, is_open: impl Fn(&R) -> bool) -> History<O, R> {
        let mut history = History::default();
        let mut waiting = Vec::new();
        for (sent_count, (RequestId(client), call)) in self.0.iter().enumerate() {
            // The replies that arrived before this request was sent precede it in the history.
            let is_answered =
                |(sent_before_reply, _, _): &mut (usize, _, &R)| *sent_before_reply <= sent_count;
            for (_, id, response) in waiting.extract_if(.., is_answered) {
                record_reply(&mut history, id, response, &is_open);
            }

            let id = history.invoke(*client, call.request.clone());
            if let Some((sent_before_reply, response)) = &call.reply {
                waiting.push((*sent_before_reply, id, response));
            }
        }

        for (_, id, response) in waiting {
            record_reply(&mut history, id, response, &is_open);
        }
        history
    }
}

/// Records the reply to `id`, which has none yet.
fn record_reply<O, R: Clone>(
    history: &mut History<O, R>,
    id: OperationId,
    response: &R,
    is_open: impl Fn(&R) -> bool,
) {
    // Cannot fail: the operation was invoked in this history, and gets at most one reply.
    let _ = if is_open(response) { history.unknown(id) } else { history.complete(id, response.clone()) };
}
