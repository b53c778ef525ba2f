package myelin.jni;

import java.io.File;
import java.nio.charset.StandardCharsets;

/**
 * An agent, by way of the C package. Only one thread uses it at a time, so give it a thread of its own, on
 * Android a HandlerThread, and call {@link #poll} there. Handlers run inside the other methods.
 */
public final class Agent implements AutoCloseable {
    static {
        System.loadLibrary("myelin_jni");
    }

    /** Returns the answer to a request. For a message, it is ignored. */
    public interface Handler {
        byte[] handle(String peer, String type, byte[] payload);
    }

    private long pointer;

    private Agent(long pointer) {
        this.pointer = pointer;
    }

    /** Starts an agent inside this program. It keeps its keys and mail in the folder. */
    public static Agent embedded(File home, String name) throws AgentException {
        return new Agent(embed(text(home.getPath()), text(name)));
    }

    /** Starts an agent in another process, with the flags of the command myelin door. */
    public static Agent start(String... flags) throws AgentException {
        byte[][] words = new byte[flags.length][];
        for (int i = 0; i < flags.length; i++) words[i] = text(flags[i]);
        return new Agent(create(words));
    }

    /** Connects with a running agent at its Unix socket. */
    public static Agent connect(String path) throws AgentException {
        return new Agent(connect(text(path)));
    }

    /** The agent id, by which peers know the agent. */
    public synchronized String id() {
        return id(open());
    }

    /** Stores a message, which the peer gets when it can be reached, also after a restart. */
    public synchronized void mail(String peer, String type, byte[] payload) throws AgentException {
        mail(open(), text(peer), text(type), payload);
    }

    /** Calls a method of the agent, such as "peers". The parameters and the result are JSON. */
    public synchronized String call(String method, String parameters) throws AgentException {
        return call(open(), text(method), text(parameters));
    }

    public synchronized void send(String peer, String type, byte[] payload) throws AgentException {
        send(open(), text(peer), text(type), payload);
    }

    public synchronized byte[] request(String peer, String type, byte[] payload, int timeoutMs)
            throws AgentException {
        return request(open(), text(peer), text(type), payload, timeoutMs);
    }

    /** Handles messages, requests and mail of the type. */
    public synchronized void setCallback(String type, Handler handler) throws AgentException {
        setCallback(open(), text(type), handler);
    }

    /** Returns a token with which one other agent can join this one. An embedded agent has none. */
    public synchronized String invite() throws AgentException {
        return new String(invite(open()), StandardCharsets.UTF_8);
    }

    public synchronized void join(String token) throws AgentException {
        join(open(), text(token));
    }

    /** Waits for messages and handles them. Returns their number. */
    public synchronized int poll(int timeoutMs) throws AgentException {
        return poll(open(), timeoutMs);
    }

    @Override
    public synchronized void close() {
        if (pointer != 0) destroy(pointer);
        pointer = 0;
    }

    private long open() {
        if (pointer == 0) throw new IllegalStateException("the agent is closed");
        return pointer;
    }

    /** C wants UTF-8 with a zero byte at the end. */
    private static byte[] text(String text) {
        return (text + '\0').getBytes(StandardCharsets.UTF_8);
    }

    private static native long create(byte[][] flags) throws AgentException;

    private static native long embed(byte[] home, byte[] name) throws AgentException;

    private static native String id(long agent);

    private static native void mail(long agent, byte[] peer, byte[] type, byte[] payload) throws AgentException;

    private static native String call(long agent, byte[] method, byte[] parameters) throws AgentException;

    private static native long connect(byte[] path) throws AgentException;

    private static native void send(long agent, byte[] peer, byte[] type, byte[] payload) throws AgentException;

    private static native byte[] request(long agent, byte[] peer, byte[] type, byte[] payload, int timeoutMs)
            throws AgentException;

    private static native void setCallback(long agent, byte[] type, Handler handler) throws AgentException;

    private static native byte[] invite(long agent) throws AgentException;

    private static native void join(long agent, byte[] token) throws AgentException;

    private static native int poll(long agent, int timeoutMs) throws AgentException;

    private static native void destroy(long agent);
}
