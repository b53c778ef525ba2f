//! The channel of a listener or worker, which has a new number on each link.

use crate::frame::{self, Frame};
use crate::link::{lock, Link};
use crate::reconnect::Reconnector;
use crate::{Error, Signal};
use std::sync::{Arc, Mutex};

type Open = Box<dyn Fn(&Arc<Link>) -> Result<u32, Error> + Send + Sync>;

/// Dropping it closes the channel.
pub struct OpenChannel {
    links: Arc<Reconnector>,
    slot: Arc<Slot>,
}

struct Slot {
    /// The link and the number. None when the channel is not to be restored.
    open: Mutex<Option<(Arc<Link>, u32)>>,
    /// Cancelled when the agent is dropped while it would restore the channel, or has ended a reader for good.
    finished: Signal,
}

/// What the reconnector has of a channel. It owns the handler.
pub struct Restorable {
    pub name: String,
    /// The reason that was reported last.
    pub refusal: Mutex<String>,
    open: Open,
    slot: Arc<Slot>,
}

impl OpenChannel {
    /// `open` returns the number of the channel on a link.
    pub fn new(
        links: &Arc<Reconnector>,
        name: String,
        finished: Signal,
        open: impl Fn(&Arc<Link>) -> Result<u32, Error> + Send + Sync + 'static,
    ) -> Result<OpenChannel, Error> {
        let link = links.reach(None)?;
        let id = open(&link)?;
        let slot = Arc::new(Slot {
            open: Mutex::new(Some((link, id))),
            finished,
        });
        links.register(Restorable {
            name,
            refusal: Mutex::default(),
            open: Box::new(open),
            slot: slot.clone(),
        });
        Ok(OpenChannel {
            links: links.clone(),
            slot,
        })
    }

    /// Ends the restoring, and leaves it to the caller to [`close`] the channel.
    pub fn take(&self) -> Option<(Arc<Link>, u32)> {
        let open = lock(&self.slot.open).take();
        self.links.prune();
        open
    }
}

impl Drop for OpenChannel {
    fn drop(&mut self) {
        if let Some((link, id)) = self.take() {
            close(&link, id);
        }
    }
}

pub fn close(link: &Link, id: u32) {
    if link.remove(id) {
        link.send(&Frame::about(frame::CLOSE, id));
    }
}

impl Restorable {
    pub fn is_wanted(&self) -> bool {
        lock(&self.slot.open).is_some()
    }

    /// Opens it on the link, unless it is open or the program has closed it.
    pub fn restore(&self, link: &Arc<Link>) -> Result<(), Error> {
        if self.slot.finished.check().is_err() {
            return Ok(());
        }
        let before = lock(&self.slot.open).clone();
        if before.map_or(true, |(old, id)| Arc::ptr_eq(&old, link) && link.has(id)) {
            return Ok(());
        }
        let id = (self.open)(link)?;
        let replaced = lock(&self.slot.open)
            .as_mut()
            .map(|open| std::mem::replace(open, (link.clone(), id)));
        if replaced.is_none() {
            close(link, id);
        }
        Ok(())
    }

    pub fn finish(&self, reason: Error) {
        self.slot.finished.abort(reason);
    }
}
