//! What the simulation itself asks of the real system: about threads, locks on files, and the program's memory.

#![allow(unsafe_code, reason = "makes system calls, and reads the layout of the program")]

use super::kernel::{Futex, file_id, path_of};
use libc::{Elf64_Phdr, dl_phdr_info};
use std::ffi::{CStr, OsStr, c_void};
use std::fs;
use std::ops::Range;
use std::os::fd::RawFd;
use std::os::unix::ffi::OsStrExt;
use std::ptr::{slice_from_raw_parts_mut, with_exposed_provenance_mut};
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

pub(super) fn thread_id() -> i32 {
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_gettid) as i32 }
}

pub(super) fn other_threads() -> impl Iterator<Item = i32> {
    let entries = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    entries
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter(|thread| *thread != thread_id())
}

/// The other threads that can still run code of the program, with their names. The main thread only waits for the
/// test, and Quorate's `ctrl-c` for a signal.
pub(super) fn strangers() -> Vec<(i32, String)> {
    let others = other_threads().filter(|thread| thread.cast_unsigned() != std::process::id());
    let named = others.filter_map(|thread| Some((thread, name_unless_exiting(thread)?)));
    named.filter(|(_, name)| name != "ctrl-c").collect()
}

/// A thread is still listed for a moment after it has been joined.
fn name_unless_exiting(thread: i32) -> Option<String> {
    let status = task_file(thread, "stat")?;
    let (name, fields) = status.split_once('(')?.1.rsplit_once(") ")?;
    let flags: u32 = fields.split(' ').nth(6)?.parse().ok()?;
    (flags & libc::PF_EXITING.cast_unsigned() == 0).then(|| name.to_owned())
}

/// The real id of a thread that cannot have ended yet.
pub(super) fn id_of_thread(handle: libc::pthread_t) -> i32 {
    let mut clock = 0;
    // SAFETY: the handle is valid, and the clock is writable.
    unsafe { libc::pthread_getcpuclockid(handle, &raw mut clock) };
    // This inverts the formula of `cpu_seconds_of`.
    !(clock >> 3)
}

pub(super) fn task_file(thread: i32, name: &str) -> Option<String> {
    fs::read_to_string(format!("/proc/self/task/{thread}/{name}")).ok()
}

/// Whether this process may hold a lock on the file of `fd`, through a descriptor or a memory map. `kinds` are names
/// that `/proc` gives to locks.
pub(super) fn holds_file_lock(fd: RawFd, kinds: &[&str]) -> bool {
    let Some(file) = file_id(&path_of(fd)) else { return true };

    let entries = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let descriptors = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let mut of_same_file = descriptors.filter(|other| file_id(&path_of(*other)) == Some(file));
    let is_locked = |other: RawFd| kinds.iter().any(|kind| mentions(&format!("fdinfo/{other}"), kind));
    if of_same_file.any(is_locked) {
        return true;
    }

    let Ok(path) = fs::read_link(path_of(fd)) else { return true };
    mentions("maps", &format!("{}\n", path.display()))
}

/// Sets or removes a variable of the environment that a host has changed.
pub(super) fn restore_variable(name: &CStr, value: Option<&CStr>) {
    let name = OsStr::from_bytes(name.to_bytes());
    // SAFETY: whoever lets a host change the variable has promised that no C code reads the environment meanwhile.
    unsafe {
        match value {
            Some(value) => std::env::set_var(name, OsStr::from_bytes(value.to_bytes())),
            None => std::env::remove_var(name),
        }
    }
}

/// Opens the named files that are mapped and shared at these `addresses`, each with the offsets that are mapped there.
pub(super) fn files_mapped_at(addresses: Range<u64>) -> Vec<(fs::File, Range<u64>)> {
    let hex = |text: &str| u64::from_str_radix(text, 16).ok();
    let mapped_part = |line: &str| {
        let mut fields = line.split(' ');
        let (start, end) = fields.next()?.split_once('-')?;
        let start = hex(start)?;
        let part = addresses.start.max(start)..addresses.end.min(hex(end)?);
        if part.is_empty() || !fields.next()?.ends_with('s') {
            return None;
        }

        let offset = hex(fields.next()?)?;
        let file = fs::File::open(&line[line.find('/')?..]).ok()?;
        Some((file, offset + (part.start - start)..offset + (part.end - start)))
    };
    fs::read_to_string("/proc/self/maps").unwrap_or_default().lines().filter_map(mapped_part).collect()
}

