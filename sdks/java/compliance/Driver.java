import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Logger;
import myelin.Agent;
import myelin.Answer;
import myelin.Json;
import myelin.Message;
import myelin.MyelinException;
import myelin.Reader;
import myelin.Refusal;
import myelin.Signal;
import myelin.Stream;

/** Runs the commands of sdks/compliance with this package. */
public final class Driver {
    /** How many words stand before the text, which may contain spaces. */
    private static final Map<String, Integer> WORDS = new HashMap<>();
    private static final Logger LOG = Logger.getLogger("myelin");
    private static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

    static {
        for (String name : List.of("start", "close", "next", "release", "write", "end", "read", "cancel", "part", "stop",
                "job-result", "job-status", "job-cancel", "event", "typed")) WORDS.put(name, 0);
        for (String name : List.of("send", "deliver", "stream", "ask", "ask-stream", "serve", "anycast", "submit", "job", "work", "reader"))
            WORDS.put(name, 2);
        for (String name : List.of("connect", "burst", "mail", "keyed", "request", "reconnect")) WORDS.put(name, 3);
        LOG.setFilter(record -> {
            Map<String, String> events = Map.of("reconnecting", "lost", "is back", "back", "refuses to restore", "refused");
            for (String text : events.keySet()) if (record.getMessage().contains(text)) return !EVENTS.add(events.get(text));
            return true;
        });
    }

    final Agent agent;
    private final LongWork longWork = new LongWork(this);
    private final Readers readers = new Readers(this);
    final Map<String, AutoCloseable> channels = new HashMap<>();
    private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
    final CountDownLatch release = new CountDownLatch(1);
    private final AtomicBoolean hasStumbled = new AtomicBoolean();
    private Stream stream;

    private Driver(Agent agent) {
        this.agent = agent;
    }

