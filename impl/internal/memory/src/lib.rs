//! The memory that this process uses and may use. The server derives its default quota from it, and searches their budgets.

use std::path::Path;

/// The lowest of the host's memory, the limits of this process's control groups, and its limits on data and address space, in bytes.
///
/// Outside Linux, only the host's memory counts.
pub fn limit() -> Option<u64> {
    let limit = lowest_limit(&|path| std::fs::read_to_string(path).unwrap_or_default());
    #[cfg(not(target_os = "linux"))]
    let limit = limit.or_else(host_bytes);
    limit
}

/// The resident set size of this process in bytes, on Linux, macOS, Windows and FreeBSD.
pub fn resident_bytes() -> Option<u64> {
    memory_stats::memory_stats().map(|usage| usage.physical_mem as u64)
}

/// Linux has this figure in `/proc`, so its programs need not compile the library.
#[cfg(any(test, not(target_os = "linux")))]
fn host_bytes() -> Option<u64> {
    let mut system = sysinfo::System::new().ok()?;
    system.refresh_memory();
    Some(system.total_memory()).filter(|bytes| *bytes > 0)
}

/// `read` returns the text of a file, which is empty if the file is missing.
fn lowest_limit(read: &dyn Fn(&Path) -> String) -> Option<u64> {
    let host = read("/proc/meminfo".as_ref());
    let resources = read("/proc/self/limits".as_ref());
    let mut limits = vec![
        number_after(&host, "MemTotal:").map(|kibibytes| kibibytes * 1024),
        number_after(&resources, "Max data size"),
        number_after(&resources, "Max address space"),
    ];

    for line in read("/proc/self/cgroup".as_ref()).lines() {
        let fields: Vec<&str> = line.splitn(3, ':').collect();
        let (root, group, file) = match fields[..] {
            [_, "", group] => ("/sys/fs/cgroup", group, "memory.max"),
            [_, "memory", group] => ("/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"),
            _ => continue,
        };

        // The limit of each enclosing group applies too.
        for group in Path::new(group.trim_start_matches('/')).ancestors() {
            let text = read(&Path::new(root).join(group).join(file));
            limits.push(text.trim().parse().ok());
        }
    }

    limits.into_iter().flatten().min()
}

/// The number after the label that begins a line; `None` for a word such as `unlimited`.
fn number_after(text: &str, label: &str) -> Option<u64> {
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn used_memory_is_counted_and_lies_below_the_limit_and_the_hosts_memory() {
        let before = resident_bytes().unwrap();
        let _used = std::hint::black_box(vec![1_u8; 32 << 20]);
        let after = resident_bytes().unwrap();

        assert!((24 << 20..64 << 20).contains(&(after - before)), "from {before} to {after}");
        assert!((after..=host_bytes().unwrap()).contains(&limit().unwrap()));
    }

    #[test]
    fn the_lowest_limit_applies() {
        let steps = [
            ("/proc/self/cgroup", "4:memory:/old\n0::/pod/server\n", None),
            ("/proc/meminfo", "MemTotal:  8 kB\nMemFree:  1 kB\n", Some(8192)),
            ("/sys/fs/cgroup/pod/server/memory.max", "max\n", Some(8192)),
            ("/sys/fs/cgroup/pod/memory.max", "7000\n", Some(7000)),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "6000\n", Some(6000)),
            ("/proc/self/limits", "Max data size  unlimited\nMax address space  5000  9000", Some(5000)),
        ];

        let mut files = BTreeMap::new();
        for (path, text, expected) in steps {
            files.insert(Path::new(path), text.to_owned());
            assert_eq!(
                lowest_limit(&|path| files.get(path).cloned().unwrap_or_default()),
                expected,
                "{path}"
            );
        }
    }
}
