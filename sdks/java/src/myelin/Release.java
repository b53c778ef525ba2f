package myelin;

import java.time.Duration;

/** The handler of an inbox throws it to get the message again later. It does not count as an attempt. */
public final class Release extends Exception {
    private static final long serialVersionUID = 1;
    private static final Duration DELAY_MAX = Duration.ofDays(1);
    final long delayMs;

    /** The delay is at most a day. */
    public Release(Duration delay) {
        super("the handler has released the message");
        delayMs = delay.isNegative() ? 0 : (delay.compareTo(DELAY_MAX) > 0 ? DELAY_MAX : delay).toMillis();
    }
}
