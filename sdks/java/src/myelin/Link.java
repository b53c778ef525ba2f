package myelin;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;

/**
 * The connection with an agent. One thread reads and another writes, so neither waits for a program, and a
 * program that is interrupted does not close the connection.
 */
final class Link {
    /** Something that is open under a number: a listener, a stream, values, or a request that is handled. */
    interface Entry {
        void take(Frame frame);

        /** No more frames come. The reason is null if the agent has closed it. */
        void end(MyelinException reason);
    }

    /** What was sent, or waits for the window. Its future gets the answer. */
    static final class Operation {
        final CompletableFuture<Frame> answer = new CompletableFuture<>();
        private final Frame frame;
        private final Entry opened;
        private int id;

        Operation(Frame frame, Entry opened) {
            this.frame = frame;
            this.opened = opened;
        }
    }

    private static final Frame LAST = Frame.about(0, 0);

    final ExecutorService executor;
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile String agentId;
    /** What the agent calls this program. The next link repeats it. */
    volatile String program = "";
    private final ReadableByteChannel input;
    private final WritableByteChannel output;
    private final BlockingQueue<Frame> writing = new LinkedBlockingQueue<>();
    private final Map<Integer, CompletableFuture<Frame>> answers = new HashMap<>();
    private final Map<Integer, Entry> entries = new HashMap<>();
    /** The entries that are workers. Some may have ended. */
    private final List<Integer> workers = new ArrayList<>();
    /** Operations that wait for the window. */
    private final Queue<Operation> waiting = new ArrayDeque<>();
    private long window = 1;
    private int lastId;
    /** Why the connection has ended. */
    private MyelinException end;

    Link(ReadableByteChannel input, WritableByteChannel output, ExecutorService executor) {
        this.executor = executor;
        this.input = input;
        this.output = output;
        executor.execute(this::read);
        executor.execute(this::write);
    }

    /** The links of one agent share these. A thread ends after a minute without work. */
    static ExecutorService newThreads() {
        return Executors.newCachedThreadPool(task -> {
            Thread thread = new Thread(task, "myelin");
            thread.setDaemon(true);
            return thread;
        });
    }

    static Link dial(Path socket, ExecutorService executor) {
        try {
            SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
            try {
                channel.connect(UnixDomainSocketAddress.of(socket));
            } catch (IOException error) {
                channel.close();
                throw error;
            }
            return new Link(channel, channel, executor);
        } catch (IOException error) {
            throw MyelinException.closed(socket + ": " + error.getMessage());
        }
    }

    /** Waits for the answer to hello. If that fails, the link is closed. */
    void greet(Map<String, Object> limits, String earlier) {
        Map<String, Object> options = Json.object("version", 1);
        options.putAll(limits);
        try {
            Frame answer = operate(Frame.of(Frame.HELLO, "", earlier, options, Frame.EMPTY), null).join();
            Map<?, ?> greeting = (Map<?, ?>) Json.read(answer.payload());
            agentId = (String) greeting.get("agent");
            if (greeting.get("program") instanceof String id) program = id;
            if (!(greeting.get("extensions") instanceof List<?> names && names.contains("read"))) throw MyelinException.outdated();
            openWindow(((Number) greeting.get("windowBytes")).longValue());
        } catch (RuntimeException error) {
            close(MyelinException.closed("the connection is closed"));
            throw error instanceof CompletionException ? (MyelinException) error.getCause() : error;
        }
    }

    String agentId() {
        return agentId;
    }

    /** Sends an operation. The entry is open from before it leaves, and the answer has its number. */
    CompletableFuture<Frame> operate(Frame frame, Entry opened) {
        return begin(new Operation(frame, opened));
    }

    /** The same for a request or method, which is stopped if the program cancels or completes the result. */
    <T> CompletableFuture<T> stoppable(Operation operation, Function<Frame, T> read) {
        CompletableFuture<T> result = new CompletableFuture<>();
        begin(operation).thenApply(read).whenComplete((value, error) -> {
            if (error != null) result.completeExceptionally(error);
            else if (!result.complete(value)) stop(operation);
        });
        result.whenComplete((value, error) -> {
            if (error != null || !operation.answer.isDone()) stop(operation);
        });
        return result;
    }

    CompletableFuture<Map<String, Object>> call(String method, Map<String, Object> parameters) {
        return call(method, parameters, result -> result);
    }

