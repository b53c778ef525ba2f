//! The connection with an agent. One thread reads it; every other thread may write.

use crate::drain::Drain;
use crate::frame::{self, Frame};
use crate::{field, items, member, Error, Signal};
use std::collections::HashMap;
use std::io::{BufReader, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::mpsc::{channel, Sender};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

/// Takes the frames of a channel or stream. The last thing that it gets is the end. It must not wait.
pub type Taker = Arc<dyn Fn(Result<Frame, Error>) + Send + Sync>;

/// Gets the answer to an operation, or the reason why nothing waits for it any more.
type Answered = Sender<Result<Frame, Error>>;

pub struct Link {
    /// Cancelled when the connection has ended.
    pub ended: Signal,
    /// The channels of workers, with the parameters that name each. Some may have ended.
    pub workers: Mutex<Vec<(u32, String)>>,
    pub drain: Drain,
    /// What the agent calls this program. The next link repeats it.
    pub program: Mutex<String>,
    state: Mutex<State>,
    /// Tells that the window or the end has changed.
    changed: Condvar,
    output: Mutex<Box<dyn Write + Send>>,
}

struct State {
    last_id: u32,
    window: i64,
    answers: HashMap<u32, Answered>,
    takers: HashMap<u32, Taker>,
    end: Option<Error>,
}

/// A panic elsewhere leaves nothing half done under these locks.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Link {
    pub fn open(
        input: impl Read + Send + 'static,
        output: impl Write + Send + 'static,
    ) -> Arc<Link> {
        let state = State {
            last_id: 0,
            window: 1,
            answers: HashMap::new(),
            takers: HashMap::new(),
            end: None,
        };
        let output: Box<dyn Write + Send> = Box::new(output);
        let link = Arc::new(Link {
            ended: Signal::new(),
            workers: Mutex::default(),
            drain: Drain::default(),
            program: Mutex::default(),
            state: Mutex::new(state),
            changed: Condvar::new(),
            output: Mutex::new(output),
        });
        let reading = link.clone();
        std::thread::spawn(move || reading.read(BufReader::with_capacity(1 << 16, input)));
        link
    }

    pub fn dial(socket: &Path) -> Result<Arc<Link>, Error> {
        let connect = || {
            let stream = UnixStream::connect(socket)?;
            Ok((stream.try_clone()?, stream))
        };
        let (input, output) =
            connect().map_err(|error: std::io::Error| Error::closed(&error.to_string()))?;
        Ok(Link::open(input, Closing(output)))
    }

    /// Sends hello with these options, and returns the agent id. If that fails, the link is closed.
    pub fn greet(&self, options: &str, program: &str) -> Result<String, Error> {
        let hello = Frame::new(frame::HELLO, "", program, options, &[]);
        let greeted = self.operate(hello, None).and_then(|answer| {
            let greeting = String::from_utf8_lossy(&answer.payload);
            let window = field(&greeting, "windowBytes").and_then(|bytes| bytes.parse().ok());
            let invalid = || Error::new("DOOR_PROTOCOL", "the agent sent an invalid greeting");
            self.grant(window.ok_or_else(invalid)?);
            let extensions = items(member(&greeting, "extensions").unwrap_or_default());
            if !extensions.contains(&"\"read\"") {
                return Err(Error::outdated());
            }
            *lock(&self.program) = field(&greeting, "program").unwrap_or_default();
            Ok(answer.peer)
        });
        if let Err(error) = &greeted {
            self.close(error.clone());
        }
        greeted
    }

    pub fn is_open(&self) -> bool {
        lock(&self.state).end.is_none()
    }

    /// Sends an operation and waits for the answer. The taker is open from before the frame leaves.
    pub fn operate(&self, frame: Frame, taker: Option<Taker>) -> Result<Frame, Error> {
        self.operate_until(frame, taker, None)
    }

    /// The same for a request or method, which the signal stops.
    pub fn operate_until(
        &self,
        mut frame: Frame,
        taker: Option<Taker>,
        signal: Option<&Signal>,
    ) -> Result<Frame, Error> {
        signal.map_or(Ok(()), Signal::check)?;
        let (answered, answer) = channel();
        self.begin(&mut frame, taker, Some(answered.clone()))?;
        let _watch =
            signal.map(|signal| signal.watch(move |reason| drop(answered.send(Err(reason)))));
        match answer.recv() {
            Ok(Ok(answer)) if answer.op == frame::FAIL => Err(Error::read(&answer.payload)),
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(reason)) => {
                self.stop(&frame.stop());
                Err(reason)
            }
            Err(_) => Err(Error::closed("the agent has gone")),
        }
    }

    /// Calls a method with JSON.
    pub fn call(
        &self,
        method: &str,
        parameters: &str,
        signal: Option<&Signal>,
    ) -> Result<String, Error> {
        let frame = Frame::new(frame::CALL, "", method, "", parameters.as_bytes());
        Ok(self.operate_until(frame, None, signal)?.text())
    }

    /// Sends an operation, and sets its number. If nothing waits for the answer, the taker gets it.
    pub fn begin(
        &self,
        frame: &mut Frame,
        taker: Option<Taker>,
        answered: Option<Answered>,
    ) -> Result<(), Error> {
        frame.check()?;
        self.spend(frame.size() as i64)?;
        // Numbers rise on the wire.
        let mut output = lock(&self.output);
        let mut state = lock(&self.state);
        if let Some(end) = &state.end {
            return Err(end.clone());
        }
        state.last_id = state.last_id % (i32::MAX as u32) + 1;
        frame.id = state.last_id;
        state
            .answers
            .extend(answered.map(|answered| (frame.id, answered)));
        state.takers.extend(taker.map(|taker| (frame.id, taker)));
        drop(state);
        // If it fails, the reader finds out why.
        let _ = output
            .write_all(&frame.encode())
            .and_then(|()| output.flush());
        Ok(())
    }

    /// Forgets an operation, and sends the frame that stops it if it is still open.
    pub fn stop(&self, stop: &Frame) {
        let was_waiting = lock(&self.state).answers.remove(&stop.id).is_some();
        if self.remove(stop.id) || was_waiting {
            self.send(stop);
        }
    }

    /// Waits until the window has room.
    fn spend(&self, bytes: i64) -> Result<(), Error> {
        let mut state = lock(&self.state);
        while state.window <= 0 && state.end.is_none() {
            state = self
                .changed
                .wait(state)
                .unwrap_or_else(PoisonError::into_inner);
        }
        state.window -= bytes;
        state.end.clone().map_or(Ok(()), Err)
    }

    /// Sends a frame that needs no answer. After the end, it does nothing.
    pub fn send(&self, frame: &Frame) {
        let mut output = lock(&self.output);
        if lock(&self.state).end.is_none() {
            let _ = output
                .write_all(&frame.encode())
                .and_then(|()| output.flush());
        }
    }

    pub fn grant(&self, bytes: i64) {
        lock(&self.state).window += bytes;
        self.changed.notify_all();
    }

    pub fn add(&self, id: u32, taker: Taker) {
        lock(&self.state).takers.insert(id, taker);
    }

    pub fn has(&self, id: u32) -> bool {
        lock(&self.state).takers.contains_key(&id)
    }

    /// The agent takes a worker that ends with its connection for lost.
    pub fn close_workers(&self) {
        let workers = std::mem::take(&mut *lock(&self.workers));
        for (id, _) in workers.into_iter().filter(|(id, _)| self.has(*id)) {
            self.send(&Frame::about(frame::CLOSE, id));
        }
    }

    /// Returns whether it was open.
    pub fn remove(&self, id: u32) -> bool {
        // Its handler may own something that needs the lock when it is dropped.
        let taker = lock(&self.state).takers.remove(&id);
        taker.is_some()
    }

    /// Ends the connection. The first reason counts.
    pub fn close(&self, reason: Error) {
        let (reason, answers, takers) = {
            let mut state = lock(&self.state);
            (
                state.end.get_or_insert(reason).clone(),
                std::mem::take(&mut state.answers),
                std::mem::take(&mut state.takers),
            )
        };
        for answered in answers.into_values() {
            let _ = answered.send(Err(reason.clone()));
        }
        self.changed.notify_all();
        self.ended.abort(reason.clone());
        for taker in takers.into_values() {
            taker(Err(reason.clone()));
        }
        *lock(&self.output) = Box::new(std::io::sink());
    }

    fn read(self: &Arc<Link>, mut input: impl Read) {
        let mut reason = None;
        loop {
            match Frame::read(&mut input) {
                // Without a number, the agent says why it ends the connection.
                Ok(frame) if frame.op == frame::FAIL && frame.id == 0 => {
                    reason = Some(Error::read(&frame.payload))
                }
                Ok(frame) => self.take(frame),
                Err(error) => return self.close(reason.unwrap_or(error)),
            }
        }
    }

    fn take(self: &Arc<Link>, frame: Frame) {
        if frame.op == frame::CREDIT && frame.id == 0 {
            return self.grant(i64::from(frame.number));
        }
        let mut state = lock(&self.state);
        if frame.op == frame::ANSWER || frame.op == frame::FAIL {
            if let Some(answered) = state.answers.remove(&frame.id) {
                drop(state);
                if frame.op == frame::FAIL {
                    self.remove(frame.id);
                }
                let _ = answered.send(Ok(frame));
                return;
            }
        }
        let id = if frame.op == frame::STREAM {
            frame.number
        } else {
            frame.id
        };
        let taker = match frame.op {
            frame::FAIL | frame::CLOSE => state.takers.remove(&id),
            _ => state.takers.get(&id).cloned(),
        };
        drop(state);
        match (taker, frame.op) {
            (None, _) => self.decline(&frame),
            (Some(taker), frame::FAIL) => taker(Err(Error::read(&frame.payload))),
            (Some(taker), frame::CLOSE) => {
                // For values that are followed, this is the clean end.
                taker(Ok(frame));
                taker(Err(Error::closed("the other side has ended it")))
            }
            (Some(taker), _) => taker(Ok(frame)),
        }
    }

    /// Answers what has met the end of its channel. Only other threads write, as the reader must not wait.
    fn decline(self: &Arc<Link>, frame: &Frame) {
        let answer = match frame.op {
            frame::STREAM => Frame::about(frame::CLOSE, frame.id),
            frame::MESSAGE | frame::REQUEST if frame.number != 0 => {
                Error::failed("the program has stopped listening").frame(frame.number)
            }
            _ => return,
        };
        let link = self.clone();
        std::thread::spawn(move || link.send(&answer));
    }
}

/// The writing half of a socket. Closing it also ends the reading half, which another thread uses.
struct Closing(UnixStream);

impl Write for Closing {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.0.flush()
    }
}

impl Drop for Closing {
    fn drop(&mut self) {
        let _ = self.0.shutdown(Shutdown::Both);
    }
}
