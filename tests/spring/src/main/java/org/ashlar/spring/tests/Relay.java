package org.ashlar.spring.tests;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/** Forwards connections to the test's node, and can inspect requests and drop responses. */
final class Relay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final AtomicReference<String> wanted = new AtomicReference<>();
    private final List<Socket> clients = new CopyOnWriteArrayList<>();
    private volatile Runnable afterDrop;
    private volatile boolean dropsAll;
    private volatile Predicate<String> filter = request -> true;

    Relay(String node) throws IOException {
        int port = Integer.parseInt(node.substring(node.indexOf(':') + 1));
        start(() -> {
            try {
                while (true) {
                    connect(listener.accept(), new Socket(InetAddress.getLoopbackAddress(), port));
                }
            } catch (IOException e) {
                // The relay has been closed.
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Drops the response to the next request that contains this text, and then runs the action. */
    void dropResponseTo(String text, Runnable action) {
        afterDrop = action;
        wanted.set(text);
    }

    void dropAllResponses(boolean isOn) {
        dropsAll = isOn;
    }

    /** Passes each request to the filter, with one character for each byte. If the filter returns false, the connection is cut. */
    void filterRequests(Predicate<String> isForwarded) {
        filter = isForwarded;
    }

    void closeConnections() {
        for (Socket client : clients) {
            try {
                client.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void connect(Socket client, Socket node) {
        clients.add(client);
        AtomicBoolean dropsNext = new AtomicBoolean();
        start(() -> copy(client, node, request -> {
            if (!filter.test(request)) {
                closeConnections();
                return false;
            }
            String text = wanted.get();
            dropsNext.set(text != null && request.contains(text) && wanted.compareAndSet(text, null));
            return true;
        }));
        start(() -> copy(node, client, response -> {
            boolean isDropped = dropsNext.getAndSet(false);
            if (isDropped) {
                afterDrop.run();
            }
            return !isDropped && !dropsAll;
        }));
    }

    private static void copy(Socket from, Socket to, Predicate<String> isForwarded) {
        byte[] buffer = new byte[65536];
        try (from; to) {
            for (int count; (count = from.getInputStream().read(buffer)) > 0;) {
                if (isForwarded.test(new String(buffer, 0, count, StandardCharsets.ISO_8859_1))) {
                    to.getOutputStream().write(buffer, 0, count);
                }
            }
        } catch (IOException e) {
            // One side has closed the connection.
        }
    }

    private static void start(Runnable work) {
        Thread thread = new Thread(work);
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
