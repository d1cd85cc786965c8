//! The file format of a checkpoint: little-endian words, length-prefixed lists, and a checksum at the end.

use super::coverage::Coverage;
use super::frontier::{Chunk, Frontier};
use super::purity::Initial;
use super::search::{Decision, Progress};
use super::table::{Keeping, Table};
use super::tally::{Position, Tally};
use quorate_spec::Kind;
use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::RwLock;

const MAGIC: &[u8; 16] = b"quorate search 3";
/// The word that encodes `None` for an optional number.
const NONE: u64 = u64::MAX;

/// The encoded states of a chunk.
pub(super) type Bytes = VecDeque<Box<[u8]>>;

/// The reason why a checkpoint could not be resumed or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CheckpointError {
    /// The file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file belongs to another model, another configuration, or another version.
    #[error("{path} is a checkpoint of another search\n  found:    {found}\n  expected: {expected}")]
    Foreign {
        /// The file.
        path: PathBuf,
        /// The search that wrote the file.
        found: String,
        /// The search that tried to resume.
        expected: String,
    },
    /// The file is not a checkpoint, or is damaged.
    #[error("{path} is not a valid checkpoint: {what}")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong with the file.
        what: String,
    },
}

/// Writes the progress of a search.
pub(super) fn write(
    path: &Path,
    (identity, flaws): (&str, &[String]),
    progress: &Progress<Bytes>,
) -> Result<(), CheckpointError> {
    let file = |source| CheckpointError::File { path: path.to_owned(), source };
    let beside = path.with_extension("writing");
    let mut out =
        Out { to: BufWriter::new(File::create(&beside).map_err(file)?), sum: crc32fast::Hasher::new() };
    put(&mut out, (identity, flaws), progress).map_err(file)?;

    let sum = out.sum.finalize();
    out.to.write_all(&sum.to_le_bytes()).map_err(file)?;
    let whole = out.to.into_inner().map_err(|error| file(error.into_error()))?;
    whole.sync_all().map_err(file)?;
    std::fs::rename(&beside, path).map_err(file)
}

/// Reads a checkpoint: the progress of a search, and the `Hash` flaws that the search had found.
pub(super) fn read(
    path: &Path,
    identity: &str,
    kinds: &[Kind],
) -> Result<(Progress<Bytes>, Vec<String>), CheckpointError> {
    let damaged = |what: String| CheckpointError::Damaged { path: path.to_owned(), what };
    let failed = |source: io::Error| match source.kind() {
        io::ErrorKind::UnexpectedEof => damaged("the file is truncated".to_owned()),
        io::ErrorKind::InvalidData => damaged(source.to_string()),
        _ => CheckpointError::File { path: path.to_owned(), source },
    };

    let file = File::open(path).map_err(failed)?;
    let mut from = In { from: BufReader::new(file), sum: crc32fast::Hasher::new() };
    let mut magic = [0; MAGIC.len()];
    from.fill(&mut magic).map_err(failed)?;
    if magic != *MAGIC {
        return Err(damaged("the file header is wrong".to_owned()));
    }

    let found = String::from_utf8_lossy(&from.bytes().map_err(failed)?).into_owned();
    if found != identity {
        let expected = identity.to_owned();
        return Err(CheckpointError::Foreign { path: path.to_owned(), found, expected });
    }

    let flaw = |from: &mut In<_>| Ok(String::from_utf8_lossy(&from.bytes()?).into_owned());
    let flaws = from.list(flaw).map_err(failed)?;
    let progress = get(&mut from, kinds).map_err(failed)?;
    let sum = from.sum.clone().finalize();
    let mut stored = [0; 4];
    from.from.read_exact(&mut stored).map_err(failed)?;
    if sum != u32::from_le_bytes(stored) {
        return Err(damaged("its checksum is wrong".to_owned()));
    }
    Ok((progress, flaws))
}

struct Out<W: Write> {
    to: W,
    sum: crc32fast::Hasher,
}

