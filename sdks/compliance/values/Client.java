import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import myelin.Agent;
import myelin.Cluster;
import myelin.Handler;
import myelin.Json;
import myelin.Vaults;

/** The client of the table in Java. README.md has the commands, and the test writes Rows.java. */
public class Client {
    private static final String NAME = "java";
    private static final BlockingQueue<String> SEEN = new LinkedBlockingQueue<>();

    static Object wrapped(String row, String label) {
        return Json.object("row", label, "field", Arrays.asList(new Object[] {Rows.ALL.get(row)}));
    }

    static String verdict(Object value) {
        String row = (String) ((Map<?, ?>) value).get("row");
        return isEqual(value, wrapped(row, row)) ? "equal " + row : "different " + Json.write(value);
    }

    static boolean isEqual(Object one, Object other) {
        if (one instanceof Map<?, ?> a && other instanceof Map<?, ?> b)
            return a.keySet().equals(b.keySet()) && a.keySet().stream().allMatch(key -> isEqual(a.get(key), b.get(key)));
        if (one instanceof List<?> a && other instanceof List<?> b)
            return a.size() == b.size() && IntStream.range(0, a.size()).allMatch(at -> isEqual(a.get(at), b.get(at)));
        return Objects.deepEquals(one, other);
    }

    static byte[] payload(Object value) {
        return Json.write(value).getBytes(StandardCharsets.UTF_8);
    }

    static String call(Agent near, Agent far, String kind, String to, Object value) throws InterruptedException {
        switch (kind) {
            case "next" -> {
                return SEEN.take();
            }
            case "request" -> {
                return verdict(Json.read(near.request(far.id(), to, payload(value)).join().payload()));
            }
            case "job" -> {
                return verdict(near.jobs().submit(to, value, Map.of()).join().result().join());
            }
            case "vault-get" -> {
                return verdict(near.vaults().get(new Vaults.VaultGetParams("table", to)).join().value());
            }
            case "cluster-get" -> {
                byte[] found = near.cluster().get(new Cluster.ClusterGetParams(to)).join().value();
                return verdict(Map.of("row", "bytes", "field", List.of(found)));
            }
            case "send" -> near.send(far.id(), to, payload(value)).join();
            case "mail" -> near.mail(far.id(), to, payload(value), "stored").join();
            case "publish" -> near.publish(to, payload(value)).join();
            case "vault-set" -> near.vaults().set(new Vaults.VaultSetParams("table", to, value)).join();
            default -> near.cluster().put(new Cluster.ClusterPutParams(to, (byte[]) Rows.ALL.get("bytes"))).join();
        }
        return "ok";
    }

    public static void main(String[] sockets) throws InterruptedException {
        try (Agent near = Agent.connect(Path.of(sockets[0])); Agent far = Agent.connect(Path.of(sockets[1]))) {
            Handler echo = message -> {
                SEEN.add(verdict(Json.read(message.payload())));
                return message.payload();
            };
            far.handle(NAME, echo).join();
            far.subscribe(NAME, echo).join();
            near.jobs().work(NAME, job -> {
                SEEN.add(verdict(job.input()));
                return job.input();
            }, Map.of()).join();
            for (String line; (line = IO.readln()) != null; ) {
                String[] words = Arrays.copyOf(line.split(" "), 4);
                try {
                    IO.println(call(near, far, words[0], words[1], wrapped(words[2], words[3])));
                } catch (CompletionException error) {
                    IO.println("refused " + error.getCause().getMessage());
                }
            }
        }
    }
}
