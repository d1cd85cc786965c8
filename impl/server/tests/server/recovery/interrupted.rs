//! Recoveries whose command or servers are killed.

use super::command::recover;
use crate::environment::{is_full_tier, seeded};
use crate::forgetting::{rest, start, wait_for_metric};
use quorate_server_fixtures::cluster::{Cluster, program, wait_until};
use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// Kills the command or a server soon after a phase has begun. Returns the command's output.
fn interrupt(cluster: &mut Cluster, random: &mut fastrand::Rng) -> String {
    let mut command = Command::new(program())
        .args(["recover", "--config", "quorated.toml", "--yes"])
        .current_dir(cluster[0].dir())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut stdout = BufReader::new(command.stdout.take().unwrap());
    let mut output = String::new();

    let phase = if random.u8(..3) == 0 { "The cluster resumes" } else { "Replacing the files" };
    while !output.contains(phase) {
        assert!(stdout.read_line(&mut output).unwrap() > 0, "{output}");
    }
    // A commit takes less time than one poll of `wait_until`.
    let moment = Instant::now() + Duration::from_micros(1 << random.u8(4..16));
    while Instant::now() < moment {
        std::thread::yield_now();
    }

    if let Some(server) = cluster.servers.get_mut(random.usize(..5)) {
        server.kill();
        server.start();
    }
    command.kill().unwrap();
    command.wait().unwrap();
    stdout.read_to_string(&mut output).unwrap();
    output
}

#[test]
fn the_printed_command_finishes_a_killed_recovery_and_nothing_is_lost() {
    let mut random = seeded();
    let (mut cluster, _) = start("");
    let mut keys = Vec::new();

    for round in 0..if is_full_tier() { 40 } else { 5 } {
        let survivor = random.usize(..3);
        let others = [(survivor + 1) % 3, (survivor + 2) % 3];
        rest(&cluster[survivor]).put(keys.push_mut(format!("kv/before-{round}")), "");
        for index in others {
            cluster[index].wipe();
        }
        wait_for_metric(&cluster[survivor], "quorate_ready", 0);
        for index in others {
            cluster[index].start();
        }

        let output = interrupt(&mut cluster, &mut random);
        let advice = output.split('`').find_map(|quoted| quoted.strip_prefix("quorated recover "));

        wait_until("the recovery to finish", || {
            // A majority of the new cluster may serve already.
            let key = format!("kv/during-{}", keys.len());
            if cluster[survivor].metric("quorate_ready") == Some(1)
                && rest(&cluster[survivor]).try_call("PUT", &key, "").is_ok_and(|reply| reply.status == 200)
            {
                keys.push(key);
            }

            // The command fails while a server restarts.
            let result = recover(&cluster[0], &format!("--yes {}", advice.unwrap_or_default()));
            println!("round {round}, {advice:?}: {result:?}");
            result.err().is_none_or(|error| error.contains("have a quorum"))
        });

        cluster.start_all();
        for server in &cluster.servers {
            for key in &keys {
                rest(server).get(&format!("{key}?consistent"));
            }
        }
    }
}
