//! The arguments of calls on sockets.

use super::{Reply, done, or_pretend, slice, unmodelled};
use crate::simulation::linux::kernel::{Errno, Kernel, Object, SocketId};
use libc::{AF_INET, AF_INET6, addrinfo, c_char, c_int, epoll_event, iovec, msghdr, pollfd};
use std::ffi::{CStr, OsStr};
use std::net::{IpAddr, SocketAddr};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Reads a `sockaddr_in` or a `sockaddr_in6`.
pub(super) unsafe fn load(address: *const u8, length: u32) -> Result<SocketAddr, Errno> {
    // SAFETY: the caller passes a readable buffer.
    let bytes = unsafe { slice(address, length as usize) };
    let ([f0, f1, p0, p1], rest) = bytes.split_first_chunk().ok_or(libc::EINVAL)?;
    let ip = match u16::from_ne_bytes([*f0, *f1]).into() {
        AF_INET => rest.first_chunk::<4>().copied().map(IpAddr::from),
        AF_INET6 => rest.get(4..).and_then(<[u8]>::first_chunk::<16>).copied().map(IpAddr::from),
        _ => return Err(libc::EAFNOSUPPORT),
    };
    Ok((ip.ok_or(libc::EINVAL)?, u16::from_be_bytes([*p0, *p1])).into())
}

pub(super) unsafe fn load_optional(address: *const u8, length: u32) -> Result<Option<SocketAddr>, Errno> {
    // SAFETY: the contract is the same.
    (!address.is_null() && length > 0).then(|| unsafe { load(address, length) }).transpose()
}

fn family(ip: IpAddr) -> c_int {
    if ip.is_ipv4() { AF_INET } else { AF_INET6 }
}

fn encode(address: SocketAddr) -> Vec<u8> {
    let head = [(family(address.ip()) as u16).to_ne_bytes(), address.port().to_be_bytes()].concat();
    match address.ip() {
        IpAddr::V4(ip) => [&head[..], &ip.octets(), &[0; 8]].concat(),
        IpAddr::V6(ip) => [&head[..], &[0; 4], &ip.octets(), &[0; 4]].concat(),
    }
}

/// Copies as much of `bytes` as fits into `*length`, and sets that to the whole length.
unsafe fn copy_out(bytes: &[u8], to: *mut u8, length: *mut u32) -> usize {
    if !to.is_null() {
        // SAFETY: the caller passes a writable buffer of `*length` bytes.
        unsafe { to.copy_from(bytes.as_ptr(), bytes.len().min(length.replace(bytes.len() as u32) as usize)) };
    }
    0
}

pub(super) unsafe fn store(address: Option<SocketAddr>, to: *mut u8, length: *mut u32) -> usize {
    // SAFETY: the contract is the same.
    unsafe { copy_out(&address.map(encode).unwrap_or_default(), to, length) }
}

/// Stores the address of a socket, or of its peer.
pub(super) unsafe fn store_name(
    kernel: &Kernel,
    id: SocketId,
    of_peer: bool,
    to: *mut u8,
    length: *mut u32,
) -> Reply {
    let socket = &kernel.net.sockets[id];
    let bytes = match &socket.unix_name {
        Some(name) => {
            [&(libc::AF_UNIX as u16).to_ne_bytes()[..], if of_peer { &[][..] } else { name }].concat()
        }
        None if of_peer => encode(socket.in_own_family(socket.route.ok_or(libc::ENOTCONN)?.destination)),
        None => encode(socket.local_address()),
    };
    // SAFETY: the contract is the same.
    Ok(unsafe { copy_out(&bytes, to, length) })
}

