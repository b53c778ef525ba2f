//! The first phase of closing: the program takes no more work, and what it has begun ends.

use crate::link::{lock, Link};
use crate::{json, Error, Signal};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long dropping an agent or a worker waits for running handlers and jobs.
pub const DRAIN_DEFAULT: Duration = Duration::from_secs(10);
/// The time that the agent gets after a drain, to pass on the last results.
const REPORTS_MAX: Duration = Duration::from_secs(3);

#[derive(Default)]
pub struct Drain {
    /// Whether it has begun, and how many messages were taken and are not handled.
    state: Mutex<(bool, usize)>,
    changed: Condvar,
}

/// Counts a message until it is dropped.
pub struct Admitted(Arc<Link>);

impl Admitted {
    /// None if the program is closing.
    pub fn new(link: &Arc<Link>) -> Option<Admitted> {
        let (has_begun, open) = &mut *lock(&link.drain.state);
        (!*has_begun).then(|| {
            *open += 1;
            Admitted(link.clone())
        })
    }
}

impl Drop for Admitted {
    fn drop(&mut self) {
        lock(&self.0.drain.state).1 -= 1;
        self.0.drain.changed.notify_all();
    }
}

impl Drain {
    pub fn has_begun(&self) -> bool {
        lock(&self.state).0
    }
}

/// Waits at most this long for the handlers and jobs of a link.
pub fn drain(link: &Link, limit: Duration) {
    let started = Instant::now();
    lock(&link.drain.state).0 = true;
    let workers = lock(&link.workers).clone();
    std::thread::scope(|threads| {
        for (_, about) in workers.iter().filter(|(id, _)| link.has(*id)) {
            threads.spawn(move || drop(drain_worker(link, about, limit)));
        }
    });
    let left = limit.saturating_sub(started.elapsed());
    let is_busy = |state: &mut (bool, usize)| state.1 > 0 && link.is_open();
    let waited = link
        .drain
        .changed
        .wait_timeout_while(lock(&link.drain.state), left, is_busy);
    drop(waited.unwrap_or_else(PoisonError::into_inner));
}

/// `about` has the parameters that name the worker.
pub fn drain_worker(link: &Link, about: &str, limit: Duration) -> Result<(), Error> {
    let parameters = json::object(about, &[("drainMs", &limit.as_millis().to_string())])?;
    let mut signal = Signal::new();
    signal.deadline = Instant::now().checked_add(limit.saturating_add(REPORTS_MAX));
    link.call("job-drain", &parameters, Some(&signal)).map(drop)
}
