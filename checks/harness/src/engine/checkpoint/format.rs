//! The file format of a checkpoint: little-endian words, length-prefixed lists, and a checksum at the end.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * A *chunk* is the part of a level that a thread takes at a time.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A state's *rank* is its place in the order in which a single thread would find its level.
//! * The *identity* describes the model and its configuration, so that another search rejects the file.
//! * *Flaws* are messages about unsoundness found so far, such as a faulty `Hash`.

use crate::engine::expand::coverage::Coverage;
use crate::engine::expand::tally::{Position, Tally};
use crate::engine::search::{Decision, Progress};
use crate::engine::soundness::determinism::Initial;
use crate::engine::store::frontier::{Chunk, Frontier};
use crate::engine::store::visited::{LinkRule, Table};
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
pub(crate) type Bytes = VecDeque<Box<[u8]>>;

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
pub(crate) fn write(
    path: &Path,
    identity: &str,
    flaws: &[String],
    progress: &Progress<Bytes>,
) -> Result<(), CheckpointError> {
    let file_error = |source| CheckpointError::File { path: path.to_owned(), source };
    // Renaming a complete file into place keeps the previous checkpoint intact after a crash.
    let temporary = path.with_extension("writing");
    let file = File::create(&temporary).map_err(file_error)?;

    let mut out = Encoder { inner: BufWriter::new(file), checksum: crc32fast::Hasher::new() };
    put(&mut out, identity, flaws, progress).map_err(file_error)?;
    let checksum = out.checksum.finalize();
    out.inner.write_all(&checksum.to_le_bytes()).map_err(file_error)?;

    let file = out.inner.into_inner().map_err(|error| file_error(error.into_error()))?;
    file.sync_all().map_err(file_error)?;
    std::fs::rename(&temporary, path).map_err(file_error)
}

/// Reads a checkpoint: the progress of a search, and the `Hash` flaws that the search had found.
pub(crate) fn read(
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
    let mut input = Decoder { inner: BufReader::new(file), checksum: crc32fast::Hasher::new() };
    let mut magic = [0; MAGIC.len()];
    input.fill(&mut magic).map_err(failed)?;
    if magic != *MAGIC {
        return Err(damaged("the file header is wrong".to_owned()));
    }

    let found = String::from_utf8_lossy(&input.bytes().map_err(failed)?).into_owned();
    if found != identity {
        let expected = identity.to_owned();
        return Err(CheckpointError::Foreign { path: path.to_owned(), found, expected });
    }

    let flaw = |input: &mut Decoder<_>| Ok(String::from_utf8_lossy(&input.bytes()?).into_owned());
    let flaws = input.list(flaw).map_err(failed)?;
    let progress = get_progress(&mut input, kinds).map_err(failed)?;

    let checksum = input.checksum.clone().finalize();
    let mut stored = [0; 4];
    input.inner.read_exact(&mut stored).map_err(failed)?;
    if checksum != u32::from_le_bytes(stored) {
        return Err(damaged("its checksum is wrong".to_owned()));
    }
    Ok((progress, flaws))
}

/// Writes values, and keeps a checksum of the bytes.
struct Encoder<W: Write> {
    inner: W,
    checksum: crc32fast::Hasher,
}

impl<W: Write> Encoder<W> {
    fn raw(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.checksum.update(bytes);
        self.inner.write_all(bytes)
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
        for word in words {
            self.word(word)?;
        }
        Ok(())
    }
}

/// Reads values, and keeps a checksum of the bytes.
struct Decoder<R: Read> {
    inner: R,
    checksum: crc32fast::Hasher,
}

impl<R: Read> Decoder<R> {
    fn fill(&mut self, bytes: &mut [u8]) -> io::Result<()> {
        self.inner.read_exact(bytes)?;
        self.checksum.update(bytes);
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

    /// Reads a length-prefixed byte string.
    fn bytes(&mut self) -> io::Result<Vec<u8>> {
        let length = self.word()?;
        let mut bytes = Vec::new();
        // Do not preallocate `length` bytes: a corrupt length could exhaust the memory.
        (&mut self.inner).take(length).read_to_end(&mut bytes)?;
        if bytes.len() as u64 != length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }

        self.checksum.update(&bytes);
        Ok(bytes)
    }