    public static void main(String[] none) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream results = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        Driver driver = null;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String name = line.split(" ")[0];
            int words = WORDS.getOrDefault(name, 1);
            String[] parts = Arrays.copyOf(line.split(" ", words + 2), words + 2);
            String[] arguments = Arrays.copyOfRange(parts, 1, words + 1);
            String text = parts[words + 1] == null ? "" : parts[words + 1];
            try {
                String result = "";
                if (name.endsWith("connect")) driver = new Driver(connect(arguments, name.equals("reconnect")));
                else if (name.equals("event")) result = EVENTS.take();
                else if (name.equals("start")) driver = new Driver(Agent.start(text.isEmpty() ? new String[0] : text.split(" ")));
                else result = driver.run(name, arguments, text);
                results.println(("ok " + result).trim());
            } catch (Exception error) {
                results.println("error " + codeOf(error));
            }
        }
        System.exit(0);
    }

    private static String codeOf(Throwable error) {
        if (error instanceof MyelinException known) return known.code();
        return error.getCause() == null ? error.toString() : codeOf(error.getCause());
    }

    private static Agent connect(String[] words, boolean isReconnecting) {
        Map<String, Object> limits = new LinkedHashMap<>();
        if (!words[1].equals("-")) limits.put("types", List.of(words[1].split(",")));
        if (!words[2].equals("-")) limits.put("peers", List.of(words[2].split(",")));
        EVENTS.clear();
        return isReconnecting ? Agent.connectReconnecting(Path.of(words[0]), limits) : Agent.connect(Path.of(words[0]), limits);
    }

    private String run(String name, String[] words, String text) throws Exception {
        byte[] payload = payloadOf(text);
        switch (name) {
            case "close" -> agent.close();
            case "send" -> wait(agent.send(words[0], words[1], payload));
            case "deliver" -> wait(agent.send(words[0], words[1], payload, Map.of("delivery", "at-least-once")));
            case "burst" -> {
                List<CompletableFuture<Void>> sent = new ArrayList<>();
                for (int i = Integer.parseInt(words[2]); i > 0; i--) sent.add(agent.send(words[0], words[1], payload));
                for (CompletableFuture<Void> one : sent) wait(one);
            }
            case "mail" -> {
                Object level = wait(agent.mail(words[0], words[1], payload, words[2])).get("level");
                return level == null ? "" : level.toString();
            }
            case "keyed" -> {
                wait(agent.mail(words[0], "note", payload, words[2], Map.of("idempotencyKey", words[1])));
                return "";
            }
            case "request" -> {
                Map<String, Object> options = words[2].equals("0") ? Map.of() : Map.of("timeoutMs", Integer.valueOf(words[2]));
                return describe(wait(agent.request(words[0], words[1], payload, options)));
            }
            case "publish" -> {
                return wait(agent.publish(words[0], payload)).toString();
            }
            case "handle" -> channels.put(words[0], wait(agent.handle(words[0], this::obey)));
            case "share" -> channels.put(words[0], wait(agent.handle(words[0], this::obey, Map.of("isShared", true))));
            case "subscribe" -> channels.put(words[0], wait(agent.subscribe(words[0], this::obey)));
            case "inbox" -> {
                String[] types = words[0].equals("-") ? new String[0] : words[0].split(",");
                channels.put(words[0], wait(agent.inbox(this::obey, types)));
            }
            case "reader" -> channels.put(words[1], readers.open(words[0], words[1], payload));
            case "ended" -> wait(((Reader) channels.get(words[0])).ended());
            case "accept" -> channels.put(words[0], wait(agent.accept(words[0], one -> one.input().transferTo(one.output()))));
            case "leave" -> channels.get(words[0]).close();
            case "next" -> {
                Message message = messages.poll(20, TimeUnit.SECONDS);
                return message.type() + " " + describe(message.payload());
            }
            case "release" -> release.countDown();
            case "stream" -> stream = wait(agent.openStream(words[0], words[1]));
            case "write" -> stream.output().write(payload);
            case "abandon" -> {
                try (Stream left = stream) {
                    throw new ArithmeticException(left.peer());
                } catch (ArithmeticException expected) {
                    stream = null;
                }
            }
            case "end" -> stream.output().close();
            case "read" -> {
                return describe(stream.input().readAllBytes());
            }
            case "call" -> {
                @SuppressWarnings("unchecked")
                Map<String, Object> parameters = text.isEmpty() ? Map.of() : (Map<String, Object>) Json.read(payload);
                return Json.write(wait(agent.call(words[0], parameters)));
            }
            default -> {
                return longWork.run(name, words, payload);
            }
        }
        return "";
    }

    static <T> T wait(CompletableFuture<T> future) throws Exception {
        try {
            return future.get(20, TimeUnit.SECONDS);
        } catch (ExecutionException error) {
            throw (Exception) error.getCause();
        }
    }

    /** Does what a message says, and answers with its text. */
    byte[] obey(Message message) throws Exception {
        messages.add(message);
        switch (new String(message.payload(), StandardCharsets.UTF_8)) {
            case "refuse" -> throw new Refusal("not today");
            case "break" -> throw new IllegalStateException("a secret of the program");
            case "stumble" -> {
                if (!hasStumbled.getAndSet(true)) throw new IllegalStateException("for the first time");
            }
            case "wait" -> awaitCancellation(message.signal());
            case "deadline" -> {
                long leftMs = Duration.between(Instant.now(), message.signal().deadline().orElseThrow()).toMillis();
                if (leftMs > 0 && leftMs <= 10_000) return payloadOf("soon");
            }
            case "slow" -> Thread.sleep(1000);
            case "hold" -> release.await();
            default -> {}
        }
        return message.payload();
    }

    void awaitCancellation(Signal signal) {
        note("cancelled", signal.whenCancelled().join().code());
        signal.throwIfCancelled();
    }

    void note(String type, String text) {
        messages.add(new Message("", type, payloadOf(text), false, Map.of()));
    }

    static String describe(Answer answer) {
        return answer.type() + " " + describe(answer.payload());
    }

    /** Reads a text: - is empty, and *N is N times x. */
    static byte[] payloadOf(String text) {
        if (text.equals("-")) return new byte[0];
        if (!text.startsWith("*")) return text.getBytes(StandardCharsets.UTF_8);
        byte[] payload = new byte[Integer.parseInt(text.substring(1))];
        Arrays.fill(payload, (byte) 'x');
        return payload;
    }

    /** The reverse of payloadOf. */
    private static String describe(byte[] payload) {
        if (payload.length == 0) return "-";
        String text = new String(payload, StandardCharsets.UTF_8);
        return text.length() > 100 && text.chars().allMatch(one -> one == 'x') ? "*" + text.length() : text;
    }
}
