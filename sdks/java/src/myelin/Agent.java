package myelin;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * An agent that identifies itself, finds others and talks to them, encrypted from end to end. The work is done
 * in another process, the command myelin. Operations return at once; their futures fail with a
 * {@link MyelinException}. Their options are those of docs/reference/sdk-protocol.md. Cancelling the future of a
 * request or call cancels that operation.
 */
public final class Agent implements AutoCloseable {
    /**
     * An agent ends by itself once its last messages have arrived or stand still.
     * A full queue takes this long at the minimum rate.
     */
    private static final int EXIT_SECONDS_MAX = 1200;

    private static final byte[] EMPTY = new byte[0];

    private final Link link;
    /** The agent that this program has started, or null. */
    private final Process process;
    private final Map<?, ?> greeting;

    private Agent(Link link, Process process, Map<String, Object> limits) {
        this.link = link;
        this.process = process;
        Map<String, Object> options = Json.object("version", 1);
        options.putAll(limits);
        try {
            Frame answer = link.operate(Frame.of(Frame.HELLO, "", "", options, EMPTY), null).join();
            greeting = (Map<?, ?>) Json.read(answer.payload());
            link.isRecent = greeting.get("extensions") instanceof List<?> names && names.contains("requests");
            link.openWindow(((Number) greeting.get("windowBytes")).longValue());
        } catch (CompletionException error) {
            close();
            throw (MyelinException) error.getCause();
        }
    }