impl<W: Write> Out<W> {
    fn raw(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.sum.update(bytes);
        self.to.write_all(bytes)
    }

    fn word(&mut self, word: u64) -> io::Result<()> {
        self.raw(&word.to_le_bytes())
    }

    fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.word(bytes.len() as u64)?;
        self.raw(bytes)
    }

    fn words(&mut self, words: impl ExactSizeIterator<Item = u64>) -> io::Result<()> {
        self.word(words.len() as u64)?;
        words.into_iter().try_for_each(|word| self.word(word))
    }
}

struct In<R: Read> {
    from: R,
    sum: crc32fast::Hasher,
}

impl<R: Read> In<R> {
    fn fill(&mut self, bytes: &mut [u8]) -> io::Result<()> {
        self.from.read_exact(bytes)?;
        self.sum.update(bytes);
        Ok(())
    }

    fn word(&mut self) -> io::Result<u64> {
        let mut bytes = [0; 8];
        self.fill(&mut bytes)?;
        Ok(u64::from_le_bytes(bytes))
    }

    fn number(&mut self) -> io::Result<u32> {
        u32::try_from(self.word()?).map_err(|_| invalid("a number is out of range"))
    }

    fn bytes(&mut self) -> io::Result<Vec<u8>> {
        let length = self.word()?;
        let mut bytes = Vec::new();
        // Do not preallocate `length` bytes: a corrupt length could exhaust the memory.
        (&mut self.from).take(length).read_to_end(&mut bytes)?;
        if bytes.len() as u64 != length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }

