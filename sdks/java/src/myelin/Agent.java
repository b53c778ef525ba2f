package myelin;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * An agent that identifies itself, finds others and talks to them, encrypted from end to end. The work is done
 * in another process, the command myelin. Operations return at once; their futures fail with a
 * {@link MyelinException}. Their options are those of spec/sdk-protocol.md. Cancelling the future of a
 * request or call cancels that operation.
 */
public final class Agent implements AutoCloseable {
    /**
     * An agent ends by itself once its last messages have arrived or stand still.
     * A full queue takes this long at the minimum rate.
     */
    private static final int EXIT_SECONDS_MAX = 1200;

    private static final byte[] EMPTY = new byte[0];

    private final Reconnector links;
    /** The agent that this program has started, or null. */
    private final Process process;

    /** With a socket, it reconnects there. */
    private Agent(Link link, Process process, Map<String, Object> limits, Path socket) {
        this.process = process;
        try {
            link.greet(limits, "");
        } catch (MyelinException error) {
            awaitExit();
            throw error;
        }
        links = new Reconnector(link, socket, limits);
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
            Link link = new Link(Channels.newChannel(process.getInputStream()), new Pipe(process.getOutputStream()), Link.newThreads());
            return new Agent(link, process, Map.of(), null);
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
        return new Agent(Link.dial(socket, Link.newThreads()), null, limits, null);
    }

    /**
     * The same for a program that outlives restarts of its agent. Whenever the connection ends, it connects with the
     * same socket again and restores listeners and workers, until {@link #close}. An operation in flight then fails,
     * and is never sent again. A new one waits 10 s for the agent, and then fails with NODE_DAEMON_ABSENT. The result
     * and the parts of a job resume. The logger "myelin" gets each loss, return and refused restoration.
     */
    public static Agent connectReconnecting(Path socket, Map<String, Object> limits) {
        return new Agent(Link.dial(socket, Link.newThreads()), null, new LinkedHashMap<>(limits), socket);
    }

    /** The agent id, by which peers know the agent. */
    public String id() {
        return links.current().agentId();
    }

    /** Sends a message to a peer, by its agent id or name. Without options it may be lost. */
    public CompletableFuture<Void> send(String peer, String type, byte[] payload) {
        return send(peer, type, payload, Map.of());
    }

    public CompletableFuture<Void> send(String peer, String type, byte[] payload, Map<String, Object> options) {
        return operate(Frame.of(Frame.MESSAGE, peer, type, options, payload)).thenApply(answer -> null);
    }

    /**
     * Sends a message that waits on disk until the peer has it. The receipt says how far it has to come: none,
     * sent, stored, delivered or read. The result is the signed receipt, and empty for none.
     */
    public CompletableFuture<Map<String, Object>> mail(String peer, String type, byte[] payload, String receipt) {
        return mail(peer, type, payload, receipt, Map.of());
    }

    /** The same with options, such as idempotencyKey and ttlMs. */
    public CompletableFuture<Map<String, Object>> mail(String peer, String type, byte[] payload, String receipt, Map<String, Object> options) {
        Frame frame = Frame.of(Frame.MESSAGE, peer, type, Json.with(options, "receipt", receipt), payload);
        return operate(frame).thenApply(Frame::result);
    }

    /** Asks a peer. */
    public CompletableFuture<Answer> request(String peer, String type, byte[] payload) {
        return request(peer, type, payload, Map.of());
    }

    /** Asks a peer, for example with the option timeoutMs. */
    public CompletableFuture<Answer> request(String peer, String type, byte[] payload, Map<String, Object> options) {
        Frame frame = Frame.of(Frame.REQUEST, peer, type, options, payload);
        return links.on(link -> link.stoppable(new Link.Operation(frame, null), Frame::answer));
    }

