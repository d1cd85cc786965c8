/// Adds up numbers, and replies once the sum is on disk.
struct Sum(u64);

impl Machine for Sum {
    type Config = (); type Message = (); type Notice = (); type TimerKind = ();
    type Write = u64; type Durable = u64; type Request = u64; type Response = u64;

    fn recover((): &(), _: NodeId, sum: &u64) -> Self { Sum(*sum) }
    fn persist(sum: &mut u64, added: &u64) { *sum += added }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let Input::Request { id, request } = input else { return };
        self.0 += request;
        effects.persist(request);
        effects.barrier();
        effects.reply(id, self.0);
    }
}
