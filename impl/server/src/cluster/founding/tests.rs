use super::{Answer, Decision, Founder, Vote};
use crate::storage::Identity;
use fastrand::Rng;
use quorate_machine::NodeId;
use std::collections::BTreeSet;

const CONFIGURED: [u8; 16] = [1; 16];
const EMPTY: Answer = Answer::Empty(Vote { round: 0, draw: 7 });
const DOWN: Answer = Answer::Unreachable(String::new());
const DATA: Answer = Answer::Founded { cluster: [2; 16], is_blank: false };

fn identity(node: usize, voters: usize) -> Identity {
    let members = (0..voters as u64).collect();
    Identity { cluster: CONFIGURED, node: NodeId(node as u16), members, voters: voters as u16, joined: None }
}

/// Voter 0, which has drawn what [`EMPTY`] has, with the answers of the other voters.
fn founder(is_named: bool, answers: &[Answer]) -> Founder {
    let mut founder = Founder::new(identity(0, answers.len() + 1), is_named, 7);
    for (id, answer) in (1..).zip(answers) {
        assert!(matches!(founder.decide(), Decision::Wait(_)), "server {id} was not asked");
        founder.record(id, answer.clone());
    }
    founder
}

fn decide(answers: &[Answer]) -> Decision {
    let mut founder = founder(false, answers);
    founder.stop_waiting_for_all();
    founder.decide()
}

#[test]
fn only_an_id_without_a_name_has_a_random_half() {
    let cluster = [1, 1, 1, 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 7];
    assert_eq!(decide(&[]), Decision::Found(Identity { cluster, ..identity(0, 1) }));
    assert_eq!(founder(true, &[EMPTY]).decide(), Decision::Found(identity(0, 2)));
}

#[test]
fn four_of_five_found_a_cluster_only_after_the_fifth_has_stayed_unreachable() {
    assert!(matches!(founder(false, &[EMPTY, EMPTY, EMPTY, DOWN]).decide(), Decision::Wait(_)));
    assert!(matches!(decide(&[EMPTY, EMPTY, EMPTY, DOWN]), Decision::Found(_)));

    let named = Answer::Founded { cluster: CONFIGURED, is_blank: false };
    for fifth in [DATA, named, Answer::Closed(String::new())] {
        let mut founder = founder(false, &[EMPTY, EMPTY, EMPTY, fifth]);
        founder.stop_waiting_for_all();
        assert!(matches!(founder.decide(), Decision::Wait(_)));

        founder.record(4, DOWN);
        assert!(matches!(founder.decide(), Decision::Wait(_)));
        founder.record(4, EMPTY);
        assert!(matches!(founder.decide(), Decision::Found(_)));
    }
}

#[test]
fn a_cluster_with_data_is_entered_only_if_the_empty_servers_cannot_outvote_it() {
    let entered = |voters| Decision::Enter(Identity { cluster: [2; 16], ..identity(0, voters) });
    let other = Answer::Founded { cluster: [3; 16], is_blank: true };
    assert_eq!(decide(&[DATA, DATA]), entered(3));
    assert_eq!(decide(&[DATA, DATA, DATA, other.clone()]), entered(5));

    for third in [EMPTY, DOWN, other] {
        assert!(matches!(decide(&[DATA, third]), Decision::Wait(_)));
    }
}

#[test]
fn the_newest_membership_gives_the_place() {
    let place = |node| Identity { joined: Some(0), ..identity(node, 3) };
    let changed = |configuration, node| Answer::Changed { configuration, place: place(node) };
    assert_eq!(decide(&[changed(4, 9), changed(1, 0)]), Decision::Enter(place(9)));
}

/// Voters that start together.
struct Race {
    founders: Vec<Founder>,
    decided: Vec<Option<[u8; 16]>>,
}

impl Race {
    fn new(voters: usize, rng: &mut Rng) -> Race {
        let founders =
            (0..voters).map(|node| Founder::new(identity(node, voters), false, rng.u64(..))).collect();
        Race { founders, decided: vec![None; voters] }
    }

    fn answer_of(&self, node: usize) -> Answer {
        match self.decided[node] {
            Some(cluster) => Answer::Founded { cluster, is_blank: true },
            None => Answer::Empty(self.founders[node].vote()),
        }
    }

    fn deliver(&mut self, from: usize, to: usize, answer: Answer) {
        if from == to || self.decided[to].is_some() {
            return;
        }

        let founder = &mut self.founders[to];
        founder.stop_waiting_for_all();
        founder.record(from as u64, answer);
        if let Decision::Found(identity) | Decision::Enter(identity) = founder.decide() {
            self.decided[to] = Some(identity.cluster);
        }
    }

    /// Delays, reorders and loses answers. A server that has decided is unreachable, so the others must decide alike by themselves.
    fn run_with_faults(&mut self, rng: &mut Rng) {
        let voters = self.founders.len();
        let mut in_flight = Vec::new();
        for _ in 0..rng.usize(..20 * voters * voters) {
            let from = rng.usize(..voters);
            let is_lost = rng.u8(..4) == 0 || self.decided[from].is_some();
            in_flight.push((from, rng.usize(..voters), if is_lost { DOWN } else { self.answer_of(from) }));

            if in_flight.len() > 2 * voters {
                let (from, to, answer) = in_flight.swap_remove(rng.usize(..in_flight.len()));
                self.deliver(from, to, answer);
            }
        }
    }

    fn exchange_all(&mut self) {
        for from in 0..self.founders.len() {
            for to in 0..self.founders.len() {
                self.deliver(from, to, self.answer_of(from));
            }
        }
    }
}

#[test]
fn racing_voters_found_exactly_one_cluster() {
    let seed = std::env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    let mut rng = Rng::with_seed(seed);
    let mut with_several_founders = 0;

    for _ in 0..1000 {
        let mut race = Race::new(rng.usize(2..=7), &mut rng);
        race.run_with_faults(&mut rng);
        with_several_founders += usize::from(race.decided.iter().flatten().count() > 1);
        for _ in 0..10 {
            race.exchange_all();
        }

        let clusters = BTreeSet::from_iter(race.decided);
        assert!(clusters.len() == 1 && !clusters.contains(&None), "{clusters:?}");
    }
    assert!(with_several_founders > 100, "{with_several_founders}");
}

#[test]
fn voters_that_restart_before_they_have_stored_the_id_find_it_again() {
    let mut race = Race::new(3, &mut Rng::with_seed(0));
    race.decided[2] = Some([2; 16]);
    race.exchange_all();
    assert_eq!(race.decided, [Some([2; 16]); 3]);
}