    /** Asks a peer that answers with any number of values. The option timeoutMs limits the whole answer. */
    public Values<Answer> requestStream(String peer, String type, byte[] payload, Map<String, Object> options) {
        return new PendingValues<>(links.on(link -> CompletableFuture.completedFuture(Inflow.request(link, peer, type, payload, options))));
    }

    /** Asks one other agent that serves the topic. It has the options of a request, and balance, key and isRepeatable. */
    public CompletableFuture<Answer> anycast(String topic, String type, byte[] payload, Map<String, Object> options) {
        return request("", type, payload, Json.with(options, "topic", topic));
    }

    /** Sends a message to all peers that have subscribed to the topic. The result is their number. */
    public CompletableFuture<Long> publish(String topic, byte[] payload) {
        return operate(Frame.of(Frame.PUBLISH, "", topic, Map.of(), payload))
                .thenApply(answer -> (Long) answer.result().get("delivered"));
    }

    /** Sends an encrypted message to the members of a group. */
    public CompletableFuture<Void> sendToGroup(String group, String type, byte[] payload) {
        Frame frame = new Frame(Frame.MESSAGE, 1, 0, 0, group, type, "", payload);
        return operate(frame).thenApply(answer -> null);
    }

    /** Handles messages and requests of the type. With the option isShared, several programs take turns. */
    public CompletableFuture<Listener> handle(String type, Handler handler) {
        return handle(type, handler, Map.of());
    }

    public CompletableFuture<Listener> handle(String type, Handler handler, Map<String, Object> options) {
        return listen(type, options, Messages.of(links, handler, null));
    }

    /** The same for a handler that answers with any number of values. */
    public CompletableFuture<Listener> handleStreamed(String type, StreamedHandler handler, Map<String, Object> options) {
        return listen(type, options, Messages.of(links, null, handler));
    }

