//! A key-value store on three processes.
//!
//! `cargo run -p quorate-runtime --example kv` starts them, and kills one on the way. To type `put KEY VALUE` and `get KEY` yourself, run
//! `cargo run -p quorate-runtime --example kv -- ID DIRECTORY` in three terminals, with the ids 0, 1 and 2.

mod store;

use quorate_runtime::{Config, Replica};
use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use store::{Put, Store};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const MEMBERS: [&str; 3] = ["127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"];

fn main() -> Result {
    match &std::env::args().collect::<Vec<_>>()[1..] {
        [] => demonstrate(),
        [id, directory] => serve(id.parse()?, Path::new(directory)),
        _ => Err("expected no arguments, or an id and a directory".into()),
    }
}

/// Runs one replica, and answers each line of the standard input.
fn serve(id: u16, directory: &Path) -> Result {
    let runtime = tokio::runtime::Runtime::new()?;
    let config = Config::new("kv", directory.join(id.to_string())).members(id, MEMBERS);
    let store = runtime.block_on(Replica::<Store>::start(config))?;

    for line in io::stdin().lines() {
        match line?.splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["put", key, value] => {
                println!("{:?}", store.blocking_execute(Put { key: key.into(), value: value.into() }))
            }
            ["get", key] => println!("{:?}", store.blocking_query(key.into())),
            _ => println!("expected `put KEY VALUE` or `get KEY`"),
        }
    }
    Ok(runtime.block_on(store.stop())?)
}

fn demonstrate() -> Result {
    let directory = tempfile::tempdir()?;
    let spawn = |id: &str| {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(id).arg(directory.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()
    };

    let mut replicas = [spawn("0")?, spawn("1")?, spawn("2")?];
    ask(&mut replicas, 0, "put colour red")?;
    ask(&mut replicas, 1, "get colour")?;

    println!("killing replica 0");
    replicas[0].kill()?;
    replicas[0].wait()?;
    ask(&mut replicas, 2, "put colour blue")?;

    println!("restarting replica 0");
    replicas[0] = spawn("0")?;
    ask(&mut replicas, 0, "get colour")?;

    // Waiting closes a replica's input, which stops it.
    for replica in &mut replicas {
        replica.wait()?;
    }
    Ok(())
}

fn ask(replicas: &mut [Child], id: usize, line: &str) -> Result {
    let Child { stdin: Some(input), stdout: Some(output), .. } = &mut replicas[id] else {
        unreachable!("each replica has both pipes");
    };
    writeln!(input, "{line}")?;
    let answer = BufReader::new(output).lines().next().ok_or("the replica has exited")??;
    println!("replica {id}: {line} -> {answer}");
    if answer.starts_with("Ok") { Ok(()) } else { Err(answer.into()) }
}