/// Reads a `sockaddr_un`: a name, and its located file unless it is abstract.
unsafe fn load_unix(address: *const u8, length: u32) -> Result<(Vec<u8>, Option<PathBuf>), Errno> {
    // SAFETY: the caller passes a readable buffer.
    let name = unsafe { slice(address, length as usize) }.get(2..).ok_or(libc::EINVAL)?;
    let path = name.split(|byte| *byte == 0).next().unwrap_or_default();
    if path.is_empty() {
        return if name.is_empty() { Err(libc::EINVAL) } else { Ok((name.to_vec(), None)) };
    }
    let path = Kernel::locate(libc::AT_FDCWD, Path::new(OsStr::from_bytes(path)))?;
    Ok(([path.as_os_str().as_bytes(), &[0]].concat(), Some(path)))
}

pub(super) unsafe fn bind(kernel: &mut Kernel, fd: c_int, address: *const u8, length: u32) -> Reply {
    let socket = kernel.socket(fd)?;
    if kernel.net.sockets[socket].unix_name.is_none() {
        // SAFETY: the contract is the same.
        return kernel.net.bind(socket, unsafe { load(address, length) }?).map(done);
    }

    // SAFETY: the contract is the same.
    let (name, path) = unsafe { load_unix(address, length) }?;
    if let Some(path) = path {
        // An empty file stands for the socket's. As on Linux, it stays until the program removes it.
        kernel.change("binds", std::slice::from_ref(&path))?;
        std::fs::File::create_new(&path).map_err(|_| libc::EADDRINUSE)?;
        kernel.disks.stamps.create(&path, kernel.wall_time());
    } else if kernel.net.named(&name).is_some() {
        return Err(libc::EADDRINUSE);
    }
    kernel.net.sockets[socket].unix_name = Some(name);
    Ok(0)
}

pub(super) unsafe fn connect(kernel: &mut Kernel, fd: c_int, address: *const u8, length: u32) -> Reply {
    let socket = kernel.socket(fd)?;
    if kernel.net.sockets[socket].unix_name.is_none() {
        // SAFETY: the contract is the same.
        return kernel.connect(fd, unsafe { load(address, length) }?).map(done);
    }
    // SAFETY: the contract is the same.
    match unsafe { load_unix(address, length) }? {
        (_, Some(path)) if !path.exists() => Err(libc::ENOENT),
        (name, _) => kernel.net.connect_unix(socket, &name).map(done),
    }
}

pub(super) fn send(
    kernel: &mut Kernel,
    fd: c_int,
    bytes: &[u8],
    flags: c_int,
    to: Option<SocketAddr>,
) -> Reply {
    or_pretend(kernel, bytes.len(), |kernel| kernel.send(fd, bytes, flags, to))
}

pub(super) fn shutdown(kernel: &mut Kernel, fd: c_int, how: c_int) -> Reply {
    or_pretend(kernel, 0, |kernel| {
        kernel.socket(fd).and_then(|socket| kernel.net.shutdown(socket, how)).map(done)
    })
}

/// Whether `fcntl` would duplicate a real Unix socket, as each tokio runtime does with the signal pipe.
pub(super) fn duplicates_unix_socket(fd: c_int, command: c_int) -> bool {
    if fd <= libc::STDERR_FILENO || command != libc::F_DUPFD_CLOEXEC {
        return false;
    }
    let mut family = 0;
    let mut length = size_of::<c_int>() as u32;
    // SAFETY: both results are writable. The function `getsockopt` would be ours.
    unsafe {
        libc::syscall(
            libc::SYS_getsockopt,
            fd,
            libc::SOL_SOCKET,
            libc::SO_DOMAIN,
            &raw mut family,
            &raw mut length,
        )
    };
    family == libc::AF_UNIX
}

pub(super) unsafe fn gather(parts: *const iovec, count: usize) -> Vec<u8> {
    // SAFETY: the caller passes `count` readable buffers.
    unsafe {
        Vec::from_iter(slice(parts, count).iter().map(|part| slice(part.iov_base.cast::<u8>(), part.iov_len)))
    }
    .concat()
}

