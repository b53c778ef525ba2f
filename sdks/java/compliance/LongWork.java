import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import myelin.Agent;
import myelin.Answer;
import myelin.Job;
import myelin.JobWorker;
import myelin.Json;
import myelin.Message;
import myelin.MyelinException;
import myelin.Refusal;
import myelin.RunningJob;
import myelin.Values;

/** The commands that cancel, stream and run jobs. */
final class LongWork {
    private final Driver driver;
    private CompletableFuture<Answer> asked;
    private Values<?> values;
    private Job job;
    private JobWorker worker;
    private final Typed typed = new Typed();

    LongWork(Driver driver) {
        this.driver = driver;
    }

    String run(String name, String[] words, byte[] payload) throws Exception {
        Agent agent = driver.agent;
        switch (name) {
            case "ask" -> asked = agent.request(words[0], words[1], payload);
            case "ask-stream" -> values = agent.requestStream(words[0], words[1], payload, Map.of());
            case "follow" -> values = Driver.wait(agent.follow(words[0], object(payload)));
            case "stop" -> values.close();
            case "produce" -> driver.channels.put(words[0], Driver.wait(agent.handleStreamed(words[0], this::produce, Map.of())));
            case "serve" -> driver.channels.put(words[0], Driver.wait(agent.serve(words[0], words[1], driver::obey)));
            case "job-parts" -> values = Driver.wait(
                    words[0].equals("strict") ? job.parts() : job.parts(index -> driver.note("rewind", "" + index)));
            case "work" -> {
                worker = Driver.wait(agent.jobs().work(words[0], this::work, object(Driver.payloadOf(words[1]))));
                driver.channels.put(words[0], worker);
            }
            case "drain" -> Driver.wait(worker.drain(Duration.ofMillis(Long.parseLong(words[0]))));
            default -> {
                return ask(agent, name, words, payload);
            }
        }
        return "";
    }

    private String ask(Agent agent, String name, String[] words, byte[] payload) throws Exception {
        return switch (name) {
            case "cancel" -> asked.cancel(true) ? "" : "answered";
            case "part" -> {
                if (!values.hasNext()) yield "end";
                Object value = values.next();
                yield value instanceof Answer answer ? Driver.describe(answer) : Json.write(value);
            }
            case "anycast" -> Driver.describe(Driver.wait(agent.anycast(words[0], words[1], payload, Map.of())));
            case "submit" -> {
                job = Driver.wait(agent.jobs().submit(words[0], Json.read(payload), object(Driver.payloadOf(words[1]))));
                yield job.id();
            }
            case "job" -> {
                job = Driver.wait(agent.jobs().get(words[0], object(Driver.payloadOf(words[1]))));
                yield job.queue();
            }
            case "typed" -> typed.run(agent, new String(payload, StandardCharsets.UTF_8).split(" ")).toString();
            case "job-result" -> Json.write(Driver.wait(job.result()));
            case "job-status" -> Driver.wait(job.status().thenApply(status -> status.get("state") + " " + status.get("attempt")));
            case "job-cancel" -> Driver.wait(job.cancel()).toString();
            default -> throw new IllegalArgumentException(name);
        };
    }

    /** Answers with the words of a message. */
    private void produce(Message message, Consumer<byte[]> parts) throws Exception {
        for (String word : new String(message.payload(), StandardCharsets.UTF_8).split(" ")) {
            switch (word) {
                case "" -> {}
                case "refuse" -> throw new Refusal("not today");
                case "break" -> throw new IllegalStateException("a secret of the program");
                case "flood" -> {
                    try {
                        while (true) parts.accept(Driver.payloadOf("*10000"));
                    } catch (MyelinException error) {
                        driver.awaitCancellation(message.signal());
                    }
                }
                default -> parts.accept(Driver.payloadOf(word));
            }
        }
    }

    /** Takes the steps of a job, from its checkpoint on. */
    private Object work(RunningJob running) throws Exception {
        List<?> steps = (List<?>) running.input();
        int start = running.checkpoint() instanceof Number saved ? saved.intValue() : 0;
        for (int at = start; at < steps.size(); at++) {
            switch ("" + steps.get(at)) {
                case "refuse" -> throw new Refusal("not today");
                case "break" -> throw new IllegalStateException("it broke");
                case "stumble" -> {
                    if (running.attempt() == 1) throw new AssertionError("for the first time");
                }
                case "save" -> running.save(at + 1);
                case "wait" -> {
                    driver.note((String) running.details().get("queue"), "wait");
                    driver.awaitCancellation(running.signal());
                }
                default -> running.emit(steps.get(at));
            }
        }
        return new int[] {running.attempt(), start};
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> object(byte[] json) {
        return (Map<String, Object>) Json.read(json);
    }
}
