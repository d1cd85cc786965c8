//! A cursor over the bytes of a frame, and the decoding error.

/// The error for bytes that are not a valid frame.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{what} at byte {at}")]
pub struct Malformed {
    /// A description of the problem.
    pub what: &'static str,
    /// The byte offset in the frame, from 0.
    pub at: usize,
}

/// A cursor over the unread bytes of a frame.
#[derive(Clone, Debug)]
pub struct Input<'b> {
    bytes: &'b [u8],
    at: usize,
}

impl<'b> Input<'b> {
    /// Starts reading a frame. `bytes` excludes the length prefix.
    pub fn new(bytes: &'b [u8]) -> Self {
        Input { bytes, at: 0 }
    }

    /// Returns an error at the current offset.
    pub fn malformed<T>(&self, what: &'static str) -> Result<T, Malformed> {
        Err(Malformed { what, at: self.at })
    }

    /// Whether all bytes have been read.
    pub fn is_empty(&self) -> bool {
        self.at == self.bytes.len()
    }

    pub(super) fn take(&mut self, length: usize, what: &'static str) -> Result<&'b [u8], Malformed> {
        let Some(taken) = self.bytes[self.at..].get(..length) else { return self.malformed(what) };
        self.at += length;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self, what: &'static str) -> Result<[u8; N], Malformed> {
        let taken = self.take(N, what)?;
        Ok(taken.try_into().expect("expected `take` to return exactly N bytes"))
    }

    pub(super) fn int(&mut self) -> Result<i32, Malformed> {
        self.array("expected an int, found the end of the frame").map(i32::from_be_bytes)
    }

    pub(super) fn long(&mut self) -> Result<i64, Malformed> {
        self.array("expected a long, found the end of the frame").map(i64::from_be_bytes)
    }

    pub(super) fn boolean(&mut self) -> Result<bool, Malformed> {
        Ok(self.array::<1>("expected a boolean, found the end of the frame")? != [0])
    }

    /// A buffer, or `None` for null, which has a negative length.
    pub(super) fn nullable(&mut self) -> Result<Option<&'b [u8]>, Malformed> {
        let length = usize::try_from(self.int()?).ok();
        length.map(|length| self.take(length, "a buffer is longer than the frame")).transpose()
    }

    /// A buffer. Null is read as empty.
    pub(super) fn buffer(&mut self) -> Result<&'b [u8], Malformed> {
        self.nullable().map(Option::unwrap_or_default)
    }

    /// A string. Null is read as empty.
    pub(super) fn text(&mut self) -> Result<&'b str, Malformed> {
        let at = self.at;
        std::str::from_utf8(self.buffer()?).map_err(|_| Malformed { what: "a string is not UTF-8", at })
    }

    pub(super) fn string(&mut self) -> Result<String, Malformed> {
        self.text().map(str::to_owned)
    }

    /// The operations or the results of a multi. `part` reads the one with this opcode.
    pub(super) fn parts<T>(
        &mut self,
        mut part: impl FnMut(i32, &mut Self) -> Result<T, Malformed>,
    ) -> Result<Vec<T>, Malformed> {
        let mut parts = Vec::new();
        loop {
            let (code, is_end, _error) = (self.int()?, self.boolean()?, self.int()?);
            if is_end {
                return Ok(parts);
            }
            parts.push(part(code, self)?);
        }
    }

    /// Reads a list. The declared length is untrusted, so it is not used to reserve memory.
    pub(super) fn list<T>(
        &mut self,
        mut item: impl FnMut(&mut Self) -> Result<T, Malformed>,
    ) -> Result<Vec<T>, Malformed> {
        let count = self.int()?.max(0);
        let mut list = Vec::new();
        for _ in 0..count {
            if self.is_empty() {
                return self.malformed("a list is longer than the frame");
            }
            list.push(item(self)?);
        }
        Ok(list)
    }
}