        self.sum.update(&bytes);
        Ok(bytes)
    }

    fn list<T>(&mut self, mut one: impl FnMut(&mut Self) -> io::Result<T>) -> io::Result<Vec<T>> {
        (0..self.word()?).map(|_| one(self)).collect()
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

fn put<W: Write>(
    out: &mut Out<W>,
    (identity, flaws): (&str, &[String]),
    progress: &Progress<Bytes>,
) -> io::Result<()> {
    out.raw(MAGIC)?;
    out.bytes(identity.as_bytes())?;
    out.word(flaws.len() as u64)?;
    for flaw in flaws.iter() {
        out.bytes(flaw.as_bytes())?;
    }

    out.words(progress.levels.iter().copied())?;
    let total = &progress.total;
    out.words(total.triggers.iter().copied())?;
    out.words([total.transitions, total.outside, total.found, total.examined].into_iter())?;
    out.word(total.coverage.counts().len() as u64)?;
    for (kind, count) in total.coverage.counts() {
        out.bytes(kind.0.as_bytes())?;
        out.word(*count)?;
    }

    out.word(progress.decisions.len() as u64)?;
    for decision in &progress.decisions {
        let action = |at: &Position| at.action.map_or(NONE, u64::from);
        let words =
            decision.as_ref().map(|d| [d.level.into(), d.at.rank.into(), action(&d.at), d.at.id.into()]);
        out.words(words.unwrap_or([NONE; 4]).into_iter())?;
    }

    put_table(
        out,
        &progress.table.read().expect("expected an unpoisoned lock: no model code runs under it"),
    )?;

    let frontier = &progress.frontier;
    out.word(frontier.in_order.into())?;
    out.words(frontier.order.iter().map(|id| u64::from(*id)))?;
    put_chunks(out, &frontier.chunks)?;

    let Some((produced, keeping)) = &progress.begun else { return out.word(0) };
    out.word(1)?;
    out.word(match keeping {
        Keeping::First => NONE,
        Keeping::Least { fresh } => u64::from(*fresh),
    })?;
    put_chunks(out, produced)
}

fn put_table<W: Write>(out: &mut Out<W>, table: &Table) -> io::Result<()> {
    out.words((0..table.next_id()).map(|id| table.link(id)))?;
    out.word(table.entries().count() as u64)?;
    for (low, high, mark) in table.entries() {
        out.word(low)?;
        out.word(high)?;
        out.word(mark.into())?;
    }
    Ok(())
}

fn put_chunks<W: Write>(out: &mut Out<W>, chunks: &[Chunk<Bytes>]) -> io::Result<()> {
    out.word(chunks.len() as u64)?;
    for chunk in chunks {
        out.words(chunk.ids.iter().map(|id| u64::from(*id)))?;
        out.words(chunk.ranks.iter().map(|rank| u64::from(*rank)))?;
        for state in chunk.kept.iter() {
            out.bytes(state)?;
        }
    }
    Ok(())
}

fn get<R: Read>(from: &mut In<R>, kinds: &[Kind]) -> io::Result<Progress<Bytes>> {
    let levels = from.list(In::word)?;
    let triggers = from.list(In::word)?;
    let [transitions, outside, found, examined] = from.list(In::word)?[..] else {
        return Err(invalid("a count is missing"));
    };

    let mut coverage = Coverage::new(kinds);
    from.list(|from| {
        let name =
            String::from_utf8(from.bytes()?).map_err(|_| invalid("the name of a kind is not UTF-8"))?;
        // Leak the name of an undeclared kind, because `Kind` needs a `&'static str`. Undeclared kinds are
        // rare.
        let known = kinds.iter().find(|kind| kind.0 == name).copied();
        coverage.put(known.unwrap_or_else(|| Kind(name.leak())), from.word()?);
        Ok(())
    })?;

    let decisions = from.list(get_decision)?;
    let table = get_table(from)?;
    let in_order = from.word()? == 1;
    let order = from.list(In::number)?;
    let frontier = Frontier { in_order, order, chunks: from.list(get_chunk)? };
    let begun = match from.word()? {
        0 => None,
        _ => {
            let fresh = from.word()?;
            let keeping = if fresh == NONE { Keeping::First } else { Keeping::Least { fresh: fresh as u32 } };
            Some((from.list(get_chunk)?, keeping))
        }
    };

    let positions = vec![None; triggers.len()];
    let total = Tally { triggers, positions, coverage, transitions, outside, found, examined };
    // Steps and initial states are not stored, so a resumed search skips the checks that need them.
    let reach = None;
    let cycles = None;
    let initial = Initial::default();

    Ok(Progress {
        table: RwLock::new(table),
        frontier,
        begun,
        total,
        decisions,
        levels,
        reach,
        cycles,
        initial,
    })
}

fn get_decision<R: Read>(from: &mut In<R>) -> io::Result<Option<Decision>> {
    let [level, rank, action, id] = from.list(In::word)?[..] else {
        return Err(invalid("a decision is incomplete"));
    };
    let action = (action != NONE).then_some(action as u32);
    let at = Position { rank: rank as u32, action, id: id as u32 };
    Ok((level != NONE).then_some(Decision { level: level as u32, at }))
}

fn get_table<R: Read>(from: &mut In<R>) -> io::Result<Table> {
    let links = from.list(In::word)?;
    let mut table = Table::with_capacity(u32::try_from(links.len()).map_err(|_| invalid("too many states"))?);
    for (id, link) in links.iter().enumerate() {
        table.set_link(id as u32, *link);
    }

    let entries = from.word()?;
    if entries > links.len() as u64 {
        return Err(invalid("more states than ids"));
    }

    for _ in 0..entries {
        let low = from.word()?;
        let high = from.word()?;
        let mark = from.number()?;
        table.insert_absent(low, high, mark);
    }
    Ok(table)
}

fn get_chunk<R: Read>(from: &mut In<R>) -> io::Result<Chunk<Bytes>> {
    let ids = from.list(In::number)?;
    let ranks = from.list(In::number)?;
    let kept = ids.iter().map(|_| from.bytes().map(Vec::into_boxed_slice)).collect::<io::Result<_>>()?;
    Ok(Chunk { kept, ids, ranks, owner: 0 })
}