pub(super) struct Received {
    pub(super) length: usize,
    pub(super) source: Option<SocketAddr>,
    is_truncated: bool,
}

pub(super) fn one(buffer: *mut u8, length: usize) -> [iovec; 1] {
    [iovec { iov_base: buffer.cast(), iov_len: length }]
}

pub(super) unsafe fn receive(
    kernel: &mut Kernel,
    fd: c_int,
    parts: &[iovec],
    flags: c_int,
) -> Result<Received, Errno> {
    let (bytes, source) = kernel.receive(fd, parts.iter().map(|part| part.iov_len).sum(), flags)?;
    let mut length = 0;
    for part in parts.iter().filter(|part| part.iov_len > 0) {
        let count = part.iov_len.min(bytes.len() - length);
        // SAFETY: the caller passes writable buffers, and `count` exceeds neither side.
        unsafe { part.iov_base.cast::<u8>().copy_from(bytes[length..].as_ptr(), count) };
        length += count;
    }
    Ok(Received { length, source, is_truncated: length < bytes.len() })
}

pub(super) unsafe fn receive_message(
    kernel: &mut Kernel,
    fd: c_int,
    message: &mut msghdr,
    flags: c_int,
) -> Reply {
    // SAFETY: the header describes writable buffers.
    unsafe {
        let received = receive(kernel, fd, slice(message.msg_iov, message.msg_iovlen), flags)?;
        store(received.source, message.msg_name.cast(), &raw mut message.msg_namelen);
        message.msg_controllen = 0;
        message.msg_flags = if received.is_truncated { libc::MSG_TRUNC } else { 0 };
        Ok(received.length)
    }
}

pub(super) unsafe fn send_message(kernel: &mut Kernel, fd: c_int, message: &msghdr, flags: c_int) -> Reply {
    if message.msg_controllen > 0 {
        return unmodelled(kernel, "sendmsg with control messages", "leave them out");
    }
    // SAFETY: the header describes readable buffers.
    unsafe {
        let to = load_optional(message.msg_name.cast(), message.msg_namelen)?;
        send(kernel, fd, &gather(message.msg_iov, message.msg_iovlen), flags, to)
    }
}

pub(super) unsafe fn accept(
    kernel: &mut Kernel,
    fd: c_int,
    to: *mut u8,
    length: *mut u32,
    flags: c_int,
) -> Reply {
    let (accepted, socket) = kernel.accept(fd, flags)?;
    // SAFETY: the contract is the same.
    unsafe { store_name(kernel, socket, true, to, length) }?;
    Ok(accepted)
}

pub(super) fn set_option(kernel: &mut Kernel, fd: c_int, level: c_int, name: c_int, value: &[u8]) -> Reply {
    let socket = kernel.socket(fd)?;
    let value = value.as_chunks().0.iter().copied().map(i32::from_ne_bytes).collect();
    match kernel.net.set_option(socket, level, name, value) {
        Some(()) => Ok(0),
        None => unmodelled(kernel, &format!("setsockopt({level}, {name})"), "leave this option unset"),
    }
}

pub(super) unsafe fn get_option(
    kernel: &mut Kernel,
    fd: c_int,
    level: c_int,
    name: c_int,
    to: *mut u8,
    length: *mut u32,
) -> Reply {
    let socket = kernel.socket(fd)?;
    let Some(value) = kernel.net.sockets[socket].option(level, name) else {
        return unmodelled(kernel, &format!("getsockopt({level}, {name})"), "do not read this option");
    };
    // SAFETY: the contract is the same.
    Ok(unsafe { copy_out(&Vec::from_iter(value.into_iter().flat_map(i32::to_ne_bytes)), to, length) })
}

pub(super) fn set_blocking(kernel: &mut Kernel, fd: c_int, is_blocking: bool) -> Reply {
    kernel.socket(fd).map(|socket| kernel.net.sockets[socket].is_blocking = is_blocking).map(done)
}

