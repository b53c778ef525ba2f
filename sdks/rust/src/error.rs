use crate::frame::{Frame, FAIL};
use crate::json::{field, member, quote};
use std::fmt;
use std::time::Duration;

const RELEASE_DELAY_MAX: Duration = Duration::from_secs(24 * 3600);

/// An error with a code, which stays the same between versions. docs/reference/errors.md lists those of the
/// agent. This package adds `DOOR_CLOSED` (there is no agent, or not any more), `DOOR_PROTOCOL` (the other
/// side does not speak the protocol) and `DOOR_TOO_LARGE` (a message does not fit into a frame).
#[derive(Clone, Debug)]
pub struct Error {
    /// Such as `FABRIC_UNREACHABLE`.
    pub code: String,
    /// What is wrong, and often what to do about it.
    pub message: String,
    kind: &'static str,
    /// The JSON that the agent has sent, if it is the agent's error.
    fault: String,
    /// Set by [`Error::released`].
    pub(crate) delay: Option<Duration>,
}

impl Error {
    /// A handler returns it to refuse a message for a reason that the sender reads. Mail becomes a dead letter,
    /// and a job gets no further attempt.
    pub fn refused(reason: &str) -> Error {
        Error {
            kind: "fatal",
            ..Error::new("FABRIC_HANDLER_REFUSED", reason)
        }
    }

    /// A handler returns it if something else went wrong. The sender does not read why, and mail comes again.
    pub fn failed(reason: &str) -> Error {
        Error::new("PROGRAM", reason)
    }

    /// The handler of an inbox returns it to get the message again after the delay, which is at most a day. It
    /// does not count as an attempt.
    pub fn released(delay: Duration) -> Error {
        Error {
            delay: Some(delay.min(RELEASE_DELAY_MAX)),
            ..Error::failed("the handler has released the message")
        }
    }

    /// Tells the cases of one code apart. Most errors have none.
    pub fn reason(&self) -> Option<String> {
        field(&self.fault, "reason")
    }

    /// The JSON text of an object with the values that belong to the reason.
    pub fn data(&self) -> Option<&str> {
        member(&self.fault, "data")
    }

    pub(crate) fn new(code: &str, message: &str) -> Error {
        Error {
            code: code.to_owned(),
            message: message.to_owned(),
            kind: "recoverable",
            fault: String::new(),
            delay: None,
        }
    }

    pub(crate) fn closed(message: &str) -> Error {
        Error::new("DOOR_CLOSED", message)
    }

    pub(crate) fn outdated() -> Error {
        Error::new(
            "DOOR_PROTOCOL",
            "the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again",
        )
    }

    /// Whether the program has made it with [`Error::refused`], unlike a refusal that it passes on.
    pub(crate) fn is_final(&self) -> bool {
        self.kind == "fatal"
    }

    /// Reads the payload of a `fail` frame.
    pub(crate) fn read(payload: &[u8]) -> Error {
        let json = String::from_utf8_lossy(payload);
        match field(&json, "code") {
            Some(code) => Error {
                fault: json.to_string(),
                ..Error::new(&code, &field(&json, "message").unwrap_or_default())
            },
            None => Error::new("DOOR_PROTOCOL", "the agent sent an error without a code"),
        }
    }

    /// Answers the message with this number.
    pub(crate) fn frame(&self, number: u32) -> Frame {
        let (code, message) = (quote(&self.code), quote(&self.message));
        let fault = format!(
            "{{\"code\":{code},\"message\":{message},\"kind\":\"{}\"}}",
            self.kind
        );
        Frame {
            payload: fault.into_bytes(),
            ..Frame::about(FAIL, number)
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, target: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(target, "{}: {}", self.code, self.message)
    }
}

impl std::error::Error for Error {}
