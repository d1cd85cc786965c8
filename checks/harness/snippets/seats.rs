/// Production code: a server that sells seats, and stores how many it has sold.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct BoxOffice { capacity: u32, sold: u32 }

impl Machine for BoxOffice {
    type Config = u32;                // the capacity
    type Request = u32;               // the number of seats that a buyer wants
    type Response = Result<u32, u32>; // the number that is sold, or refused
    type Write = u32;
    type Durable = u32;
    type Message = (); type Notice = (); type TimerKind = ();

    fn recover(capacity: &u32, _: NodeId, sold: &u32) -> Self { BoxOffice { capacity: *capacity, sold: *sold } }
    fn persist(sold: &mut u32, write: &u32) { *sold = *write }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request: wanted } = input else { return };
        if wanted > self.capacity - self.sold {
            return effects.reply(id, Err(wanted));
        }
        self.sold += wanted;
        effects.persist(self.sold);
        effects.barrier();
        effects.reply(id, Ok(wanted));
    }
}