/// Whether the file `name` in `/proc/self` contains `text`.
fn mentions(name: &str, text: &str) -> bool {
    let bytes = fs::read(format!("/proc/self/{name}")).unwrap_or_default();
    String::from_utf8_lossy(&bytes).contains(text)
}

/// Whether the thread runs, or waits for a processor or a disk.
pub(super) fn is_at_work(thread: i32) -> bool {
    let status = task_file(thread, "stat").unwrap_or_default();
    status.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with(['R', 'D']))
}

/// Fails the test program at once, without running any more of its code.
pub(super) fn end_program(why: &str) -> ! {
    let line = format!("quorate: {why}\n");
    // SAFETY: the line is readable. Another thread may hold the lock of `stderr`.
    unsafe {
        libc::write(libc::STDERR_FILENO, line.as_ptr().cast(), line.len());
        libc::_exit(101)
    }
}

fn seconds_on(clock: i32) -> f64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is writable. The function `clock_gettime` would return virtual time.
    unsafe { libc::syscall(libc::SYS_clock_gettime, clock, &raw mut time) };
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// `Instant` is virtual on a thread of a run.
pub(super) fn real_seconds() -> f64 {
    seconds_on(libc::CLOCK_MONOTONIC)
}

pub(super) fn thread_cpu_seconds() -> f64 {
    seconds_on(libc::CLOCK_THREAD_CPUTIME_ID)
}

pub(super) fn cpu_seconds_of(thread: i32) -> f64 {
    // This is how Linux names the clock of a thread.
    seconds_on(!thread << 3 | 6)
}

/// Pins the calling thread, and those that it starts. They never run at once, and switch faster on one processor.
pub(super) fn stay_on_this_processor() {
    // SAFETY: the set is valid, and large enough for the processor.
    unsafe {
        let mut set = std::mem::zeroed();
        if let processor @ 0..libc::CPU_SETSIZE = libc::sched_getcpu() {
            libc::CPU_SET(processor as usize, &mut set);
            libc::sched_setaffinity(0, size_of_val(&set), &raw const set);
        }
    }
}

/// Closes a descriptor whose owner will never run again.
pub(super) fn close_leaked(fd: i32) {
    // SAFETY: nothing uses the descriptor any more.
    unsafe { libc::close(fd) };
}

/// Raises the limit on open files if it is below `count`. Returns whether that is possible.
pub(super) fn make_room_for_files(count: u64) -> bool {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the limit is readable and writable.
    unsafe {
        if libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) == 0 && limit.rlim_cur < count {
            limit.rlim_cur = limit.rlim_max;
            return limit.rlim_max >= count && libc::setrlimit(libc::RLIMIT_NOFILE, &raw const limit) == 0;
        }
    }
    true
}

/// Whether the address is in the image of the program or of a library.
pub(super) fn is_static(address: usize) -> bool {
    // SAFETY: the result is writable, and the address is only compared.
    unsafe { libc::dladdr(std::ptr::without_provenance(address), &mut std::mem::zeroed()) != 0 }
}

/// Calls `visit` with the program and each library, and with its segments.
fn for_each_image(mut visit: &mut dyn FnMut(&dl_phdr_info, &[Elf64_Phdr])) {
    unsafe extern "C" fn call(image: *mut dl_phdr_info, _: usize, visit: *mut c_void) -> i32 {
        // SAFETY: the C library passes a valid image, and the argument below.
        unsafe {
            let segments = std::slice::from_raw_parts((*image).dlpi_phdr, (*image).dlpi_phnum.into());
            (*visit.cast::<&mut dyn FnMut(&dl_phdr_info, &[Elf64_Phdr])>())(&*image, segments);
        }
        0
    }
    // SAFETY: `visit` outlives the call.
    unsafe { libc::dl_iterate_phdr(Some(call), (&raw mut visit).cast()) };
}

