package myelin;

import java.util.Map;

/**
 * A message that has arrived for this program.
 *
 * @param peer agent id of the sender
 * @param type message type, or topic
 * @param details of mail, groups and retained topics, such as id, topic, cursor, attempts and gap
 * @param signal has the deadline of a request, and is cancelled when its caller cancels or dies
 */
public record Message(String peer, String type, byte[] payload, boolean isRequest, Map<String, Object> details, Signal signal) {
    /** A message that is never cancelled. */
    public Message(String peer, String type, byte[] payload, boolean isRequest, Map<String, Object> details) {
        this(peer, type, payload, isRequest, details, new Signal(null));
    }
}