    /**
     * Starts an agent for this program, which ends with it. The flags are those of the command myelin door, such
     * as --home. The environment variable MYELIN_COMMAND may name another command.
     */
    public static Agent start(String... flags) {
        String given = System.getenv("MYELIN_COMMAND");
        List<String> words = new ArrayList<>(List.of((given == null || given.isBlank() ? "myelin" : given.trim()).split(" +")));
        words.add("door");
        words.addAll(List.of(flags));
        try {
            Process process = new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.INHERIT).start();
            Link link = new Link(Channels.newChannel(process.getInputStream()), new Pipe(process.getOutputStream()));
            return new Agent(link, process, Map.of());
        } catch (IOException error) {
            throw MyelinException.closed(error.getMessage());
        } catch (MyelinException error) {
            if (!error.code().equals("DOOR_CLOSED")) throw error;
            throw MyelinException.closed("the agent did not start; its output says why");
        }
    }

    /** Connects with a running agent, at door.sock in its home. */
    public static Agent connect(Path socket) {
        return connect(socket, Map.of());
    }

    /** The limits types and peers are lists of what the program may use. */
    public static Agent connect(Path socket, Map<String, Object> limits) {
        try {
            SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
            try {
                channel.connect(UnixDomainSocketAddress.of(socket));
            } catch (IOException error) {
                channel.close();
                throw error;
            }
            return new Agent(new Link(channel, channel), null, limits);
        } catch (IOException error) {
            throw MyelinException.closed(socket + ": " + error.getMessage());
        }
    }

    /** The agent id, by which peers know the agent. */
    public String id() {
        return (String) greeting.get("agent");
    }

    /** Sends a message to a peer, by its agent id or name. Without options it may be lost. */
    public CompletableFuture<Void> send(String peer, String type, byte[] payload) {
        return send(peer, type, payload, Map.of());
    }

    public CompletableFuture<Void> send(String peer, String type, byte[] payload, Map<String, Object> options) {
        return link.operate(Frame.of(Frame.MESSAGE, peer, type, options, payload), null).thenApply(answer -> null);
    }

    /**
     * Sends a message that waits on disk until the peer has it. The receipt says how far it has to come: none,
     * sent, stored, delivered or read. The result is the signed receipt, and empty for none.
     */
    public CompletableFuture<Map<String, Object>> mail(String peer, String type, byte[] payload, String receipt) {
        Map<String, Object> options = Map.of("receipt", receipt);
        return link.operate(Frame.of(Frame.MESSAGE, peer, type, options, payload), null).thenApply(Frame::result);
    }

    /** Asks a peer. */
    public CompletableFuture<Answer> request(String peer, String type, byte[] payload) {
        return request(peer, type, payload, Map.of());
    }

    /** Asks a peer, for example with the option timeoutMs. */
    public CompletableFuture<Answer> request(String peer, String type, byte[] payload, Map<String, Object> options) {
        return link.stoppable(new Link.Operation(Frame.of(Frame.REQUEST, peer, type, options, payload), null), Frame::answer);
    }

    /** Asks a peer that answers with any number of values. The option timeoutMs limits the whole answer. */
    public Values<Answer> requestStream(String peer, String type, byte[] payload, Map<String, Object> options) {
        return Inflow.request(link, peer, type, payload, options);
    }

    /** Asks one other agent that serves the topic. It has the options of a request, and balance, key and isRepeatable. */
    public CompletableFuture<Answer> anycast(String topic, String type, byte[] payload, Map<String, Object> options) {
        return request("", type, payload, Json.with(options, "topic", topic));
    }

    /** Sends a message to all peers that have subscribed to the topic. The result is their number. */
    public CompletableFuture<Long> publish(String topic, byte[] payload) {
        return link.operate(Frame.of(Frame.PUBLISH, "", topic, Map.of(), payload), null)
                .thenApply(answer -> (Long) answer.result().get("delivered"));
    }

    /** Sends an encrypted message to the members of a group. */
    public CompletableFuture<Void> sendToGroup(String group, String type, byte[] payload) {
        Frame frame = new Frame(Frame.MESSAGE, 1, 0, 0, group, type, "", payload);
        return link.operate(frame, null).thenApply(answer -> null);
    }

    /** Handles messages and requests of the type. With the option isShared, several programs take turns. */
    public CompletableFuture<Listener> handle(String type, Handler handler) {
        return handle(type, handler, Map.of());
    }

    public CompletableFuture<Listener> handle(String type, Handler handler, Map<String, Object> options) {
        return listen(type, options, new Messages(link, handler));
    }

    /** The same for a handler that answers with any number of values. */
    public CompletableFuture<Listener> handleStreamed(String type, StreamedHandler handler, Map<String, Object> options) {
        if (!link.isRecent) return CompletableFuture.failedFuture(MyelinException.outdated());
        return listen(type, options, new Messages(link, null, handler));
    }

    /** Handles the type, and joins the pool that anycast calls under the topic. The agent has to be in a mesh. */
    public CompletableFuture<Listener> serve(String topic, String type, Handler handler) {
        Frame entering = Frame.of(Frame.SUBSCRIBE, "", topic, Map.of("serves", type), EMPTY);
        return handle(type, handler).thenCompose(handling -> listen(entering, new Messages(link, handler))
                .whenComplete((place, error) -> {
                    if (error != null) handling.close();
                })
                .thenApply(place -> new Listener(() -> {
                    place.close();
                    handling.close();
                })));
    }

    /** Handles what peers publish under the topic, which may end in /*. */
    public CompletableFuture<Listener> subscribe(String topic, Handler handler) {
        return listen(Frame.of(Frame.SUBSCRIBE, "", topic, Map.of(), EMPTY), new Messages(link, handler));
    }

    /** Handles mail of the types, or all mail without a handler. It is done when the handler returns. */
    public CompletableFuture<Listener> inbox(Handler handler, String... types) {
        Map<String, Object> options = types.length == 0 ? Map.of() : Map.of("types", List.of(types));
        return listen(Frame.of(Frame.INBOX, "", "", options, EMPTY), new Messages(link, handler));
    }

    /** Handles the messages of a group. */
    public CompletableFuture<Listener> hear(String group, Handler handler) {
        return listen(new Frame(Frame.HEAR, 1, 0, 0, group, "", "", EMPTY), new Messages(link, handler));
    }

    private CompletableFuture<Listener> listen(Frame frame, Link.Entry entry) {
        return link.operate(frame, entry).thenApply(answer -> new Listener(() -> {
            if (link.remove(answer.id()) != null) link.send(Frame.about(Frame.CLOSE, answer.id()));
        }));
    }

    private CompletableFuture<Listener> listen(String type, Map<String, Object> options, Messages messages) {
        Map<String, Object> all = link.isRecent ? Json.with(options, "isCancellable", true) : options;
        return listen(Frame.of(Frame.LISTEN, "", type, all, EMPTY), messages);
    }

    /** Opens a stream to a peer. */
    public CompletableFuture<Stream> openStream(String peer, String type) {
        Stream stream = new Stream(link, 0, peer);
        return link.operate(Frame.of(Frame.STREAM, peer, type, Map.of(), EMPTY), stream.entry).thenApply(stream::opened);
    }

    /** Calls the handler, in a thread of its own, for each stream that a peer opens with the type. */
    public CompletableFuture<Listener> accept(String type, StreamHandler handler) {
        Link.Entry streams = new Link.Entry() {
            @Override
            public void take(Frame frame) {
                Stream stream = new Stream(link, frame.id(), frame.peer());
                // Its first bytes can follow at once.
                link.add(frame.id(), stream.entry);
                link.executor.execute(() -> stream.use(handler));
            }

            @Override
            public void end(MyelinException reason) {}
        };
        return listen(Frame.of(Frame.ACCEPT, "", type, Map.of(), EMPTY), streams);
    }

    /** Returns a token with which one other agent can join this one. */
    public CompletableFuture<String> invite() {
        return call("invite", Map.of()).thenApply(result -> (String) result.get("token"));
    }

    /** Gets to know the agent that has made the token. */
    public CompletableFuture<Void> join(String token) {
        return call("join", Map.of("token", token)).thenApply(result -> null);
    }

    /** Calls a method of the agent, such as status, peers or vault-get; docs/reference/sdk-protocol.md lists them. */
    public CompletableFuture<Map<String, Object>> call(String method, Map<String, Object> parameters) {
        return link.call(method, parameters);
    }

    /** Calls a method that streams, such as vault-changes or cluster-lock. The future completes when it has begun. */
    public CompletableFuture<Values<Map<String, Object>>> follow(String method, Map<String, Object> parameters) {
        return Inflow.follow(link, method, parameters, values -> values);
    }

    /** Submits, finds and runs jobs. */
    public Jobs jobs() {
        return new Jobs(link);
    }

    /** Ends the connection, and an agent that this program has started. */
    @Override
    public void close() {
        link.close(MyelinException.closed("the connection is closed"));
        if (process == null) return;
        try {
            if (!process.waitFor(EXIT_SECONDS_MAX, TimeUnit.SECONDS)) process.destroyForcibly();
        } catch (InterruptedException error) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
