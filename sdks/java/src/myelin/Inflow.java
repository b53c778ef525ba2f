package myelin;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The values of a streamed answer or of a method that streams. Their credit bounds those that wait here. */
final class Inflow<T> implements Values<T>, Link.Entry {
    /** How far a handler or method may run ahead of its reader. */
    private static final int CREDIT_BYTES = 64 * 1024;

    private final Link link;
    private final Link.Operation operation;
    private final Function<Frame, T> read;
    private final Queue<Frame> frames = new ArrayDeque<>();
    private boolean isOver;
    private MyelinException failure;
    private int takenBytes;

    private Inflow(Link link, Frame first, Function<Frame, T> read) {
        this.link = link;
        this.operation = new Link.Operation(first, this);
        this.read = read;
    }

    static Values<Answer> request(Link link, String peer, String type, byte[] payload, Map<String, Object> options) {
        String written = Json.write(Json.with(options, "credit", CREDIT_BYTES));
        Frame first = new Frame(Frame.REQUEST, Frame.STREAMED, 0, 0, peer, type, written, payload);
        Inflow<Answer> inflow = new Inflow<>(link, first, Frame::answer);
        link.begin(inflow.operation).whenComplete((none, error) -> inflow.end((MyelinException) error));
        return inflow;
    }

    static <T> CompletableFuture<T> follow(
            Link link, String method, Map<String, Object> parameters, Function<Values<Map<String, Object>>, T> use) {
        byte[] payload = Frame.method(Frame.FOLLOW, method, parameters).payload();
        Frame first = Frame.of(Frame.FOLLOW, "", method, Map.of("credit", CREDIT_BYTES), payload);
        Inflow<Map<String, Object>> inflow = new Inflow<>(link, first, Frame::result);
        return link.stoppable(inflow.operation, begun -> use.apply(inflow));
    }

    @Override
    public synchronized boolean hasNext() {
        try {
            while (frames.isEmpty() && !isOver) wait();
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw MyelinException.closed("the thread was interrupted");
        }
        if (frames.isEmpty() && failure != null) throw failure;
        return !frames.isEmpty();
    }

    @Override
    public T next() {
        Frame first;
        boolean isOpen;
        synchronized (this) {
            if (!hasNext()) throw new NoSuchElementException();
            first = frames.remove();
            isOpen = !isOver;
        }
        takenBytes += first.size();
        if (isOpen && takenBytes >= CREDIT_BYTES / 4) {
            link.send(Frame.about(Frame.CREDIT, first.id(), takenBytes, Frame.EMPTY));
            takenBytes = 0;
        }
        return read.apply(first);
    }

    @Override
    public void close() {
        link.stop(operation);
        synchronized (this) {
            if (!isOver) frames.clear();
            end(MyelinException.closed("the reading was stopped"));
        }
    }

    @Override
    public void take(Frame frame) {
        if (frame.op() == Frame.ANSWER) {
            link.remove(frame.id());
            end(null);
        } else if (frame.op() == Frame.PART || frame.op() == Frame.MESSAGE) {
            synchronized (this) {
                if (!isOver) frames.add(frame);
                notifyAll();
            }
        }
    }

    @Override
    public synchronized void end(MyelinException reason) {
        if (isOver) return;
        isOver = true;
        failure = reason;
        notifyAll();
    }
}
