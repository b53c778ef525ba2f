package myelin;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;

/** Bytes in order, in both directions, between this program and a peer. */
public final class Stream implements AutoCloseable {
    /** The most that one frame carries. */
    private static final int CHUNK_BYTES = 64 * 1024;

    private final Link link;
    private final String peer;
    private final Input input = new Input();
    private final Output output = new Output();
    final Link.Entry entry = new Link.Entry() {
        @Override
        public void take(Frame frame) {
            Stream.this.take(frame);
        }

        @Override
        public void end(MyelinException reason) {
            Stream.this.end(reason);
        }
    };
    private final Queue<byte[]> chunks = new ArrayDeque<>();
    private volatile int id;
    private long room = Frame.CREDIT_BYTES;
    private int readBytes;
    private boolean isRead;
    private boolean isWritten;
    private boolean hasBytes;
    private boolean hasReadEnd;
    private Thread handlerThread;
    private MyelinException failure;

    Stream(Link link, int id, String peer) {
        this.link = link;
        this.id = id;
        this.peer = peer;
    }

    Stream opened(Frame answer) {
        id = answer.id();
        return this;
    }

    /** The other side. */
    public String peer() {
        return peer;
    }

    /** What the peer writes. */
    public InputStream input() {
        return input;
    }

    /** To the peer. Closing it tells the peer that no more bytes come. Writing waits while the peer does not read. */
    public OutputStream output() {
        return output;
    }

    /** Tells the peer that no more bytes come, as closing the output does. Reading goes on. */
    public void finish() {
        output.close();
    }

    /**
     * Stops reading. What was finished still arrives. Otherwise the stream is aborted, because an exception
     * may have ended the block. A stream that you have only read, and to its end, is finished; in a
     * handler, when that returns.
     *
     * @throws IllegalStateException if bytes were written and not finished
     */
    @Override
    public void close() {
        boolean isCut;
        synchronized (this) {
            boolean isOpen = !isWritten && failure == null;
            if (isOpen && handlerThread == Thread.currentThread() && hasReadEnd && !hasBytes) return;
            if (isOpen && handlerThread == null && hasReadEnd && !hasBytes) finish();
            isCut = hasBytes && isOpen;
        }
        abort();
        if (isCut) throw new IllegalStateException("the stream was aborted; call finish() before close()");
    }

    /** Ends both directions at once. What was written can be lost, unless the output was closed before. */
    public void abort() {
        if (link.remove(id) != null) link.send(Frame.about(Frame.CLOSE, id));
        end(MyelinException.closed("the stream is closed"));
    }

    void use(StreamHandler handler) {
        handlerThread = Thread.currentThread();
        try {
            handler.handle(this);
            finish();
        } catch (Exception error) {
            HandlerFailures.log("a stream", error);
        } finally {
            // Without an end, the peer learns that something is missing.
            abort();
        }
    }

    private synchronized void take(Frame frame) {
        if (frame.op() == Frame.DATA) chunks.add(frame.payload());
        else if (frame.op() == Frame.CREDIT) room += frame.number();
        else if (frame.op() == Frame.END) {
            isRead = true;
            forgetIfOver();
        }
        notifyAll();
    }

    private synchronized void end(MyelinException reason) {
        if (failure == null) failure = reason != null ? reason : MyelinException.closed("the peer closed the stream");
        notifyAll();
    }

    private void forgetIfOver() {
        if (isRead && isWritten) link.remove(id);
    }

    private synchronized void await() throws IOException {
        try {
            wait();
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", error);
        }
    }

    private final class Input extends InputStream {
        private byte[] chunk = new byte[0];
        private int at;

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            synchronized (Stream.this) {
                if (length == 0) return 0;
                while (at == chunk.length) {
                    if (!chunks.isEmpty()) {
                        chunk = chunks.poll();
                        at = 0;
                        readBytes += Frame.HEAD_BYTES;
                    } else if (isRead) {
                        hasReadEnd = true;
                        return -1;
                    } else if (failure != null) throw new IOException(failure);
                    else await();
                }
                int count = Math.min(length, chunk.length - at);
                System.arraycopy(chunk, at, target, offset, count);
                at += count;
                readBytes += count;
                if (readBytes >= Frame.CREDIT_BYTES / 4) {
                    link.send(Frame.about(Frame.CREDIT, id, readBytes, new byte[0]));
                    readBytes = 0;
                }
                return count;
            }
        }
    }

    private final class Output extends OutputStream {
        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int end = offset + length;
            for (int at = offset; at < end; at += CHUNK_BYTES) {
                Frame frame = Frame.about(Frame.DATA, id, 0, Arrays.copyOfRange(bytes, at, Math.min(end, at + CHUNK_BYTES)));
                synchronized (Stream.this) {
                    while (room <= 0 && failure == null) await();
                    if (failure != null) throw new IOException(failure);
                    if (isWritten) throw new IOException("the stream is closed for writing");
                    room -= frame.size();
                    hasBytes = true;
                }
                link.send(frame);
            }
        }

        @Override
        public void close() {
            synchronized (Stream.this) {
                if (isWritten) return;
                isWritten = true;
                link.send(Frame.about(Frame.END, id));
                forgetIfOver();
            }
        }
    }
}
