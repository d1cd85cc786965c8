//! Tests a refinement with more than 64 claims. Each claim of the specification and of the code must be
//! evaluated separately, and report its own reason.

use quorate::engine::{Options, search};
use quorate::refine::{Mapping, Refinement, Walk};
use quorate::trace::{CheckInfo, Form, Recorder, verify};
use quorate_spec::{Claims, Kind, OfState, OfStep, Reason, Shape, Spec, Trigger};
use stateright::Model;

/// The number of claims of each sort. It exceeds 64, so that a bit set of claims needs more than one word.
const CLAIMS: usize = 70;

/// A counter model. Its fields select, by index, which claim is violated in the specification and which in
/// the code.
#[derive(Clone, Copy, Debug)]
struct Count {
    specified: Option<usize>,
    coded: Option<usize>,
}

impl Model for Count {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, count: &u8, actions: &mut Vec<u8>) {
        if *count < 3 {
            actions.push(1);
        }
    }

    fn next_state(&self, count: &u8, more: u8) -> Option<u8> {
        Some(count + more)
    }
}

fn id(of: &str, at: usize) -> &'static str {
    format!("{of}-{at}").leak()
}

fn below_three(m: &Specified, count: &u8, at: usize) -> Result<(), Option<Reason>> {
    if m.0.specified == Some(at) && *count > 2 {
        Err(Some(format!("{count} at {at}").into()))
    } else {
        Ok(())
    }
}

fn never_to_two(m: &Coded, _: &u8, _: &u8, after: &u8, at: usize) -> Result<(), Option<Reason>> {
    if m.0.coded == Some(at) && *after == 2 {
        Err(Some(format!("to {after} at {at}").into()))
    } else {
        Ok(())
    }
}

/// Claims with an odd index apply to odd counts, the others to even ones.
fn matches_parity<M: Model<State = u8>>(_: &M, count: &u8, at: usize) -> Result<(), Option<Reason>> {
    if at % 2 == usize::from(count % 2) { Ok(()) } else { Err(None) }
}

macro_rules! counts {
    ($name:ident, $claims:item) => {
        #[derive(Clone, Copy, Debug)]
        struct $name(Count);

        impl Model for $name {
            type State = u8;
            type Action = u8;

            fn init_states(&self) -> Vec<u8> {
                self.0.init_states()
            }

            fn actions(&self, count: &u8, actions: &mut Vec<u8>) {
                self.0.actions(count, actions);
            }

            fn next_state(&self, count: &u8, more: u8) -> Option<u8> {
                self.0.next_state(count, more)
            }
        }

        impl Spec for $name {
            fn kinds(&self) -> Vec<Kind> {
                vec![Kind("add")]
            }

            fn kind(&self, _: &u8) -> Kind {
                Kind("add")
            }

            $claims
        }
    };
}

counts!(
    Specified,
    fn claims(&self, claims: &mut Claims<Self>) {
        for at in 0..CLAIMS {
            let says = OfState::at(at, below_three);
            let trigger = Trigger::State(OfState::at(at, matches_parity));
            claims.add(id("S", at), "below three", Shape::Always(says)).triggered(trigger);
        }
    }
);

counts!(
    Coded,
    fn claims(&self, claims: &mut Claims<Self>) {
        for at in 0..CLAIMS {
            let says = OfStep::at(at, never_to_two);
            claims.add(id("C", at), "never to two", Shape::AlwaysStep(says));
            let says = OfState::at(at, below_two);
            let trigger = Trigger::State(OfState::at(at, matches_parity));
            claims.add(id("O", at), "below two", Shape::Always(says)).triggered(trigger);
            let by = Trigger::Step(OfStep::at(at, reaches_own_count));
            claims.add(id("T", at), "any step", Shape::AlwaysStep(OfStep::at(at, any_step))).triggered(by);
        }
        claims.at_end("end", "it ends at three", at_three);
        claims.sometimes("one", "it comes by one", |_, count| *count == 1);
    }
);

fn below_two(m: &Coded, count: &u8, at: usize) -> Result<(), Option<Reason>> {
    if m.0.coded == Some(at) && *count > 1 {
        Err(Some(format!("own {count} at {at}").into()))
    } else {
        Ok(())
    }
}

fn any_step(m: &Coded, _: &u8, _: &u8, after: &u8, at: usize) -> Result<(), Option<Reason>> {
    // The claim is violated only at steps where its trigger does not hold, so it must never be reported.
    if m.0.coded == Some(at) && usize::from(*after) != 1 + at % 3 { Err(None) } else { Ok(()) }
}

/// The trigger of claim `at`: it holds only for the step to the count `1 + at % 3`.
fn reaches_own_count(_: &Coded, _: &u8, _: &u8, after: &u8, at: usize) -> Result<(), Option<Reason>> {
    if usize::from(*after) == 1 + at % 3 { Ok(()) } else { Err(None) }
}

fn at_three(m: &Coded, count: &u8) -> Result<(), String> {
    if *count == 3 && m.0.coded.is_none() { Ok(()) } else { Err(format!("ends at {count}")) }
}

struct Same(Specified);

impl Mapping for Same {
    type Concrete = Coded;
    type Abstract = Specified;

    fn specification(&self) -> &Specified {
        &self.0
    }

