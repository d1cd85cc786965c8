//! Drawn inputs, each compared with a reference that takes another way. A failure names its seed.

use crate::fixture::*;
use crate::language::result;
use fastrand::Rng;
use quorate::prelude::*;
use quorate_tla::{State, step};
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// A value with TLC's order. The collections compare by their sizes first.
#[derive(Clone, PartialEq, Eq)]
enum Plain {
    Int(i64),
    Set(BTreeSet<Plain>),
    Tuple(Vec<Plain>),
}

impl Ord for Plain {
    fn cmp(&self, other: &Plain) -> Ordering {
        match (self, other) {
            (Plain::Int(one), Plain::Int(other)) => one.cmp(other),
            (Plain::Set(one), Plain::Set(other)) => (one.len(), one).cmp(&(other.len(), other)),
            (Plain::Tuple(one), Plain::Tuple(other)) => (one.len(), one).cmp(&(other.len(), other)),
            _ => panic!("expected values of one type"),
        }
    }
}

impl PartialOrd for Plain {
    fn partial_cmp(&self, other: &Plain) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Plain {
    fn text(&self) -> String {
        match self {
            Plain::Int(number) => format!("({number})"),
            Plain::Set(elements) => {
                format!("{{{}}}", Vec::from_iter(elements.iter().map(Plain::text)).join(", "))
            }
            Plain::Tuple(items) => {
                format!("<<{}>>", Vec::from_iter(items.iter().map(Plain::text)).join(", "))
            }
        }
    }
}

#[derive(Clone, Copy)]
enum Element {
    Int,
    Set,
    Pair,
}

/// An expression, and its elements.
type Drawn = (String, BTreeSet<Plain>);

fn set_of(element: Element, depth: u32, rng: &mut Rng) -> Drawn {
    if depth == 0 {
        return constructed(element, rng);
    }

    let (left, in_left) = set_of(element, depth - 1, rng);
    let (right, in_right) = set_of(element, rng.u32(..depth), rng);
    match rng.u8(..8) {
        0 => (format!(r"({left} \cup {right})"), &in_left | &in_right),
        1 => (format!(r"({left} \cap {right})"), &in_left & &in_right),
        2 => (format!(r"({left} \ {right})"), &in_left - &in_right),
        3 => (format!(r"{{e{depth} \in {left} : e{depth} \notin {right}}}"), &in_left - &in_right),
        4 => (format!("(UNION {{{left}, {right}}})"), &in_left | &in_right),
        5 => (format!(r"(LET s{depth} == {left} IN s{depth} \cup (s{depth} \cap {right}))"), in_left),
        6 => (format!("Second({left}, {right})"), in_right),
        _ => (format!(r"{{m{depth} : m{depth} \in IF x = 0 THEN {left} ELSE {right}}}"), in_left),
    }
}

fn constructed(element: Element, rng: &mut Rng) -> Drawn {
    // With `x`, which is 0, the set is no constant, and is evaluated in another way.
    let mut range = || {
        let low = rng.i64(-1..3);
        let high = low + rng.i64(-1..3);
        let text = format!("(({low})..({high}{}))", if rng.bool() { " + x" } else { "" });
        (text, BTreeSet::from_iter((low..=high).map(Plain::Int)))
    };
    let (first, in_first) = range();
    let (second, in_second) = range();
    let pairs = |others: &BTreeSet<Plain>| {
        let with = |one: &Plain| {
            Vec::from_iter(others.iter().map(|other| Plain::Tuple(vec![one.clone(), other.clone()])))
        };
        in_first.iter().flat_map(with).collect()
    };

    match element {
        Element::Int => (first, in_first.clone()),
        Element::Pair if rng.bool() => (format!(r"({first} \X {second})"), pairs(&in_second)),
        Element::Pair => (format!("[1..2 -> {first}]"), pairs(&in_first)),
        Element::Set => {
            let subset = |bits: usize| {
                let picked = in_first.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1);
                Plain::Set(picked.map(|(_, element)| element.clone()).collect())
            };
            (format!("(SUBSET {first})"), (0..1 << in_first.len()).map(subset).collect())
        }
    }
}

#[test]
fn value_membership_size_and_choice_agree_with_plain_sets() {
    let state = over_x("Second(one, other) == other  Next == x' = x", PLAIN).init_states().remove(0);
    for seed in 0..600 {
        let rng = &mut Rng::with_seed(seed);
        let element = [Element::Int, Element::Set, Element::Pair][rng.usize(..3)];
        let (set, elements) = set_of(element, rng.u32(..4), rng);
        let (_, probes) = constructed(element, rng);

        let mut claims = vec![
            format!("{set} = {}", Plain::Set(elements.clone()).text()),
            format!("Cardinality({set}) = {}", elements.len()),
            format!(
                r"({} \subseteq {set}) = ({} = 1)",
                Plain::Set(probes.clone()).text(),
                u8::from(probes.is_subset(&elements))
            ),
        ];
        claims
            .extend(elements.first().map(|least| format!(r"(CHOOSE c \in {set} : TRUE) = {}", least.text())));
        for probe in probes.iter().take(3) {
            claims.push(format!(
                r"{} \{} {set}",
                probe.text(),
                if elements.contains(probe) { "in" } else { "notin" }
            ));
        }
        for claim in claims {
            assert!(state.holds(&claim), "seed {seed}: {claim}");
        }
    }
}

fn one_of(choices: &[&str], rng: &mut Rng) -> String {
    choices[rng.usize(..choices.len())].to_owned()
}

