import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import myelin.Json;
import myelin.Message;
import myelin.Reader;
import myelin.Refusal;
import myelin.Release;

/** The command that opens a reader, and its handler. */
final class Readers {
    private final Driver driver;
    private final AtomicBoolean hasReleased = new AtomicBoolean();

    Readers(Driver driver) {
        this.driver = driver;
    }

    Reader open(String kind, String source, byte[] given) throws Exception {
        Map<String, Object> options = new HashMap<>();
        ((Map<?, ?>) Json.read(given)).forEach((name, value) -> options.put((String) name, value));
        if (kind.equals("group")) return Driver.wait(driver.agent.groupInbox(source, this::take, options));
        if (kind.equals("topic")) return Driver.wait(driver.agent.topicInbox(source, this::take, options));
        options.put("types", List.of(source));
        return Driver.wait(driver.agent.mailInbox(this::take, options));
    }

    private byte[] take(Message message) throws Exception {
        Map<String, Object> details = message.details();
        String text = new String(message.payload(), StandardCharsets.UTF_8);
        String gap = details.get("gap") instanceof Map<?, ?> one ? " " + one.get("reason") + "=" + one.get("count") : "";
        String origin = details.containsKey("id") ? "id" : "" + details.get("topic");
        driver.note(origin, text + " cursor=" + details.get("cursor") + " attempts=" + details.get("attempts") + gap);
        switch (text) {
            case "refuse" -> throw new Refusal("not today");
            case "break" -> Driver.wait(driver.agent.request("peer", "refuse", new byte[0]));
            case "panic" -> throw new AssertionError("as the case asks");
            case "later" -> {
                if (!hasReleased.getAndSet(true)) throw new Release(Duration.ofSeconds(3));
            }
            case "hold" -> driver.release.await();
            default -> {}
        }
        return null;
    }
}