    fn abstraction(&self, _: &Coded, count: &u8) -> u8 {
        *count
    }

    fn view(&self, _: &Coded, count: &u8) -> u128 {
        u128::from(*count)
    }

    fn witness(&self, _: &Coded, _: &u8, more: &u8, _: &u8, walk: &mut Walk<'_, Specified>) {
        walk.take(*more);
    }

    fn same(&self, wanted: &u8, named: &u8) -> bool {
        wanted == named
    }
}

fn refinement(specified: Option<usize>, coded: Option<usize>) -> Refinement<Same> {
    let count = Count { specified, coded };
    Refinement::new(Coded(count), Same(Specified(count)))
}

#[test]
fn each_of_many_claims_gets_its_own_verdict_and_trigger_count() {
    let all = search(&refinement(None, None), &Options::default());
    assert!(all.is_green(), "{:?}", all.failures());
    assert_eq!(all.findings.len(), 1 + 4 * CLAIMS + 2);
    for at in 0..CLAIMS {
        assert_eq!(
            all.finding(id("T", at)).expect("expected the claim to have a finding").triggers,
            1,
            "{at}"
        );
    }
    for at in [0, 1, 23, 24, 31, 32, 63, 64, CLAIMS - 1] {
        let report = search(&refinement(Some(at), Some(at)), &Options::default());
        let broken = report.findings.iter().filter(|finding| !finding.verdict.is_green());
        let broken: Vec<_> = broken.map(|finding| finding.claim.id()).collect();
        // A specification claim is violated at count 3, which triggers only the claims with an odd index.
        let specified = (at % 2 == 1).then(|| id("S", at));
        // The code's claims with this index are violated whatever its parity, and so is `end`.
        let own = [id("C", at), id("O", at), "end"];
        assert_eq!(broken, Vec::from_iter(specified.into_iter().chain(own)));
        // Each specification claim is triggered twice: at counts 0 and 2, or at 1 and 3.
        assert_eq!(all.finding(id("S", at)).expect("expected the claim to have a finding").triggers, 2);
    }
}

#[test]
fn a_trace_has_the_reason_for_each_violated_claim() {
    let model = refinement(Some(65), Some(66));
    let form = Form::debug();
    let expected = [
        ("S-65", 3, "3 at 65"),
        ("C-66", 2, "to 2 at 66"),
        ("O-66", 2, "own 2 at 66"),
        ("end", 3, "ends at 3"),
    ];
    for (property, at, why) in expected {
        let report = search(&model, &Options::default());
        let run = report
            .finding(property)
            .expect("expected the claim to have a finding")
            .verdict
            .run()
            .expect("expected a violation")
            .clone();
        let about = CheckInfo { property: property.to_owned(), ..CheckInfo::default() };
        let trace = Recorder::new(&model, form).trace(&run.init, &run.steps, about);
        assert!(trace.description.ends_with(&format!(": {why}")), "{}", trace.description);
        let mut edited = trace.clone();
        let rows =
            &mut edited.harness.as_mut().expect("expected the trace to have a harness section").properties;
        let row = rows.iter_mut().find(|row| row.name == property).expect("expected a row for the property");
        assert_eq!(row.why.get(&at).map(String::as_str), Some(why));
        assert_eq!(row.why.len(), 1);
        verify(&model, &form, &trace).expect("expected the trace to verify");
        row.why.insert(at, "no reason".to_owned());
        let astray =
            verify(&model, &form, &edited).expect_err("expected verification to reject the edited reason");
        assert!(astray.at.contains(property), "{}", astray.at);
    }
}

#[test]
fn a_registered_check_reports_the_reason_in_its_sentence_and_its_trace() {
    use quorate::check::{Check, Context, Search};
    use quorate::trace::Trace;
    let folder = tempfile::tempdir().expect("expected a temporary folder");
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let search = Search::new("count", "coded", refinement(None, Some(66)), Form::debug());
    let check = Check::from(search.only(&["O-66"]).violated("O-66", 2));
    let result = check.run(&context, "many").results.remove(0);
    let sentence = result.sentence.expect("expected a sentence");
    assert!(sentence.ends_with(": own 2 at 66"), "{sentence}");
    let file = result.trace.expect("expected a trace file");
    let trace = Trace::load(&file).expect("expected a valid trace file");
    let rows = trace.harness.expect("expected the trace to have a harness section").properties;
    let why = |rows: Vec<quorate::trace::PropertyRow>| rows.into_iter().find(|row| row.name == "O-66");
    assert_eq!(
        why(rows).expect("expected a row for the property").why.into_iter().collect::<Vec<_>>(),
        [(2, "own 2 at 66".into())]
    );
    // Tamper with the trace: add a reason to a state in which the claim holds, or to a state that does not
    // exist.
    let text = std::fs::read_to_string(&file).expect("expected a readable trace file");
    for wrong in ["1", "999"] {
        let edited = text.replace("\"why\":{\"2\"", &format!("\"why\":{{\"{wrong}\""));
        assert_ne!(edited, text, "{text}");
        let error =
            Trace::from_json(&edited).expect_err("expected an unknown reason to be rejected").to_string();
        assert!(error.contains(&format!("state {wrong} has a reason")), "{error}");
    }
}
