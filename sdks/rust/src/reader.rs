//! Reads mail, a group or a retained topic, and bounds the attempts of a handler that fails.

use crate::channel::OpenChannel;
use crate::frame::{self, Frame};
use crate::handling::{self, Source};
use crate::{json, quote, Agent, Error, Listener, Message, Signal};
use std::io::Write;
use std::sync::Arc;

/// An open inbox of mail, a group or a retained topic. Dropping it ends that.
///
/// Its handler acknowledges a message by returning `Ok`, or returns [`Error::released`] or [`Error::refused`].
/// After any other error or a panic, the message comes again, and after `attemptsMax` attempts it is a dead letter.
#[must_use = "the channel is closed when this is dropped"]
pub struct Reader {
    /// Cancelled with the reason when no more messages come, such as `TOPIC_UNKNOWN`.
    pub ended: Signal,
    pub(crate) listener: Listener,
}

impl Agent {
    /// Reads the messages of a group. The options are JSON, or empty: `attemptsMax` and `deadLetters`.
    pub fn group_inbox<F>(&self, group: &str, options: &str, handler: F) -> Result<Reader, Error>
    where
        F: Fn(&Message) -> Result<(), Error> + Send + 'static,
    {
        self.read((frame::READ, frame::GROUP), group, options, handler)
    }

    /// The same for a retained topic. Its further options are `from`, `name` and `after`.
    pub fn topic_inbox<F>(&self, topic: &str, options: &str, handler: F) -> Result<Reader, Error>
    where
        F: Fn(&Message) -> Result<(), Error> + Send + 'static,
    {
        self.read((frame::READ, frame::TOPIC), topic, options, handler)
    }

    /// Asks for one message at a time, because the agent counts each that it hands out as an attempt.
    pub(crate) fn read(
        &self,
        (op, flags): (u8, u8),
        source: &str,
        options: &str,
        handler: impl Fn(&Message) -> Result<(), Error> + Send + 'static,
    ) -> Result<Reader, Error> {
        let options = json::object(options, &[("credit", "1")])?;
        let is_restored = self.link.is_on();
        let taker_for = handling::in_order(is_restored, Source::Counted, move |message| {
            handler(message).map(|()| Vec::new())
        });
        let name = match op {
            frame::INBOX => "the inbox".to_owned(),
            _ => format!("the reader of {}", quote(source)),
        };
        let (ended, source) = (Signal::new(), source.to_owned());
        let ending = Arc::new((name.clone(), ended.clone()));
        let channel = OpenChannel::new(&self.link, name, ended.clone(), move |link| {
            let (messages, ending) = (taker_for(link), ending.clone());
            let taker = move |taken: Result<Frame, Error>| match taken {
                Err(reason) => end(&ending.0, &ending.1, reason, is_restored),
                frame => messages(frame),
            };
            let opening = Frame {
                flags,
                ..Frame::new(op, "", &source, &options, &[])
            };
            Ok(link.operate(opening, Some(Arc::new(taker)))?.id)
        })?;
        let listener = Listener {
            _channel: channel,
            outer: None,
        };
        Ok(Reader { ended, listener })
    }
}

/// A reader outlives the end of its agent if it is restored, but no other error.
fn end(name: &str, ended: &Signal, reason: Error, is_restored: bool) {
    let has_failed = !reason.code.ends_with("_CLOSED");
    if has_failed {
        let _ = writeln!(
            std::io::stderr(),
            "myelin: the agent has ended {name}: {reason}"
        );
    }
    if has_failed || !is_restored {
        ended.abort(reason);
    }
}
