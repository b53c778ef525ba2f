package myelin;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.logging.Logger;

/** Gives each operation its link. If it has a socket, it replaces a link that has ended, and restores what was open. */
final class Reconnector {
    /** A listener or a worker. */
    interface Restorable {
        String name();

        /** Opens it on the link and waits for that, unless it is open or the program has closed it. */
        void restore(Link link);

        /** The program has closed the agent. */
        default void finish(MyelinException reason) {}
    }

    /** How long a new operation waits for an agent that is away. */
    private static final int RETURN_MS = 10_000;
    private static final int REDIAL_MS = 100;
    /** The pause before something that the agent has refused or ended is opened again. */
    private static final int RESTORE_MS = 1000;
    private static final Logger LOG = Logger.getLogger("myelin");

    final ExecutorService executor;
    final Drain drain = new Drain();
    /** Completes with the reason when the program closes the agent. */
    private final CompletableFuture<MyelinException> closed = new CompletableFuture<>();
    /** Null if the first link is the only one. */
    private final Path socket;
    private final Map<String, Object> limits;
    private final List<Restorable> registered = new CopyOnWriteArrayList<>();
    /** The reason that was logged last, by what was refused. */
    private final Map<Object, String> refusals = new ConcurrentHashMap<>();
    private final Queue<CompletableFuture<Link>> waiting = new ArrayDeque<>();
    private volatile Link current;
    /** It becomes current when it is restored. */
    private Link newest;

    Reconnector(Link first, Path socket, Map<String, Object> limits) {
        current = newest = first;
        executor = first.executor;
        this.socket = socket;
        this.limits = limits;
        if (isOn()) executor.execute(this::run);
    }

    boolean isOn() {
        return socket != null;
    }

    Link current() {
        return current;
    }

    /** Begins an operation once, as soon as there is a link. Operations that wait keep their order. */
    <T> CompletableFuture<T> on(Function<Link, CompletableFuture<T>> operation) {
        CompletableFuture<Link> reached = new CompletableFuture<>();
        CompletableFuture<T> result = new CompletableFuture<>();
        Link link;
        synchronized (this) {
            link = current;
            if (isOn() && link.failure() != null && !closed.isDone()) {
                link = null;
                reached.thenAccept(next -> {
                    if (!result.isDone()) forward(operation.apply(next), result);
                }).whenCompleteAsync((none, error) -> {
                    if (error != null) result.completeExceptionally(causeOf(error));
                }, executor);
                waiting.add(reached);
            }
        }
        if (link != null) return operation.apply(link);
        after(RETURN_MS).execute(() -> {
            synchronized (this) {
                if (!waiting.remove(reached)) return;
            }
            String message = "the agent at " + socket + " has ended, so nothing was sent; start it with \"myelin up\"";
            reached.completeExceptionally(new MyelinException("NODE_DAEMON_ABSENT", message, "recoverable"));
        });
        return result;
    }

    <T> CompletableFuture<T> call(String method, Map<String, Object> parameters, Function<Map<String, Object>, T> read) {
        return on(link -> link.call(method, parameters, read));
    }

    CompletableFuture<Map<String, Object>> call(String method, Map<String, Object> parameters) {
        return call(method, parameters, result -> result);
    }

    /** Repeats an operation that only reads, for as long as restarts of the agent interrupt it. */
    <T> CompletableFuture<T> resume(Function<Link, CompletableFuture<T>> read) {
        if (!isOn()) return on(read);
        CompletableFuture<T> result = new CompletableFuture<>();
        attempt(read, result);
        return result;
    }

    /** Whether the error says that the agent is away or shutting down, and this is waiting for it. */
    boolean isInterruption(Throwable error) {
        return isOn() && !closed.isDone() && causeOf(error) instanceof MyelinException known
                && (known.code().endsWith("_CLOSED") || known.code().equals("NODE_DAEMON_ABSENT"));
    }

    void register(Restorable one) {
        if (!isOn()) return;
        registered.add(one);
        if (closed.isDone()) one.finish(closed.join());
    }

