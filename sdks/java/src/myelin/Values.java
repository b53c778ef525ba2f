package myelin;

import java.util.Iterator;

/**
 * Values that arrive one by one, for one loop in one thread. Their source runs only a little ahead of it. The loop waits
 * for each, and throws a {@link MyelinException} if the source fails. Closing stops the source, and works from any thread.
 */
public interface Values<T> extends Iterator<T>, Iterable<T>, AutoCloseable {
    @Override
    default Iterator<T> iterator() {
        return this;
    }

    /** A loop that still runs then throws DOOR_CLOSED, unless all values had arrived. */
    @Override
    void close();
}
