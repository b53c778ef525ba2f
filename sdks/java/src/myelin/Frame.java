package myelin;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/** A frame of the protocol that spec/sdk-protocol.md specifies. */
record Frame(int op, int flags, int id, int number, String peer, String type, String options, byte[] payload) {
    static final int HELLO = 1, ANSWER = 2, FAIL = 3, CLOSE = 4, CREDIT = 5, MESSAGE = 6, REQUEST = 7, LISTEN = 8,
            ACCEPT = 9, SUBSCRIBE = 10, INBOX = 11, HEAR = 12, PUBLISH = 13, STREAM = 14, DATA = 15, END = 16, CALL = 17,
            FOLLOW = 18, CANCEL = 19, PART = 20, READ = 23;
    /** The flags of what a reader reads. */
    static final int GROUP = 1, TOPIC = 2;
    /** The flag of a request whose caller reads a stream. */
    static final int STREAMED = 4;
    static final int HEAD_BYTES = 20;
    /** What the agent may send on a channel or stream before it gets credit back, and the other way round. */
    static final int CREDIT_BYTES = 1 << 20;
    private static final int BYTES_MAX = 16_842_752;
    private static final int TEXT_BYTES_MAX = 65_535;
    static final byte[] EMPTY = new byte[0];

    /** A frame about something that is open. */
    static Frame about(int op, int id, int number, byte[] payload) {
        return new Frame(op, 0, id, number, "", "", "", payload);
    }

    static Frame about(int op, int id) {
        return about(op, id, 0, EMPTY);
    }

    static Frame of(int op, String peer, String type, Map<String, Object> options, byte[] payload) {
        return new Frame(op, 0, 0, 0, peer, type, options.isEmpty() ? "" : Json.write(options), payload);
    }

    /** A call of a method, or the following of one. */
    static Frame method(int op, String name, Map<String, Object> parameters) {
        return of(op, "", name, Map.of(), parameters.isEmpty() ? EMPTY : bytes(Json.write(parameters)));
    }

    /** The payload as a JSON object. */
    @SuppressWarnings("unchecked")
    Map<String, Object> result() {
        return payload.length == 0 ? new LinkedHashMap<>() : (Map<String, Object>) Json.read(payload);
    }

    @SuppressWarnings("unchecked")
    Map<String, Object> details() {
        return options.isEmpty() ? Map.of() : (Map<String, Object>) Json.read(bytes(options));
    }

    Answer answer() {
        return new Answer(peer, type, payload);
    }

    Frame withId(int id) {
        return new Frame(op, flags, id, number, peer, type, options, payload);
    }

    /** The head and the texts. The payload follows as it is. Throws DOOR_TOO_LARGE. */
    ByteBuffer encodeHead() {
        byte[][] texts = {bytes(peer), bytes(type), bytes(options)};
        long size = HEAD_BYTES + (long) payload.length;
        boolean isLong = false;
        for (byte[] text : texts) {
            size += text.length;
            isLong |= text.length > TEXT_BYTES_MAX;
        }
        if (isLong || size > BYTES_MAX)
            throw new MyelinException("DOOR_TOO_LARGE", "the message does not fit into a frame", "usage");
        ByteBuffer head = ByteBuffer.allocate((int) size - payload.length);
        head.putInt((int) size - 4).put((byte) op).put((byte) flags).putShort((short) texts[0].length);
        head.putInt(id).putInt(number).putShort((short) texts[1].length).putShort((short) texts[2].length);
        for (byte[] text : texts) head.put(text);
        return head.flip();
    }

    /** The length of the whole frame, which is what it costs of a credit. */
    int size() {
        return HEAD_BYTES + bytes(peer).length + bytes(type).length + bytes(options).length + payload.length;
    }

    static Frame read(ReadableByteChannel channel) throws IOException {
        ByteBuffer head = fill(channel, ByteBuffer.allocate(HEAD_BYTES));
        long rest = (head.getInt() & 0xffffffffL) + 4 - HEAD_BYTES;
        int op = head.get() & 0xff;
        int flags = head.get() & 0xff;
        int peerBytes = head.getShort() & 0xffff;
        int id = head.getInt();
        int number = head.getInt();
        int typeBytes = head.getShort() & 0xffff;
        int optionsBytes = head.getShort() & 0xffff;
        long payloadBytes = rest - peerBytes - typeBytes - optionsBytes;
        if (payloadBytes < 0 || rest > BYTES_MAX - HEAD_BYTES)
            throw new MyelinException("DOOR_PROTOCOL", "the agent sent an invalid frame", "protocol");
        ByteBuffer texts = fill(channel, ByteBuffer.allocate((int) (rest - payloadBytes)));
        byte[] payload = fill(channel, ByteBuffer.allocate((int) payloadBytes)).array();
        return new Frame(op, flags, id, number, text(texts, peerBytes), text(texts, typeBytes),
                text(texts, optionsBytes), payload);
    }

    private static ByteBuffer fill(ReadableByteChannel channel, ByteBuffer target) throws IOException {
        while (target.hasRemaining())
            if (channel.read(target) < 0) throw new EOFException("the agent has gone");
        return target.flip();
    }

    private static byte[] bytes(String text) {
        return text.isEmpty() ? EMPTY : text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(ByteBuffer source, int length) {
        byte[] bytes = new byte[length];
        source.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
