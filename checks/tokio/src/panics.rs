//! Records the panics of tasks, which tokio swallows unless the task is joined.

use std::cell::{Cell, RefCell};
use std::panic::{PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex, Once, PoisonError};

type Hook = Arc<dyn Fn(&PanicHookInfo<'_>) + Send + Sync>;

const UNSEEN: &str = "a thread panics, and the program's message has gone to its own panic hook";

/// The test program's own hook, which gets the panics of all other threads.
static USUAL: Mutex<Option<Hook>> = Mutex::new(None);

/// The address of the closure that was last installed as the hook.
pub(crate) static INSTALLED: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static IS_RECORDING: Cell<bool> = const { Cell::new(false) };
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
    static HAS_UNSEEN_PANIC: Cell<bool> = const { Cell::new(false) };
}

/// The hook. `set_hook` drops it, which shows at once that the checked program has set another.
struct Recorder(Hook);

impl Recorder {
    fn record(&self, panic: &PanicHookInfo<'_>) {
        if IS_RECORDING.get() {
            FIRST.set(FIRST.take().or_else(|| Some(describe(panic))));
        } else {
            self.0(panic);
        }
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        if is_recording() && !std::thread::panicking() {
            restore_hook();
        }
    }
}

/// From now on, a panic of this thread is recorded instead of printed.
pub(crate) fn record_on_this_thread() {
    static HOOK: Once = Once::new();
    HOOK.call_once(wrap_hook);
    IS_RECORDING.set(true);

    // If other code has replaced the hook, a task's panic would pass unseen. Only a panic can tell.
    let _ = catch_unwind(|| panic!("not a failure: quorate-tokio tests whether its panic hook was replaced"));
    if take().is_none() {
        wrap_hook();
    }
}

/// Like [`record_on_this_thread`], if the hook is known to be in place.
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation has such threads"))]
pub(crate) fn record_on_child_thread() {
    IS_RECORDING.set(true);
    // This registers the record's destructor, which therefore runs after those of later thread-local values.
    take();
}

pub(crate) fn is_recording() -> bool {
    IS_RECORDING.get()
}

/// This thread panics while another hook is in place, which may or may not pass the panic on.
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation notices that"))]
pub(crate) fn record_unseen() {
    HAS_UNSEEN_PANIC.set(true);
}

/// The first panic since the last call. Later ones are usually its consequences.
pub(crate) fn take() -> Option<String> {
    let unseen = HAS_UNSEEN_PANIC.take().then(|| UNSEEN.to_owned());
    FIRST.take().or(unseen)
}

/// Installs the hook in front of the current one, which is the test program's.
pub(crate) fn wrap_hook() {
    install(|current, _| current);
}

/// Installs the hook in place of the current one, which is the checked program's. That is never called: a panic
/// fails the run anyway, and such a hook may end the process.
pub(crate) fn restore_hook() {
    install(|current, usual| {
        // Its destructor is code of a host that may be dead.
        std::mem::forget(current);
        usual.expect("expected an earlier hook")
    });
}

/// `choose` gets the current hook and the test program's last one, and returns the one for other threads.
fn install(choose: fn(Hook, Option<Hook>) -> Hook) {
    // A `Recorder` that is dropped meanwhile must not come here again.
    let was_recording = IS_RECORDING.replace(false);
    let mut usual = USUAL.lock().unwrap_or_else(PoisonError::into_inner);
    let chosen = choose(take_hook().into(), usual.take());
    *usual = Some(Arc::clone(&chosen));

    let recorder = Recorder(chosen);
    let hook = Box::new(move |panic: &PanicHookInfo<'_>| recorder.record(panic));
    INSTALLED.store((&raw const *hook).addr(), SeqCst);
    set_hook(hook);
    IS_RECORDING.set(was_recording);
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let message = panic.payload_as_str().unwrap_or("a panic without a message");
    let Some(location) = panic.location() else { return message.to_owned() };

    // The start of a dependency's path differs between machines, and a trace must not.
    let file = location.file();
    let start = file
        .rmatch_indices(['/', '\\'])
        .nth(2)
        .filter(|_| Path::new(file).is_absolute())
        .map_or(0, |(slash, _)| slash + 1);
    format!("{}:{}: {message}", &file[start..], location.line())
}
