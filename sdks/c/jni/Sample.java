import java.io.File;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import myelin.jni.Agent;
import myelin.jni.AgentException;

/** An app with an agent inside. Its arguments are the home and, the first time, a token of the agent "desk". */
public final class Sample {
    public static void main(String[] words) throws Exception {
        PrintStream out = new PrintStream(System.out, true, "UTF-8");
        try (Agent agent = Agent.embedded(new File(words[0]), "phone")) {
            agent.setCallback("greet", (peer, type, payload) -> bytes("Hello, " + text(payload)));
            out.println(agent.id());
            agent.setCallback("note", (peer, type, payload) -> {
                out.println("note: " + text(payload));
                return null;
            });
            if (words.length > 1) {
                agent.join(words[1]);
                out.println(text(agent.request("desk", "greet", bytes("Zoë 🙂"), 0)));
                agent.mail("desk", "note", bytes(agent.call("peers", "{}")));
            }
            while (true) agent.poll(-1);
        } catch (AgentException error) {
            System.err.println(error.getMessage());
            System.exit(1);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
