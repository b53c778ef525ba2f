package myelin;

import java.util.function.Consumer;

/** Answers requests with any number of values. */
@FunctionalInterface
public interface StreamedHandler {
    /**
     * Passes the values to the consumer. That waits while the caller does not read, and throws the reason of the
     * signal once the request is cancelled. The values for a message are dropped.
     */
    void handle(Message message, Consumer<byte[]> values) throws Exception;
}