/// The actions `A` and `B`, and a `Next` that guards and bounds them in many ways. Each variable stays within 0..2.
fn specification(rng: &mut Rng) -> String {
    let mut body = || {
        let guard = one_of(&["TRUE", "x # k", "y < 2", r"(x = 0 \/ k = 1)"], rng);
        let first = one_of(&["x' = (x + k) % 3", r"x' \in {0, k % 3}", "UNCHANGED x", "x' = y"], rng);
        let second = one_of(&[r"/\ y' = k % 3", r"/\ UNCHANGED y", r"/\ y' \in {x, x'}"], rng);
        (format!(r"{guard} /\ {first}"), second)
    };
    let (a, rest_of_a) = body();
    let (b, rest_of_b) = body();

    let disjuncts = [
        r"(\E i \in 0..1 : A(i))",
        r"(\E i \in 1..2, j \in 0..1 : i # j /\ (A(j) \/ B(i)))",
        r"(\E i \in 0..x : Either(i))",
        r"(\E i \in 0..1 : Either(i) \/ A(i + 1))",
        r"(y = 0 /\ B(2))",
        "(IF x = 1 THEN A(y) ELSE B(0))",
        r"(\E i \in 0..2 : Half(i) /\ y' = i)",
        r"(x' = 0 /\ y' = 0)",
    ];
    let next = Vec::from_iter((0..rng.usize(1..4)).map(|_| one_of(&disjuncts, rng))).join(r" \/ ");
    format!(
        "EXTENDS Integers VARIABLES x, y\nInit == x \\in 0..2 /\\ y \\in 0..2\nA(k) == {a} {rest_of_a}\nB(k) == {b} {rest_of_b}\n\
         Half(k) == {a}\nEither(k) == A(k) \\/ B(k)\nNext == {next}"
    )
}

fn formula(rng: &mut Rng) -> String {
    let call = format!("{}({})", one_of(&["A", "B", "Half", "Either"], rng), rng.u8(..4));
    match rng.u8(..8) {
        0 => format!(r"{call} /\ x' = 1"),
        1 => format!(r"y' > 0 /\ {call}"),
        2 => format!(r"{call} \/ B(1)"),
        3 => one_of(&["TRUE", "x' > x", "Next", r"\E n \in 0..3 : A(n)", "UNCHANGED y"], rng),
        _ => call,
    }
}

#[test]
fn following_an_action_allows_the_steps_that_listing_next_allows() {
    let pin = |state: &State, prime: &str| {
        format!(r"x{prime} = {} /\ y{prime} = {}", state.value("x"), state.value("y"))
    };
    let mut counts = [0; 2];

    for seed in 0..150 {
        let rng = &mut Rng::with_seed(seed);
        let text = specification(rng);
        let spec = module(&text, PLAIN);
        let states = spec.init_states();

        for _ in 0..8 {
            let state = &states[rng.usize(..states.len())];
            let formula = formula(rng);
            let mut listed = spec.next_states(state);
            listed.retain(|next| state.holds(format!(r"ENABLED ({} /\ ({formula}))", pin(next, "'"))));

            let mapped = spec.mapped().starting_in(pin(state, ""));
            let followed = after(&mapped, &[&formula]);
            counts[usize::from(followed.is_ok())] += 1;
            for next in &states {
                let keeps =
                    |followed: &State| mapped.next_state(followed, step!("{}", pin(next, ""))).is_some();
                let is_followed = followed.as_ref().is_ok_and(keeps);
                assert_eq!(
                    is_followed,
                    listed.contains(next),
                    "seed {seed}: {formula}, {state:?} to {next:?}\n{text}"
                );
            }
        }
    }
    assert!(counts.iter().all(|count| *count > 200), "expected many refusals and many steps, got {counts:?}");
}

/// Deletes, repeats or replaces a few pieces of a text.
fn damaged(text: &str, rng: &mut Rng) -> String {
    const PIECES: &str = r#"( ) [ ] { } << >> " \ ' ! @ , : == <- = - é _ (* *) 99999999999999999999 LET IN LAMBDA INSTANCE RECURSIVE"#;

    let mut words = Vec::from_iter(text.split_inclusive([' ', '\n', '(', ')', ',']).map(str::to_owned));
    for _ in 0..rng.u8(1..3) {
        let index = rng.usize(..words.len());
        words[index] = match rng.u8(..3) {
            0 => String::new(),
            1 => words[rng.usize(..words.len())].clone(),
            _ => one_of(&Vec::from_iter(PIECES.split(' ')), rng) + " ",
        };
    }
    words.concat()
}

#[test]
fn a_damaged_file_is_an_error_and_never_a_crash() {
    let seeds = std::env::var("TLA_DAMAGED_FILES").map_or(300, |count| count.parse().unwrap());
    let read = |name: &str| std::fs::read_to_string(format!("tests/specs/{name}")).unwrap();

    for seed in 0..seeds {
        let rng = &mut Rng::with_seed(seed);
        let name = one_of(&["Language", "Counters", "Shapes", "Blocks", "Order"], rng);
        let mut files = [
            ("M.tla", read(&format!("{name}.tla"))),
            ("M.cfg", read(&format!("{name}.cfg"))),
            ("Counter.tla", read("Counter.tla")),
        ];
        let (_, text) = &mut files[usize::from(rng.u8(..4) == 0)];
        *text = damaged(text, rng);

        let (_, message) = result(&files);
        let is_reported = message.contains("TLA+ error") || message.contains("cannot open");
        assert!(message.is_empty() || is_reported, "seed {seed}: {message}");
    }
}
