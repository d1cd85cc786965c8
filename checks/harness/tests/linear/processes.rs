//! Every process of a history file counts, and its own order holds whatever the timestamps say.

use crate::linear::command::Folder;
use quorate::simulate::Random;

/// A successful operation on a register that starts as 0.
#[derive(Clone, Copy)]
struct Access {
    is_write: bool,
    key: usize,
    value: usize,
    start: i64,
    end: i64,
}

/// The exit code and the output for the concatenated events of these processes.
fn linearize(processes: &[Vec<Access>]) -> (u8, String) {
    let mut text = String::new();
    for (process, accesses) in processes.iter().enumerate() {
        for Access { is_write, key, value, start, end } in accesses {
            let function = if *is_write { "write" } else { "read" };
            for (kind, time) in [("invoke", start), ("ok", end)] {
                text += &format!(
                    "{{:process {process} :type :{kind} :f :{function} :key {key} :value {value} :time {time}}}\n"
                );
            }
        }
    }
    let (code, output) = Folder::new().linearize(&text, "register", &["--initial", "0"]);
    (code, text + &output)
}

fn write_one(key: usize, time: i64) -> Access {
    Access { is_write: true, key, value: 1, start: time, end: time }
}

fn read_zero(key: usize, time: i64) -> Access {
    Access { is_write: false, value: 0, ..write_one(key, time) }
}

#[test]
fn a_process_reads_its_own_write_whatever_the_time() {
    for time in [-1, 0, 5] {
        let (code, text) = linearize(&[vec![write_one(0, time), read_zero(0, time)]]);
        assert!(code == 1 && text.contains("no order explains read 0 → 0"), "{code}: {text}");
    }
}

#[test]
fn equal_times_of_two_processes_are_concurrent_unless_they_stand_for_no_time() {
    let code = |time| linearize(&[vec![write_one(0, time)], vec![read_zero(0, time)]]).0;
    assert_eq!([code(5), code(-1)], [0, 1]);
}

#[test]
fn the_order_of_a_process_holds_across_keys() {
    let (code, text) = linearize(&[0, 1].map(|key| vec![write_one(key, 5), read_zero(1 - key, 5)]));
    assert_eq!(code, 1, "{text}");
}

/// Tries every interleaving of the processes that the timestamps allow.
fn has_order(processes: &[Vec<Access>], registers: [usize; 2]) -> bool {
    let Some(deadline) = processes.iter().flatten().map(|access| access.end).min() else { return true };
    (0..processes.len()).filter(|process| !processes[*process].is_empty()).any(|process| {
        let mut rest = processes.to_vec();
        let access = rest[process].remove(0);
        let mut after = registers;
        after[access.key] = access.value;
        access.start <= deadline && (access.is_write || after == registers) && has_order(&rest, after)
    })
}

#[test]
fn verdicts_under_a_coarse_clock_agree_with_brute_force() {
    let mut refuted = 0;
    for seed in 0..300 {
        let mut random = Random::new(seed);
        let mut processes = vec![Vec::new(); 3];
        for accesses in &mut processes {
            let mut end = 0;
            for _ in 0..3 {
                let start = end + i64::from(random.below(6) == 0);
                end = start + i64::from(random.below(6) == 0);
                let is_write = random.below(2) == 0;
                accesses.push(Access { is_write, key: random.below(2), value: random.below(2), start, end });
            }
        }

        let (code, text) = linearize(&processes);
        assert_eq!(code, u8::from(!has_order(&processes, [0; 2])), "seed {seed}:\n{text}");
        refuted += u32::from(code);
    }
    assert!((60..240).contains(&refuted), "{refuted}");
}

#[test]
fn an_operation_of_unknown_outcome_follows_the_earlier_ones_of_its_process() {
    let read = "{:process 0 :type :invoke :f :read :time 5} {:process 0 :type :ok :f :read :value 1 :time 5}";
    let write = |process| format!("{{:process {process} :type :invoke :f :write :value 1 :time 5}}");
    let code = |writes: String| Folder::new().linearize(format!("{read} {writes}"), "register", &[]).0;
    assert_eq!([code(write(0)), code(write(0) + &write(1))], [1, 0]);
}

#[test]
fn an_event_of_a_named_process_in_a_log_is_checked_or_refused() {
    for prefix in ["", "INFO  jepsen.util - "] {
        for (process, expected) in [(":final", 1), ("\"c1\"", 1), ("c1", 1), ("[1 2]", 2)] {
            let history = format!(
                "{prefix}0 :invoke :write 1\n{prefix}0 :ok :write 1\n\
                 {prefix}{process} :invoke :read nil\n{prefix}{process} :ok :read 9"
            );
            let (code, text) = Folder::new().linearize(&history, "register", &[]);
            assert_eq!(code, expected, "{history}\n{text}");
        }
    }
}