/// The distance from an address in the program's file to that in memory.
pub(super) fn load_address() -> usize {
    // The program is the first image.
    let mut first = None;
    for_each_image(&mut |image, _| first = first.or(Some(image.dlpi_addr as usize)));
    first.unwrap_or(0)
}

/// Calls `visit` with each part of the program that is still writable after relocation. It does not allocate.
pub(super) fn for_each_writable_segment(visit: &mut dyn FnMut(Range<usize>)) {
    let mut is_program = true;
    for_each_image(&mut |image, segments| {
        if !std::mem::take(&mut is_program) {
            return;
        }
        let addresses = |segment: &Elf64_Phdr| {
            let start = (image.dlpi_addr + segment.p_vaddr) as usize;
            start..start + segment.p_memsz as usize
        };
        let sealed =
            segments.iter().find(|segment| segment.p_type == libc::PT_GNU_RELRO).map_or(0..0, addresses);

        let is_writable =
            |segment: &&Elf64_Phdr| segment.p_type == libc::PT_LOAD && segment.p_flags & libc::PF_W != 0;
        for mut segment in segments.iter().filter(is_writable).map(addresses) {
            if sealed.start < segment.end {
                segment.start = segment.start.max(sealed.end);
            }
            if !segment.is_empty() {
                visit(segment);
            }
        }
    });
}

/// This thread's block of thread-local storage that contains `address`.
pub(super) fn thread_local_block(address: usize) -> Option<Range<usize>> {
    let mut found = None;
    for_each_image(&mut |image, segments| {
        for segment in segments.iter().filter(|segment| segment.p_type == libc::PT_TLS) {
            let start = image.dlpi_tls_data.expose_provenance();
            let block = start..start + segment.p_memsz as usize;
            if block.contains(&address) {
                found = Some(block);
            }
        }
    });
    found
}

/// The words of that block.
pub(super) fn thread_local_words(address: usize) -> Vec<*mut u32> {
    let Some(Range { start, end }) = thread_local_block(address) else { return Vec::new() };
    (start.next_multiple_of(4)..end - 3).step_by(4).map(with_exposed_provenance_mut).collect()
}

/// The statics that start as zero, in the image that contains `function`.
pub(super) fn static_words(function: *const ()) -> Vec<*mut [usize]> {
    let mut blocks = Vec::new();
    for_each_image(&mut |image, segments| {
        let start = |segment: &Elf64_Phdr| (image.dlpi_addr + segment.p_vaddr) as usize;
        let end = |segment: &Elf64_Phdr| start(segment) + segment.p_memsz as usize;
        let loaded = segments.iter().filter(|segment| segment.p_type == libc::PT_LOAD);
        if !loaded.clone().any(|segment| (start(segment)..end(segment)).contains(&function.addr())) {
            return;
        }

        for segment in loaded.filter(|segment| segment.p_flags & libc::PF_W != 0) {
            let first = (start(segment) + segment.p_filesz as usize).next_multiple_of(size_of::<usize>());
            let count = end(segment).saturating_sub(first) / size_of::<usize>();
            blocks.push(slice_from_raw_parts_mut(with_exposed_provenance_mut(first), count));
        }
    });
    blocks
}

/// The current value of a word on which a thread of the run waits, or which it has just woken.
pub(super) fn word_at(address: usize) -> u32 {
    // SAFETY: that thread is still in its call, and has promised that the word is valid.
    unsafe { AtomicU32::from_ptr(with_exposed_provenance_mut(address)) }.load(SeqCst)
}

pub(super) fn has_changed(futex: &Futex) -> bool {
    word_at(futex.address) != futex.value
}

/// Waits on the word for real, for less than a second. Returns whether a wake or a change has ended the wait.
pub(super) fn wait_on(futex: &Futex, is_private: bool, timeout: Duration) -> bool {
    let operation = libc::FUTEX_WAIT | if is_private { libc::FUTEX_PRIVATE_FLAG } else { 0 };
    let timeout = libc::timespec { tv_sec: 0, tv_nsec: timeout.subsec_nanos().into() };
    // SAFETY: the word is valid, and so is the timeout.
    let result =
        unsafe { libc::syscall(libc::SYS_futex, futex.address, operation, futex.value, &raw const timeout) };
    result == 0 || has_changed(futex)
}
