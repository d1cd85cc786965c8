use tokio::sync::Mutex;

trait Ledger {
    /// Records a sale, and returns once it is durable.
    fn record(&self, seat: u8) -> impl Future<Output = ()> + Send;
}

struct BoxOffice<L> { ledger: L, sold: Mutex<Vec<u8>> }

impl<L: Ledger> BoxOffice<L> {
    async fn sell(&self, seat: u8) -> bool {
        if self.sold.lock().await.contains(&seat) {
            return false;
        }
        self.ledger.record(seat).await;
        self.sold.lock().await.push(seat);
        true
    }
}
