use crate::link::lock;
use crate::Error;
use std::collections::HashMap;
use std::sync::{mpsc, Arc, Mutex};
use std::time::{Duration, Instant};

/// Says that a result is not wanted any more. A handler gets one, and a caller passes one to cancel what it waits
/// for. Clones stand for the same signal.
#[derive(Clone, Default)]
pub struct Signal {
    state: Arc<Mutex<State>>,
    pub(crate) deadline: Option<Instant>,
}

#[derive(Default)]
struct State {
    reason: Option<Error>,
    last_watch: u64,
    watches: HashMap<u64, Box<dyn FnOnce(Error) + Send>>,
}

/// Dropping it ends the watch.
pub(crate) struct Watch(Signal, u64);

impl Signal {
    /// A signal that is not cancelled.
    pub fn new() -> Signal {
        Signal::default()
    }

    /// Cancels it, with the code `SESSION_REQUEST_CANCELLED`.
    pub fn cancel(&self) {
        self.abort(Error::new(
            "SESSION_REQUEST_CANCELLED",
            "the program has cancelled it",
        ));
    }

    /// Fails with the reason once it is cancelled, so `signal.check()?` ends a handler.
    pub fn check(&self) -> Result<(), Error> {
        lock(&self.state).reason.clone().map_or(Ok(()), Err)
    }

    /// Sleeps, but fails with the reason as soon as it is cancelled.
    pub fn sleep(&self, duration: Duration) -> Result<(), Error> {
        let (cancelled, reason) = mpsc::channel();
        let _watch = self.watch(move |why| drop(cancelled.send(why)));
        reason.recv_timeout(duration).map_or(Ok(()), Err)
    }

    /// When the caller of a request stops waiting. The signal is cancelled then.
    pub fn deadline(&self) -> Option<Instant> {
        self.deadline
    }

    /// The first reason counts.
    pub(crate) fn abort(&self, reason: Error) {
        let mut state = lock(&self.state);
        let reason = state.reason.get_or_insert(reason).clone();
        let watches = std::mem::take(&mut state.watches);
        drop(state);
        for tell in watches.into_values() {
            tell(reason.clone());
        }
    }

    /// The function may run in the thread that reads the connection, so it must not wait.
    pub(crate) fn watch(&self, tell: impl FnOnce(Error) + Send + 'static) -> Watch {
        let mut state = lock(&self.state);
        state.last_watch += 1;
        let (number, reason) = (state.last_watch, state.reason.clone());
        state.watches.insert(number, Box::new(tell));
        drop(state);
        if let Some(reason) = reason {
            self.abort(reason);
        }
        Watch(self.clone(), number)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        let _tell = lock(&self.0.state).watches.remove(&self.1);
    }
}