    <T> CompletableFuture<T> call(String method, Map<String, Object> parameters, Function<Map<String, Object>, T> read) {
        try {
            return stoppable(new Operation(Frame.method(Frame.CALL, method, parameters), null), read.compose(Frame::result));
        } catch (MyelinException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    CompletableFuture<Frame> begin(Operation operation) {
        try {
            operation.frame.encodeHead();
        } catch (MyelinException error) {
            return CompletableFuture.failedFuture(error);
        }
        synchronized (this) {
            if (end != null) return CompletableFuture.failedFuture(end);
            waiting.add(operation);
            sendWaiting();
        }
        return operation.answer;
    }

    /** Ends a request or method early. */
    synchronized void stop(Operation operation) {
        if (waiting.remove(operation)) return;
        boolean isOpen = answers.remove(operation.id) != null | entries.remove(operation.id) != null;
        if (isOpen) send(Frame.about(operation.frame.op() == Frame.REQUEST ? Frame.CANCEL : Frame.CLOSE, operation.id));
    }

    synchronized void openWindow(long bytes) {
        window += bytes;
        sendWaiting();
    }

    private void sendWaiting() {
        while (window > 0 && !waiting.isEmpty()) {
            Operation next = waiting.poll();
            lastId = lastId == Integer.MAX_VALUE ? 1 : lastId + 1;
            next.id = lastId;
            // The end of a streamed answer has to follow its values.
            if ((next.frame.flags() & Frame.STREAMED) == 0) answers.put(lastId, next.answer);
            if (next.opened != null) entries.put(lastId, next.opened);
            if (next.frame.op() == Frame.FOLLOW && next.frame.type().equals("job-work")) {
                workers.retainAll(entries.keySet());
                workers.add(lastId);
            }
            window -= next.frame.size();
            writing.add(next.frame.withId(lastId));
        }
    }

    /** Sends a frame that needs no answer. After the end of the connection, it does nothing. */
    synchronized void send(Frame frame) {
        if (end == null) writing.add(frame);
    }

    synchronized Entry remove(int id) {
        return entries.remove(id);
    }

    synchronized boolean has(int id) {
        return entries.containsKey(id);
    }

    synchronized void add(int id, Entry entry) {
        entries.put(id, entry);
    }

    synchronized MyelinException failure() {
        return end;
    }

    /** Ends the connection. The first reason counts. */
    void close(MyelinException reason) {
        List<CompletableFuture<Frame>> unanswered;
        List<Entry> opened;
        synchronized (this) {
            if (end != null) return;
            // The agent takes a worker that ends with its connection for lost.
            for (int id : workers) if (entries.containsKey(id)) writing.add(Frame.about(Frame.CLOSE, id));
            end = reason;
            unanswered = new ArrayList<>(answers.values());
            opened = new ArrayList<>(entries.values());
            for (Operation one : waiting) {
                unanswered.add(one.answer);
                if (one.opened != null) opened.add(one.opened);
            }
            answers.clear();
            waiting.clear();
            entries.clear();
            // What stands before it still leaves.
            writing.add(LAST);
        }
        for (Entry one : opened) one.end(reason);
        ended.complete(null);
        for (CompletableFuture<Frame> one : unanswered) executor.execute(() -> one.completeExceptionally(reason));
    }

    private void write() {
        try (output) {
            for (Frame frame = writing.take(); frame != LAST; frame = writing.take()) {
                for (ByteBuffer bytes : new ByteBuffer[] {frame.encodeHead(), ByteBuffer.wrap(frame.payload())})
                    while (bytes.hasRemaining()) output.write(bytes);
            }
        } catch (IOException | InterruptedException error) {
            // The reader finds out why.
        }
    }

    private void read() {
        MyelinException reason = null;
        try (input) {
            while (true) {
                Frame frame = Frame.read(input);
                // Without a number, the agent says why it ends the connection.
                if (frame.op() == Frame.FAIL && frame.id() == 0) reason = MyelinException.of(frame);
                else take(frame);
            }
        } catch (IOException error) {
            close(reason != null ? reason : MyelinException.closed("the agent has gone"));
        } catch (MyelinException error) {
            close(error);
        }
    }

    private void take(Frame frame) {
        CompletableFuture<Frame> answer = null;
        Entry opened;
        synchronized (this) {
            if (frame.op() == Frame.CREDIT && frame.id() == 0) {
                openWindow(frame.number());
                return;
            }
            if (frame.op() == Frame.ANSWER || frame.op() == Frame.FAIL) answer = answers.remove(frame.id());
            opened = entries.get(frame.op() == Frame.STREAM ? frame.number() : frame.id());
        }
        if (answer != null) complete(answer, frame);
        else if (frame.op() == Frame.CLOSE || frame.op() == Frame.FAIL) {
            remove(frame.id());
            if (opened != null) opened.end(frame.op() == Frame.FAIL ? MyelinException.of(frame) : null);
        } else if (opened != null) opened.take(frame);
        else if (frame.op() == Frame.STREAM) send(Frame.about(Frame.CLOSE, frame.id()));
        else if (frame.number() != 0 && (frame.op() == Frame.MESSAGE || frame.op() == Frame.REQUEST)) {
            byte[] reason = MyelinException.encode(new Exception("the program has stopped listening"));
            send(Frame.about(Frame.FAIL, frame.number(), 0, reason));
        }
    }

    /** What depends on the answer may wait for others, so it does not run in the thread that reads them. */
    private void complete(CompletableFuture<Frame> answer, Frame frame) {
        if (frame.op() == Frame.FAIL) {
            remove(frame.id());
            executor.execute(() -> answer.completeExceptionally(MyelinException.of(frame)));
        } else executor.execute(() -> answer.complete(frame));
    }
}
