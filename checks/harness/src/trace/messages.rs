//! Tracks what happens to each message, by matching receives and losses to sends by [`DiagramMessage::key`].

use super::format::{Delivery, TraceMessage};
use quorate_spec::DiagramMessage;
use std::collections::BTreeMap;

/// All messages of a run so far.
#[derive(Default)]
pub(crate) struct Messages {
    messages: Vec<TraceMessage>,
    /// For each message key, the copies that were sent, as indices into `messages`, oldest first.
    copies: BTreeMap<String, Vec<usize>>,
}

impl Messages {
    /// Records that a message is sent at `step`, and returns its id.
    pub(crate) fn send(&mut self, message: &DiagramMessage, step: usize) -> String {
        self.add(message, step, Delivery::InFlight, None)
    }

    /// Records that a message is received at `step`, and matches it with the oldest copy in flight. If all
    /// copies have already arrived, it counts as a duplicate. If no copy was ever sent, it counts as in flight
    /// since the initial state.
    pub(crate) fn receive(&mut self, message: &DiagramMessage, step: usize) -> String {
        if let Some(index) = self.oldest(message, Delivery::InFlight) {
            let message = &mut self.messages[index];
            (message.fate, message.recv) = (Delivery::Delivered, Some(step));
            return message.id.clone();
        }
        match self.copies.get(&message.key).and_then(|copies| copies.last()) {
            Some(&index) => {
                let sent = self.messages[index].sent;
                self.add(message, sent, Delivery::Duplicated, Some(step))
            }
            None => self.add(message, 0, Delivery::Delivered, Some(step)),
        }
    }

    /// Records that `step` uses a message besides the one that it receives, such as one reply of a quorum. If a
    /// copy is in flight, marks the copy as delivered and returns the step that sent it. Otherwise returns
    /// `None`.
    pub(crate) fn read(&mut self, message: &DiagramMessage, step: usize) -> Option<usize> {
        let index = self.oldest(message, Delivery::InFlight)?;
        let message = &mut self.messages[index];
        (message.fate, message.recv) = (Delivery::Delivered, Some(step));
        Some(message.sent)
    }

    /// Records that a message is lost at `step`. If all copies have already arrived, a duplicate of the last is lost.
    pub(crate) fn lose(&mut self, message: &DiagramMessage, step: usize) -> String {
        let Some(index) = self.oldest(message, Delivery::InFlight) else {
            let last = self.copies.get(&message.key).and_then(|copies| copies.last());
            let sent = last.map_or(0, |index| self.messages[*index].sent);
            return self.add(message, sent, Delivery::Dropped, Some(step));
        };
        let message = &mut self.messages[index];
        (message.fate, message.recv) = (Delivery::Dropped, Some(step));
        message.id.clone()
    }

    /// The step that sent the message with this id.
    pub(crate) fn sent(&self, id: &str) -> Option<usize> {
        let index: usize = id.strip_prefix('m')?.parse().ok()?;
        self.messages.get(index).map(|message| message.sent)
    }

    /// All messages, in the order in which they were first seen.
    pub(crate) fn into_messages(self) -> Vec<TraceMessage> {
        self.messages
    }

    fn oldest(&self, message: &DiagramMessage, fate: Delivery) -> Option<usize> {
        self.copies.get(&message.key)?.iter().copied().find(|&index| self.messages[index].fate == fate)
    }

    fn add(&mut self, message: &DiagramMessage, sent: usize, fate: Delivery, recv: Option<usize>) -> String {
        let index = self.messages.len();
        let id = format!("m{index}");
        self.messages.push(TraceMessage {
            id: id.clone(),
            kind: message.kind.clone(),
            label: message.label.clone(),
            src: message.from.clone(),
            dst: message.to.clone(),
            sent,
            recv,
            fate,
        });
        self.copies.entry(message.key.clone()).or_default().push(index);
        id
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(key: &str) -> DiagramMessage {
        let text = || "Grant".to_owned();
        DiagramMessage {
            key: key.to_owned(),
            kind: text(),
            label: text(),
            from: "s".to_owned(),
            to: "c".to_owned(),
        }
    }

    #[test]
    fn receiving_or_losing_a_message_sets_its_delivery_status() {
        let mut messages = Messages::default();
        let (first, second) = (messages.send(&message("a"), 1), messages.send(&message("b"), 1));
        let third = messages.send(&message("c"), 2);
        assert_eq!(messages.receive(&message("a"), 3), first);
        let again = messages.receive(&message("a"), 4);
        assert_eq!(messages.lose(&message("b"), 5), second);
        let early = messages.receive(&message("d"), 6);
        let fates: Vec<_> =
            messages.into_messages().into_iter().map(|m| (m.id, m.sent, m.recv, m.fate)).collect();
        assert_eq!(
            fates,
            [
                (first, 1, Some(3), Delivery::Delivered),
                (second, 1, Some(5), Delivery::Dropped),
                (third, 2, None, Delivery::InFlight),
                (again, 1, Some(4), Delivery::Duplicated),
                (early, 0, Some(6), Delivery::Delivered),
            ]
        );
    }

    #[test]
    fn reading_a_message_delivers_it_once_and_only_if_it_was_sent() {
        let mut messages = Messages::default();
        messages.send(&message("a"), 1);
        assert_eq!((messages.read(&message("a"), 3), messages.read(&message("a"), 4)), (Some(1), None));
        assert_eq!(messages.read(&message("b"), 4), None);
        let all = messages.into_messages();
        assert_eq!((all.len(), all[0].recv, all[0].fate), (1, Some(3), Delivery::Delivered));
    }

    #[test]
    fn a_message_sent_twice_is_recorded_as_two_copies() {
        let mut messages = Messages::default();
        let (first, second) = (messages.send(&message("a"), 1), messages.send(&message("a"), 2));
        assert_eq!((messages.receive(&message("a"), 3), messages.receive(&message("a"), 4)), (first, second));
    }
}
