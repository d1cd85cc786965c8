//! The text form of the measurements, with an explanation for readers who do not know the setup.

use crate::load::WINDOWS;

/// The rate at which a replicated log decides commands.
#[derive(serde::Serialize)]
pub(crate) struct Rate {
    pub(crate) name: &'static str,
    /// The kind of command payload: `owned` (copied on clone) or `shared` (reference-counted).
    pub(crate) command: &'static str,
    /// The number of commands that a client keeps in flight.
    pub(crate) window: usize,
    pub(crate) per_second: f64,
}

pub(crate) const PREAMBLE: &str = "\
Three replicas in one thread agree on commands of 100 bytes. Messages are passed in memory and storage is in memory,
so this measures the protocol's own CPU time. All libraries batch. Figures are medians of interleaved runs.
";

const LOG: &str = "
The table gives millions of commands decided per second, by the number of commands in flight. The brackets say how
many times faster quorate was than that row. `shared` commands are reference-counted; `owned` ones are copied.

| | commands | 1 in flight | 64 in flight | 256 in flight |
|---|---|---|---|---|
";

const SERVER: &str = "
The next table adds the work of a server: each command is deduplicated, executed on all three servers, and answered.
It gives millions of commands per second. The brackets give that rate as a percentage of two rows above: first
`quorate`, then `quorate, records of a server`, whose entries also carry a client id and two sequence numbers.

| | commands | 1 in flight | 64 in flight | 256 in flight |
|---|---|---|---|---|
";

/// The rates, as two tables.
pub(crate) fn rates(rates: &[Rate]) -> String {
    let of = |name: &str, command: &str, window: usize| {
        let same = |rate: &&Rate| (rate.name, rate.command, rate.window) == (name, command, window);
        rates.iter().find(same).map_or(f64::NAN, |rate| rate.per_second)
    };
    let (mut log, mut server) = (String::from(LOG), String::from(SERVER));
    for Rate { name, command, .. } in rates.iter().filter(|rate| rate.window == WINDOWS[0]) {
        let line = |cell: &dyn Fn(usize) -> String| {
            format!("| {name} | {command} | {} |\n", WINDOWS.map(cell).join(" | "))
        };
        let million = |window| of(name, command, window) / 1e6;
        match *name {
            "quorate" => log += &line(&|window| format!("{:.2}", million(window))),
            "quorate, applied" => {
                server += &line(&|window| {
                    let share = |log| of(name, command, window) / of(log, command, window) * 100.0;
                    let (bare, records) = (share("quorate"), share("quorate, records of a server"));
                    format!("{:.2} ({bare:.0} %, {records:.0} %)", million(window))
                });
            }
            _ => {
                log += &line(&|window| {
                    let times = of("quorate", command, window) / of(name, command, window);
                    format!("{:.2} ({times:.2}×)", million(window))
                });
            }
        }
    }
    format!("{PREAMBLE}{log}{server}")
}
