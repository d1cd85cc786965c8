//! The effect of a pick.

use super::Schedule;
use super::planted::Defect;
use super::state::State;

impl Schedule {
    /// The state after the next pick. Each eligible host earns its weight as credit. The host with the most
    /// credit is picked, and pays the total weight.
    pub(super) fn turn(&self, state: &State) -> State {
        let mut next = state.clone();
        let weight = |host: &usize| state.hosts[*host].weight;
        let is_eligible = |host: &usize| {
            let is_weightless = weight(host) == 0 && self.planted != Some(Defect::B05);
            state.hosts[*host].is_up && !is_weightless
        };
        let hosts: Vec<usize> = (0..self.hosts).filter(is_eligible).collect();

        let total: i8 = match self.planted {
            Some(Defect::B07) => state.hosts.iter().map(|host| host.weight).sum(),
            _ => hosts.iter().map(weight).sum(),
        };
        let is_cycle_over = state.turns.iter().sum::<i8>() == total;
        if is_cycle_over && self.planted == Some(Defect::B01) {
            return State { last: None, ..next };
        }

        for host in &hosts {
            next.credits[*host] += weight(host);
        }

        // `max_by_key` returns the last maximum, so iterate in reverse to get the first.
        let greatest = hosts.iter().rev().max_by_key(|host| next.credits[**host]).copied();
        next.last = greatest.map(|host| host as u8);
        if let Some(host) = greatest {
            if self.planted != Some(Defect::Unpaid) {
                next.credits[host] -= total;
            }
            // The counts of a finished cycle are kept until this pick, so that the claims can read them.
            if is_cycle_over {
                next.turns.fill(0);
            }
            next.turns[host] += 1;
        }
        next
    }
}
