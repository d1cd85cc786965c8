/// One of two nodes. Each draws a rank, and the higher rank leads.
#[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
struct Candidate { id: NodeId, rank: Option<usize>, leads: bool, ties: Ties }

/// `BothWin` is a planted defect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, serde::Serialize)]
enum Ties { #[default] HigherIdWins, BothWin }

impl Machine for Candidate {
    type Config = Ties;
    type Message = usize; // the sender's rank
    type Write = usize;
    type Durable = Option<usize>;
    type Request = (); type Response = (); type Notice = (); type TimerKind = ();

    fn recover(ties: &Ties, id: NodeId, rank: &Option<usize>) -> Self { Candidate { id, rank: *rank, leads: false, ties: *ties } }
    fn persist(rank: &mut Option<usize>, write: &usize) { *rank = Some(*write) }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let rank = *self.rank.get_or_insert_with(|| effects.choose(3)); // instead of `rand::random_range(0..3)`
        if let Input::Message { from, message: other } = input {
            let wins_tie = self.id > from || self.ties == Ties::BothWin;
            self.leads = rank > other || (rank == other && wins_tie);
        } else {
            effects.persist(rank);
            effects.barrier();
            effects.send(NodeId(1 - self.id.0), rank);
        }
    }
}

fn one_leader(claims: &mut Claims<Scope<Candidate>>) {
    fn leads(world: &World<Candidate>, id: u16) -> bool { world.machine(NodeId(id)).is_some_and(|node| node.leads) }
    claims.always("one-leader", "at most one node leads", |_, world| !(leads(world, 0) && leads(world, 1)));
    claims.sometimes("upset", "the lower id wins", |_, world| leads(world, 0));
}
