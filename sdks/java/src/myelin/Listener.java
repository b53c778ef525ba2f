package myelin;

/** An open channel, on which messages or streams arrive. Close it to end that. */
public final class Listener implements AutoCloseable {
    private final Runnable closing;

    Listener(Runnable closing) {
        this.closing = closing;
    }

    @Override
    public void close() {
        closing.run();
    }
}