    fn list<T>(&mut self, mut read_item: impl FnMut(&mut Self) -> io::Result<T>) -> io::Result<Vec<T>> {
        let length = self.word()?;
        (0..length).map(|_| read_item(self)).collect()
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Writes the whole file except for the checksum.
fn put<W: Write>(
    out: &mut Encoder<W>,
    identity: &str,
    flaws: &[String],
    progress: &Progress<Bytes>,
) -> io::Result<()> {
    out.raw(MAGIC)?;
    out.bytes(identity.as_bytes())?;
    out.word(flaws.len() as u64)?;
    for flaw in flaws {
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
        put_decision(out, *decision)?;
    }

    let table = progress.table.read().expect("expected an unpoisoned lock: no model code runs under it");
    put_table(out, &table)?;

    let frontier = &progress.frontier;
    out.word(frontier.in_order.into())?;
    out.words(frontier.order.iter().map(|id| u64::from(*id)))?;
    put_chunks(out, &frontier.chunks)?;

    // A flag, 0 or 1, says whether a partly generated next level follows.
    let Some((produced, link_rule)) = &progress.begun else { return out.word(0) };
    out.word(1)?;
    out.word(match link_rule {
        LinkRule::First => NONE,
        LinkRule::Least { fresh } => u64::from(*fresh),
    })?;
    put_chunks(out, produced)
}

/// Writes where a claim was decided, as four words. All are [`NONE`] for an undecided claim.
fn put_decision<W: Write>(out: &mut Encoder<W>, decision: Option<Decision>) -> io::Result<()> {
    let words = match decision {
        Some(Decision { level, at: Position { rank, action, id } }) => {
            [level.into(), rank.into(), action.map_or(NONE, u64::from), id.into()]
        }
        None => [NONE; 4],
    };
    out.words(words.into_iter())
}

/// Writes the parent links by state id, then each fingerprint in two halves with its mark, which
/// encodes the id.
fn put_table<W: Write>(out: &mut Encoder<W>, table: &Table) -> io::Result<()> {
    out.words((0..table.next_id()).map(|id| table.link(id)))?;
    out.word(table.entries().count() as u64)?;
    for (low, high, mark) in table.entries() {
        out.word(low)?;
        out.word(high)?;
        out.word(mark.into())?;
    }
    Ok(())
}

/// Writes each chunk's ids, ranks and encoded states. There is one state per id, so the states need
/// no count.
fn put_chunks<W: Write>(out: &mut Encoder<W>, chunks: &[Chunk<Bytes>]) -> io::Result<()> {
    out.word(chunks.len() as u64)?;
    for chunk in chunks {
        out.words(chunk.ids.iter().map(|id| u64::from(*id)))?;
        out.words(chunk.ranks.iter().map(|rank| u64::from(*rank)))?;
        for state in &chunk.kept {
            out.bytes(state)?;
        }
    }
    Ok(())
}

/// Reads what [`put`] wrote after the flaws. `kinds` are the model's declared kinds of action.
fn get_progress<R: Read>(input: &mut Decoder<R>, kinds: &[Kind]) -> io::Result<Progress<Bytes>> {
    // The size of each level, how often each claim applied, and the four totals of `Tally`.
    let levels = input.list(Decoder::word)?;
    let triggers = input.list(Decoder::word)?;
    let [transitions, outside, found, examined] = input.list(Decoder::word)?[..] else {
        return Err(invalid("a count is missing"));
    };

    let mut coverage = Coverage::new(kinds);
    for _ in 0..input.word()? {
        let name =
            String::from_utf8(input.bytes()?).map_err(|_| invalid("the name of a kind is not UTF-8"))?;
        // Leak the name of an undeclared kind, because `Kind` needs a `&'static str`. Undeclared kinds are
        // rare.
        let known = kinds.iter().find(|kind| kind.0 == name).copied();
        coverage.put(known.unwrap_or_else(|| Kind(name.leak())), input.word()?);
    }

    let decisions = input.list(get_decision)?;
    let table = get_table(input)?;
    let in_order = input.word()? == 1;
    let order = input.list(Decoder::number)?;
    let frontier = Frontier { in_order, order, chunks: input.list(get_chunk)? };

    // A partly generated next level, if any. One thread keeps the first link to each state, and stores `NONE`. Several
    // threads keep the least link, for which they need `fresh`, the level's first id.
    let begun = match input.word()? {
        0 => None,
        _ => {
            let fresh = input.word()?;
            let link_rule =
                if fresh == NONE { LinkRule::First } else { LinkRule::Least { fresh: fresh as u32 } };
            Some((input.list(get_chunk)?, link_rule))
        }
    };

    let positions = vec![None; triggers.len()];
    let total = Tally { triggers, positions, coverage, transitions, outside, found, examined };
    Ok(Progress {
        table: RwLock::new(table),
        frontier,
        begun,
        total,
        decisions,
        levels,
        // Steps and initial states are not stored, so a resumed search skips the checks that need them.
        reach: None,
        cycles: None,
        initial: Initial::default(),
    })
}

/// Reads what [`put_decision`] wrote.
fn get_decision<R: Read>(input: &mut Decoder<R>) -> io::Result<Option<Decision>> {
    let [level, rank, action, id] = input.list(Decoder::word)?[..] else {
        return Err(invalid("a decision is incomplete"));
    };
    let action = (action != NONE).then_some(action as u32);
    let at = Position { rank: rank as u32, action, id: id as u32 };
    Ok((level != NONE).then_some(Decision { level: level as u32, at }))
}

/// Rebuilds the table of visited states from what [`put_table`] wrote.
fn get_table<R: Read>(input: &mut Decoder<R>) -> io::Result<Table> {
    let links = input.list(Decoder::word)?;
    let ids = u32::try_from(links.len()).map_err(|_| invalid("too many states"))?;
    let mut table = Table::with_capacity(ids);
    for (id, link) in links.iter().enumerate() {
        table.set_link(id as u32, *link);
    }

    let entries = input.word()?;
    if entries > links.len() as u64 {
        return Err(invalid("more states than ids"));
    }

    for _ in 0..entries {
        let low = input.word()?;
        let high = input.word()?;
        let mark = input.number()?;
        table.insert_absent(low, high, mark);
    }
    Ok(table)
}

fn get_chunk<R: Read>(input: &mut Decoder<R>) -> io::Result<Chunk<Bytes>> {
    let ids = input.list(Decoder::number)?;
    let ranks = input.list(Decoder::number)?;
    let kept = ids.iter().map(|_| input.bytes().map(Vec::into_boxed_slice)).collect::<io::Result<_>>()?;
    Ok(Chunk { kept, ids, ranks, owner: 0 })
}