    /** Handles the type, and joins the pool that anycast calls under the topic. The agent has to be in a mesh. */
    public CompletableFuture<Listener> serve(String topic, String type, Handler handler) {
        Frame entering = Frame.of(Frame.SUBSCRIBE, "", topic, Map.of("serves", type), EMPTY);
        return handle(type, handler).thenCompose(handling -> listen(entering, Messages.of(links, handler, null))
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
        return listen(Frame.of(Frame.SUBSCRIBE, "", topic, Map.of(), EMPTY), Messages.of(links, handler, null));
    }

    /** Handles mail of the types, or all mail without a handler. It is done when the handler returns. */
    public CompletableFuture<Listener> inbox(Handler handler, String... types) {
        Map<String, Object> options = Json.object("credit", 1);
        if (types.length > 0) options.put("types", List.of(types));
        return listen(Frame.of(Frame.INBOX, "", "", options, EMPTY), Messages.ofInbox(links, handler, reason -> {}));
    }

    /** Reads mail with the options types and attemptsMax. */
    public CompletableFuture<Reader> mailInbox(Handler handler, Map<String, Object> options) {
        return Reader.open(links, Frame.INBOX, 0, "", options, handler);
    }

    /** Reads the messages of a group, with the options attemptsMax and deadLetters. */
    public CompletableFuture<Reader> groupInbox(String group, Handler handler, Map<String, Object> options) {
        return Reader.open(links, Frame.READ, Frame.GROUP, group, options, handler);
    }

    /** Reads a retained topic, with the options from, name, after, attemptsMax and deadLetters. */
    public CompletableFuture<Reader> topicInbox(String topic, Handler handler, Map<String, Object> options) {
        return Reader.open(links, Frame.READ, Frame.TOPIC, topic, options, handler);
    }

    /** Handles the messages of a group. */
    public CompletableFuture<Listener> hear(String group, Handler handler) {
        return listen(new Frame(Frame.HEAR, 1, 0, 0, group, "", "", EMPTY), Messages.of(links, handler, null));
    }

    private CompletableFuture<Listener> listen(Frame frame, Function<Link, Link.Entry> entries) {
        String name = frame.op() == Frame.INBOX ? "the inbox" : "the listener of \"" + frame.peer() + frame.type() + "\"";
        return Channel.open(links, name, link -> frame, entries);
    }

    private CompletableFuture<Listener> listen(String type, Map<String, Object> options, Function<Link, Link.Entry> entries) {
        Frame opening = Frame.of(Frame.LISTEN, "", type, Json.with(options, "isCancellable", true), EMPTY);
        return Channel.open(links, "the listener of \"" + type + "\"", link -> opening, entries);
    }

    private CompletableFuture<Frame> operate(Frame frame) {
        return links.on(link -> link.operate(frame, null));
    }

    /** Opens a stream to a peer. */
    public CompletableFuture<Stream> openStream(String peer, String type) {
        return links.on(link -> {
            Stream stream = new Stream(link, 0, peer);
            return link.operate(Frame.of(Frame.STREAM, peer, type, Map.of(), EMPTY), stream.entry).thenApply(stream::opened);
        });
    }

    /** Calls the handler, in a thread of its own, for each stream that a peer opens with the type. */
    public CompletableFuture<Listener> accept(String type, StreamHandler handler) {
        return listen(Frame.of(Frame.ACCEPT, "", type, Map.of(), EMPTY), link -> new Link.Entry() {
            @Override
            public void take(Frame frame) {
                Stream stream = new Stream(link, frame.id(), frame.peer());
                // Its first bytes can follow at once.
                link.add(frame.id(), stream.entry);
                link.executor.execute(() -> stream.use(handler));
            }

            @Override
            public void end(MyelinException reason) {}
        });
    }

    /** Returns a token with which one other agent can join this one. */
    public CompletableFuture<String> invite() {
        return call("invite", Map.of()).thenApply(result -> (String) result.get("token"));
    }

    /** Gets to know the agent that has made the token. */
    public CompletableFuture<Void> join(String token) {
        return call("join", Map.of("token", token)).thenApply(result -> null);
    }

    /** Calls a method of the agent, such as status, peers or vault-get; spec/sdk-protocol.md lists them. */
    public CompletableFuture<Map<String, Object>> call(String method, Map<String, Object> parameters) {
        return links.call(method, parameters);
    }

    /** Calls a method that streams, such as vault-changes or cluster-lock. The future completes when it has begun. */
    public CompletableFuture<Values<Map<String, Object>>> follow(String method, Map<String, Object> parameters) {
        return links.on(link -> Inflow.follow(link, method, parameters, values -> values));
    }

    /** Submits, finds and runs jobs. */
    public Jobs jobs() {
        return new Jobs(links);
    }

    /** The typed methods of the agent itself. */
    public Core core() {
        return new Core(links);
    }

    /** The typed methods of vaults. */
    public Vaults vaults() {
        return new Vaults(links);
    }

    /** The typed methods of its cluster. */
    public Cluster cluster() {
        return new Cluster(links);
    }

    /** The typed methods of claims. */
    public Claims claims() {
        return new Claims(links);
    }

    /** The typed methods of groups. */
    public Groups groups() {
        return new Groups(links);
    }

    /** The typed methods of retained topics. */
    public Topics topics() {
        return new Topics(links);
    }

    /**
     * Takes no more work, and gives running handlers and jobs ten seconds. Then it ends the connection, and an agent
     * that this program has started.
     */
    @Override
    public void close() {
        close(Drain.DEFAULT);
    }

    /** Like {@link #close()} with another limit. With zero, it waits for no handler. */
    public void close(Duration limit) {
        links.drain.run(limit);
        links.close(MyelinException.closed("the connection is closed"));
        awaitExit();
    }

    private void awaitExit() {
        if (process == null) return;
        try {
            if (!process.waitFor(EXIT_SECONDS_MAX, TimeUnit.SECONDS)) process.destroyForcibly();
        } catch (InterruptedException error) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
