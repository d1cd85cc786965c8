#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
struct Counter(u64);

impl Replicated for Counter {
    type Command = u64;
    type Output = u64;
    type Query = ();
    type Answer = u64;
    type View = u64;  // a cheap immutable copy of the state, for a snapshot
    type Chunk = u64; // a part of a snapshot
    type Change = (); // an event for watchers

    fn apply(&mut self, _index: u64, add: &u64) -> u64 {
        self.0 += add;
        self.0
    }
    fn query(&self, (): &()) -> u64 { self.0 }
    fn view(&self) -> u64 { self.0 }
    fn chunks(_: &u64) -> u32 { 1 }
    fn chunk(view: &u64, _: u32) -> u64 { *view }
    fn restore(chunks: &[u64]) -> Option<Counter> { chunks.first().copied().map(Counter) }
}
