//! Permutations of interchangeable parts.

/// All permutations of `0..count`, the identity first.
pub(crate) fn permutations(count: usize) -> Vec<Vec<usize>> {
    let mut orders: Vec<Vec<usize>> = vec![vec![]];
    for number in 0..count {
        // Insert `number` into each order at every position. Starting at the end keeps the identity first.
        let mut longer_orders = Vec::new();
        for order in &orders {
            for position in (0..=order.len()).rev() {
                let mut longer = order.clone();
                longer.insert(position, number);
                longer_orders.push(longer);
            }
        }
        orders = longer_orders;
    }
    orders
}
