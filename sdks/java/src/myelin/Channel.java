package myelin;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** What stands behind a {@link Listener}. It has a new number and a new entry on each link. */
final class Channel implements Reconnector.Restorable {
    private final Reconnector links;
    private final String name;
    private final Function<Link, Frame> opening;
    private final Function<Link, Link.Entry> entries;
    private Link link;
    private int id;
    private boolean isClosed;

    private Channel(Reconnector links, String name, Function<Link, Frame> opening, Function<Link, Link.Entry> entries) {
        this.links = links;
        this.name = name;
        this.opening = opening;
        this.entries = entries;
    }

    static CompletableFuture<Listener> open(
            Reconnector links, String name, Function<Link, Frame> opening, Function<Link, Link.Entry> entries) {
        Channel channel = new Channel(links, name, opening, entries);
        return links.on(channel::openOn).thenApply(none -> {
            links.register(channel);
            return new Listener(channel::close);
        });
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void restore(Link next) {
        synchronized (this) {
            if (isClosed || (link == next && link.has(id))) return;
        }
        openOn(next).join();
    }

    private CompletableFuture<Void> openOn(Link next) {
        return CompletableFuture.completedFuture(next)
                .thenApply(opening)
                .thenCompose(frame -> next.operate(frame, entries.apply(next)))
                .thenAccept(answer -> opened(next, answer.id()));
    }

    private synchronized void opened(Link next, int number) {
        link = next;
        id = number;
        if (isClosed) close();
    }

    private synchronized void close() {
        isClosed = true;
        links.unregister(this);
        if (link.remove(id) != null) link.send(Frame.about(Frame.CLOSE, id));
    }
}
