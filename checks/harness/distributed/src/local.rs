//! The child processes of `--processes`.

use crate::worker::LISTENING;
use std::io::{self, BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// A worker on loopback. It ends when this value is dropped, or when this process dies.
pub(crate) struct LocalWorker {
    child: Child,
    address: Receiver<String>,
}

impl LocalWorker {
    pub(crate) fn start() -> io::Result<LocalWorker> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["worker", "--listen", "127.0.0.1:0", "--supervised"]);
        // Ctrl-C must reach only the coordinator, which then stops the search in order.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(child.stdout.take().expect("expected a piped output"));
        let (printed, address) = channel();
        // Read to the end, because the program and its models may print too.
        std::thread::spawn(move || {
            for line in output.split(b'\n').map_while(Result::ok) {
                if let Some((_, address)) = String::from_utf8_lossy(&line).split_once(LISTENING) {
                    drop(printed.send(address.trim().to_owned()));
                }
            }
        });
        Ok(LocalWorker { child, address })
    }

    /// Waits until the worker listens.
    pub(crate) fn address(&self, timeout: Duration) -> Result<String, String> {
        let silent =
            "a worker did not start: expected this program to pass its arguments to `quorate::cli::main`";
        self.address.recv_timeout(timeout).map_err(|_| silent.to_owned())
    }
}

impl Drop for LocalWorker {
    fn drop(&mut self) {
        // The worker has usually exited already.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
