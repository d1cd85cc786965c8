/// The model. Its state is the number of seats that buyers have received.
pub struct Seats { pub capacity: u32 }

#[derive(Clone, PartialEq, Debug)]
pub enum Action { Sell(u32), Refuse }

impl Model for Seats {
    type State = u32;
    type Action = Action;

    fn init_states(&self) -> Vec<u32> { vec![0] }

    fn actions(&self, sold: &u32, actions: &mut Vec<Action>) {
        actions.extend((1..=self.capacity.saturating_sub(*sold)).map(Action::Sell));
        actions.push(Action::Refuse); // always allowed, because a crash can waste seats
    }

    fn next_state(&self, sold: &u32, action: Action) -> Option<u32> {
        match action {
            Action::Sell(seats) => Some(sold + seats),
            Action::Refuse => Some(*sold),
        }
    }
}

impl Spec for Seats {
    kinds!(Sell, Refuse);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("capacity", "no seat is sold twice", |model, sold| *sold <= model.capacity);
        claims.sometimes("full", "every seat is sold", |model, sold| *sold == model.capacity);
    }
}

/// The mapping from the code to the model.
impl Describes<BoxOffice> for Seats {
    fn action(&self, _: NodeId, seen: &Observation<BoxOffice>) -> Option<Action> {
        match seen {
            Observation::Replied { response: Ok(seats), .. } => Some(Action::Sell(*seats)),
            Observation::Replied { response: Err(_), .. } => Some(Action::Refuse),
            _ => None,
        }
    }

    /// Optional: the server never forgets a sale.
    fn agrees(&self, _: NodeId, server: &BoxOffice, sold: &u32) -> bool { server.sold >= *sold }
}