pub(super) fn fcntl(kernel: &mut Kernel, fd: c_int, command: c_int, value: usize) -> Reply {
    match command {
        _ if !Kernel::is_simulated(fd) => Ok(kernel.issue(Object::Inert)),
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => kernel.duplicate(fd),
        libc::F_SETFD => Ok(0),
        libc::F_SETFL => set_blocking(kernel, fd, value as c_int & libc::O_NONBLOCK == 0),
        libc::F_GETFL => {
            let socket = kernel.socket(fd)?;
            let mode = if kernel.net.sockets[socket].is_blocking { 0 } else { libc::O_NONBLOCK };
            Ok((libc::O_RDWR | mode) as usize)
        }
        _ => unmodelled(kernel, &format!("fcntl({command})"), "use the methods of `tokio::net`"),
    }
}

pub(super) unsafe fn epoll_wait(
    kernel: &mut Kernel,
    poller: c_int,
    to: *mut epoll_event,
    max: c_int,
    timeout: c_int,
) -> Reply {
    let ready = kernel.poll_events(poller, max.try_into().map_err(|_| libc::EINVAL)?, timeout)?;
    for (index, (events, token)) in ready.iter().enumerate() {
        // SAFETY: the caller has room for `max` events.
        unsafe { to.add(index).write(epoll_event { events: *events, u64: *token }) };
    }
    Ok(ready.len())
}

pub(super) unsafe fn poll(kernel: &mut Kernel, entries: *mut pollfd, count: usize, timeout: c_int) -> Reply {
    // SAFETY: the caller passes `count` entries.
    let wanted =
        unsafe { slice(entries, count) }.iter().map(|entry| (entry.fd, entry.events.cast_unsigned().into()));
    let found = kernel.poll(&Vec::from_iter(wanted), timeout)?;
    for (index, bits) in found.iter().enumerate() {
        // SAFETY: likewise.
        unsafe { (*entries.add(index)).revents = *bits as i16 };
    }
    Ok(found.iter().filter(|bits| **bits != 0).count())
}

/// Returns 0 or an `EAI_` code, as `getaddrinfo` does.
pub(super) unsafe fn look_up(
    kernel: &mut Kernel,
    name: *const c_char,
    service: *const c_char,
    hints: Option<&addrinfo>,
    result: *mut *mut addrinfo,
) -> c_int {
    // SAFETY: the caller passes C strings or null.
    let text =
        |text: *const c_char| (!text.is_null()).then(|| unsafe { CStr::from_ptr(text) }.to_string_lossy());
    let Ok(port) = text(service).map_or(Ok(0), |port| port.parse::<u16>()) else { return libc::EAI_SERVICE };
    let mut ips = kernel.resolve(&text(name).unwrap_or_default());
    ips.retain(|ip| hints.is_none_or(|hints| [libc::AF_UNSPEC, family(*ip)].contains(&hints.ai_family)));

    let mut next = std::ptr::null_mut();
    for ip in ips.into_iter().rev() {
        let address = encode((ip, port).into());
        // SAFETY: the entry and its address share one zeroed allocation, as `freeaddrinfo` expects.
        unsafe {
            let entry = libc::calloc(1, size_of::<addrinfo>() + address.len()).cast::<addrinfo>();
            if entry.is_null() {
                return libc::EAI_MEMORY;
            }
            entry.add(1).cast::<u8>().copy_from(address.as_ptr(), address.len());
            (*entry).ai_family = family(ip);
            (*entry).ai_socktype = hints.map_or(libc::SOCK_STREAM, |hints| hints.ai_socktype);
            (*entry).ai_addr = entry.add(1).cast();
            (*entry).ai_addrlen = address.len() as u32;
            (*entry).ai_next = std::mem::replace(&mut next, entry);
            result.write(entry);
        }
    }
    if next.is_null() { libc::EAI_NONAME } else { 0 }
}
