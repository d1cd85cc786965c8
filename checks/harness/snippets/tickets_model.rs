/// The model: each ticket is greater than the one before. Its state is the last ticket that a client received.
struct Rising;

#[derive(Clone, PartialEq, Debug)]
enum Action { Issue(u8) }

impl Model for Rising {
    type State = u8;
    type Action = Action;

    fn init_states(&self) -> Vec<u8> { vec![0] }

    /// Any greater number is allowed, because a crash can waste tickets.
    fn actions(&self, last: &u8, actions: &mut Vec<Action>) { actions.extend((last + 1..=50).map(Action::Issue)) }

    fn next_state(&self, _: &u8, Action::Issue(ticket): Action) -> Option<u8> { Some(ticket) }
}

impl Spec for Rising {
    kinds!(Issue);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.sometimes("second", "a ticket above 1 is issued", |_, last| *last > 1);
    }
}

/// The mapping: a reply issues a ticket. The model ignores everything else.
impl Describes<Tickets> for Rising {
    fn action(&self, _: NodeId, seen: &Observation<Tickets>) -> Option<Action> {
        match seen {
            Observation::Replied { response, .. } => Some(Action::Issue(*response)),
            _ => None,
        }
    }
}
