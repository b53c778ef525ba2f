package myelin;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Values whose source begins when the agent is back. */
record PendingValues<T>(CompletableFuture<Values<T>> begun) implements Values<T> {
    @Override
    public boolean hasNext() {
        return source().hasNext();
    }

    @Override
    public T next() {
        return source().next();
    }

    @Override
    public void close() {
        if (!begun.cancel(false)) begun.thenAccept(Values::close);
    }

    private Values<T> source() {
        try {
            return begun.get();
        } catch (CancellationException error) {
            throw MyelinException.closed("the reading was stopped");
        } catch (ExecutionException error) {
            throw error.getCause() instanceof RuntimeException known ? known : new IllegalStateException(error.getCause());
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw MyelinException.closed("the thread was interrupted");
        }
    }
}
