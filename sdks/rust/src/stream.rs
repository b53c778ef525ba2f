use crate::frame::{Frame, CLOSE, CREDIT, CREDIT_BYTES, DATA, END, HEAD_BYTES};
use crate::link::{lock, Link, Taker};
use crate::Error;
use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::sync::{Arc, Condvar, Mutex, Once, PoisonError};

/// The most that one frame carries.
const CHUNK_BYTES: usize = 64 * 1024;

/// Bytes in order, in both directions, between this program and a peer. Dropping it stops reading, and
/// aborts it unless you have called `finish`. Except in a panic, two kinds finish by themselves: one
/// that you have only read and to its end, and one with `finish_on_drop`.
pub struct Stream {
    /// The other side.
    pub peer: String,
    pub(crate) id: u32,
    link: Arc<Link>,
    shared: Arc<Shared>,
    chunk: (Vec<u8>, usize),
    read_bytes: usize,
    is_written: bool,
    has_bytes: bool,
    has_read_end: bool,
    on_drop: OnDrop,
}

enum OnDrop {
    Finish,
    Abort,
    /// The program has not said which, and may have left early.
    Undecided,
}

/// What the connection changes.
#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    chunks: VecDeque<Vec<u8>>,
    granted: i64,
    is_read: bool,
    end: Option<Error>,
}

impl Stream {
    pub(crate) fn new(link: Arc<Link>, id: u32, peer: &str) -> (Stream, Taker) {
        let shared = Arc::new(Shared::default());
        lock(&shared.state).granted = CREDIT_BYTES as i64;
        let taking = shared.clone();
        let taker = Arc::new(move |taken: Result<Frame, Error>| taking.take(taken));
        let chunk = (Vec::new(), 0);
        let stream = Stream {
            peer: peer.to_owned(),
            id,
            link,
            shared,
            chunk,
            read_bytes: 0,
            is_written: false,
            has_bytes: false,
            has_read_end: false,
            on_drop: OnDrop::Undecided,
        };
        (stream, taker)
    }

    /// Tells the peer that no more bytes come. Reading goes on.
    pub fn finish(&mut self) {
        if !std::mem::replace(&mut self.is_written, true) {
            self.link.send(&Frame::about(END, self.id));
        }
    }

    /// Lets a drop finish the stream, for a writer that takes it over. After an early return, the peer then
    /// takes a part for the whole.
    #[must_use]
    pub fn finish_on_drop(mut self) -> Stream {
        self.on_drop = OnDrop::Finish;
        self
    }

    /// Ends both directions. Unless you have called `finish`, the peer's reader gets an error.
    pub fn abort(mut self) {
        self.on_drop = OnDrop::Abort;
    }
}

impl Shared {
    fn take(&self, taken: Result<Frame, Error>) {
        let mut state = lock(&self.state);
        match taken {
            Ok(frame) if frame.op == DATA => state.chunks.push_back(frame.payload),
            Ok(frame) if frame.op == CREDIT => state.granted += i64::from(frame.number),
            Ok(frame) => state.is_read |= frame.op == END,
            Err(end) => state.end = Some(end),
        }
        self.changed.notify_all();
    }
}

impl Read for Stream {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        while self.chunk.1 == self.chunk.0.len() {
            let mut state = lock(&self.shared.state);
            if let Some(next) = state.chunks.pop_front() {
                self.read_bytes += HEAD_BYTES;
                self.chunk = (next, 0);
            } else if state.is_read {
                self.has_read_end = true;
                return Ok(0);
            } else if let Some(end) = &state.end {
                return Err(io::Error::new(io::ErrorKind::ConnectionReset, end.clone()));
            } else {
                drop(
                    self.shared
                        .changed
                        .wait(state)
                        .unwrap_or_else(PoisonError::into_inner),
                );
            }
        }
        let count = (&self.chunk.0[self.chunk.1..]).read(target)?;
        self.chunk.1 += count;
        self.read_bytes += count;
        if self.read_bytes >= CREDIT_BYTES / 4 {
            let number = std::mem::take(&mut self.read_bytes) as u32;
            self.link.send(&Frame {
                number,
                ..Frame::about(CREDIT, self.id)
            });
        }
        Ok(count)
    }
}

impl Write for Stream {
    /// Waits while the peer does not read.
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_written {
            return Err(io::Error::new(
                io::ErrorKind::BrokenPipe,
                "the stream is finished",
            ));
        }
        let payload = bytes[..bytes.len().min(CHUNK_BYTES)].to_vec();
        let count = payload.len();
        let frame = Frame {
            payload,
            ..Frame::about(DATA, self.id)
        };
        let mut state = lock(&self.shared.state);
        while state.granted <= 0 && state.end.is_none() {
            state = self
                .shared
                .changed
                .wait(state)
                .unwrap_or_else(PoisonError::into_inner);
        }
        if let Some(end) = &state.end {
            return Err(io::Error::new(io::ErrorKind::BrokenPipe, end.clone()));
        }
        state.granted -= frame.size() as i64;
        drop(state);
        self.link.send(&frame);
        self.has_bytes = true;
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        let is_open = !self.is_written && lock(&self.shared.state).end.is_none();
        match self.on_drop {
            _ if std::thread::panicking() => {}
            OnDrop::Finish => self.finish(),
            OnDrop::Undecided if self.has_read_end && !self.has_bytes => self.finish(),
            OnDrop::Undecided if self.has_bytes && is_open => warn_of_abort(),
            _ => {}
        }
        let is_over = self.is_written && lock(&self.shared.state).is_read;
        if self.link.remove(self.id) && !is_over {
            self.link.send(&Frame::about(CLOSE, self.id));
        }
    }
}

fn warn_of_abort() {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        // Unlike `eprintln!`, this cannot panic.
        let _ = writeln!(
            io::stderr(),
            "myelin: a stream was dropped after a write, so it is aborted; \
             call finish(), finish_on_drop() or abort() first"
        );
    });
}