    void unregister(Restorable one) {
        registered.remove(one);
        refusals.remove(one);
    }

    void close(MyelinException reason) {
        List<CompletableFuture<Link>> unsent;
        Link last;
        closed.complete(reason);
        synchronized (this) {
            last = newest;
            unsent = List.copyOf(waiting);
            waiting.clear();
        }
        last.close(reason);
        for (Restorable one : registered) one.finish(reason);
        registered.clear();
        for (CompletableFuture<Link> one : unsent) one.completeExceptionally(reason);
    }

    private <T> void attempt(Function<Link, CompletableFuture<T>> read, CompletableFuture<T> result) {
        if (result.isDone()) return;
        CompletableFuture<T> running = on(read);
        result.whenComplete((value, error) -> running.cancel(false));
        running.whenComplete((value, error) -> {
            if (error != null && isInterruption(error)) after(REDIAL_MS).execute(() -> attempt(read, result));
            else settle(result, value, error);
        });
    }

    private <T> void forward(CompletableFuture<T> running, CompletableFuture<T> result) {
        running.whenCompleteAsync((value, error) -> settle(result, value, error), executor);
        result.whenComplete((value, error) -> running.cancel(false));
    }

    private static <T> void settle(CompletableFuture<T> result, T value, Throwable error) {
        if (error != null) result.completeExceptionally(causeOf(error));
        else if (!result.complete(value) && value instanceof AutoCloseable unwanted) {
            try {
                unwanted.close();
            } catch (Exception ignored) {
                // The program has cancelled it, and waits for nothing.
            }
        }
    }

    private void run() {
        for (Link link = current; link != null; link = replace(link))
            while (!completes(link.ended, RESTORE_MS)) restore(link);
    }

    /** Returns null when the program has closed the agent. */
    private Link replace(Link lost) {
        if (closed.isDone()) return null;
        LOG.warning("the agent at " + socket + " has ended; reconnecting");
        Link link = null;
        while (link == null) {
            if (completes(closed, REDIAL_MS)) return null;
            link = reporting(this, "the connection", () -> redial(lost.program));
        }
        // First, so that the operations that wait find their handlers.
        restore(link);
        for (CompletableFuture<Link> next; (next = nextWaiting(link)) != null; ) next.complete(link);
        if (!link.agentId().equals(lost.agentId())) LOG.warning("the agent is back with another id, " + link.agentId());
        else if (link.failure() == null) LOG.info("the agent is back");
        return link;
    }

    private Link redial(String program) {
        Link link = Link.dial(socket, executor);
        synchronized (this) {
            newest = link;
        }
        if (closed.isDone()) link.close(closed.join());
        link.greet(limits, program);
        return link;
    }

    /** When none is left, new operations use the link at once. */
    private synchronized CompletableFuture<Link> nextWaiting(Link link) {
        if (!waiting.isEmpty() && link.failure() == null) return waiting.poll();
        current = link;
        return null;
    }

    private void restore(Link link) {
        for (Restorable one : registered) {
            reporting(one, one.name(), () -> {
                one.restore(link);
                return null;
            });
        }
    }

    /** Returns null after a failure, and logs a refusal once for as long as it stays the same. */
    private <T> T reporting(Object key, String name, Callable<T> open) {
        try {
            T opened = open.call();
            refusals.remove(key);
            return opened;
        } catch (Exception error) {
            String reason = causeOf(error).toString();
            if (!closed.isDone() && !isInterruption(error) && !reason.equals(refusals.put(key, reason)))
                LOG.severe("the agent refuses to restore " + name + "; trying again: " + reason);
            return null;
        }
    }

    private Executor after(int delayMs) {
        return CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, executor);
    }

    private static boolean completes(CompletableFuture<?> future, int limitMs) {
        try {
            future.get(limitMs, TimeUnit.MILLISECONDS);
            return true;
        } catch (Exception late) {
            return false;
        }
    }

    private static Throwable causeOf(Throwable error) {
        return error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    }
}
