//! A network with FIFO links: one ordered connection from each node to each other, which may break and reconnect.
//!
//! The network holds its messages as a sorted multiset in any case. These methods keep its [`Order`] in step with it.
//!
//! A link's *ends* are its sender and receiver. `cuts` is the remaining budget for breaking connections. A message on a
//! *stream*, a connection between a client and a server, does not travel on these links. The *byte streams* of an async
//! program do, and each has an order of its own.
//!
//! When the sender crashes, any suffix of its messages in flight may be lost. When the receiver crashes, all messages
//! in flight to it are lost. The first messages that each node sends to it afterwards may be lost too.
//! `.lossy(0, repeated)` keeps the order of the links, and adds duplicates.

use crate::world::state::link_order::Order;
use crate::world::state::network::Envelope;
use crate::world::state::node::Transition;
use crate::world::{Checkable, Ghost, Network, Observation, Renaming, Scope, Shared, Symmetric};
use quorate_machine::Machine;

type Sent<M> = Shared<Envelope<<M as Machine>::Message>>;

impl<M: Checkable> Network<M> {
    /// Whether no older message on a FIFO link keeps `sent` waiting.
    #[inline]
    pub(crate) fn is_next(&self, sent: &Sent<M>) -> bool {
        self.order.is_empty() || self.oldest_of_stream(sent).is_none_or(|(_, oldest)| oldest.equals(sent))
    }

    /// The oldest message that has the link and the byte stream of `sent`, with its index on that link.
    #[inline]
    fn oldest_of_stream(&self, sent: &Sent<M>) -> Option<(usize, &Sent<M>)> {
        let stream = M::byte_stream(&sent.message);
        let mut queue = self.order.messages((sent.from, sent.to)).enumerate();
        queue.find(|(_, queued)| M::byte_stream(&queued.message) == stream)
    }

    /// Queues the messages that `step` sends, except the `dead` ones. The network already contains them. Breaks the
    /// node's connections if it crashes.
    pub(crate) fn enqueue<G: Ghost<M>>(
        &mut self,
        scope: &Scope<M, G>,
        step: &Transition<M>,
        dead: &[&Sent<M>],
    ) {
        let id = step.id;
        // `sends` has one envelope for each `Sent` observation, in the same order.
        let mut sends = step.sends.iter();
        for seen in &step.seen {
            match seen {
                Observation::Crashed => {
                    self.retain(|sent| sent.to != id);
                    self.order.crash(id, scope.replicas);
                }
                Observation::Sent { to, message } => {
                    if let Some(sent) = sends.next()
                        && !scope.is_on_stream(message)
                        && !dead.contains(&sent)
                    {
                        self.order.send((id, *to), sent.clone());
                    }
                }
                _ => {}
            }
        }
    }

    /// Takes `sent`, which is next, from its link. `is_received` says whether the receiver is up.
    pub(crate) fn dequeue(&mut self, sent: &Sent<M>, is_received: bool) {
        let ends = (sent.from, sent.to);
        if let Some((index, _)) = self.oldest_of_stream(sent) {
            self.order.take(ends, index);
        }
        if is_received {
            self.order.reconnect(ends);
        }
    }

    /// The network after the link of `sent` loses it; see [`Order::lose`]. `None` if it is not the oldest message.
    pub(crate) fn after_loss(&self, sent: &Sent<M>, is_blocked: bool, cuts: &mut u8) -> Option<Self> {
        let ends = (sent.from, sent.to);
        let (index, _) = self.oldest_of_stream(sent).filter(|(_, oldest)| *oldest == sent)?;

        let mut next = self.clone();
        let lost = next.order.lose(ends, index, is_blocked, cuts)?;
        for envelope in &lost {
            next.remove(envelope);
        }
        Some(next)
    }
}

impl<M: Checkable + Symmetric> Network<M> {
    /// The order of the messages, with the node ids permuted by `ids`.
    pub(crate) fn renamed_order(&self, ids: &Renaming) -> Order<Sent<M>> {
        self.order.mapped(|id| ids.of(id), |sent| Shared::new(sent.renamed::<M>(ids)))
    }
}
