package org.ashlar.client;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A connection to a node, which serves one request at a time.
 *
 * <p>The socket belongs to a channel, because an interrupt then ends a blocked call, which it does not with a plain socket. The
 * interrupt also closes the channel.
 */
final class Connection {
    /** The extra time for a node's own timeout error to arrive. */
    private static final long GRACE = 100 * Time.MILLISECOND;
    private static final long TIME_PER_ADDRESS = 250 * Time.MILLISECOND;
    private static final int MAX_FRAME_BYTES = 512 << 20;
    private static final int BUFFER_BYTES = 16 << 10;
    /** The JDK copies through a direct buffer that each thread keeps, so large transfers are split. */
    private static final int MAX_TRANSFER_BYTES = 64 << 10;
    /** A request of this size fits into the empty send buffer of a socket, so writing it cannot block. */
    private static final int UNBLOCKED_BYTES = 8 << 10;

    /** No byte of the response has arrived in time. The connection can be reused once that response has been discarded. */
    static final class LateResponse extends SocketTimeoutException {
        private static final long serialVersionUID = 1;
    }

    final WireWriter request = new WireWriter();
    Hello hello;
    long lastUsed;
    boolean isFromPool;
    private final Background background;
    private final SocketChannel channel;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private Socket socket;
    private InputStream input;
    private OutputStream output;
    private int sequence;

    private Connection(Background background, SocketChannel channel) {
        this.background = background;
        this.channel = channel;
    }

    /** Connects to the first address of the host that accepts, without sending hello. {@code tls} is null for plaintext. */
    static Connection open(Background background, Address address, SSLContext tls, Consumer<SSLParameters> adjust, String certifiedHost, long until)
            throws IOException {
        InetAddress[] candidates = InetAddress.getAllByName(address.host());
        for (int i = 0;; i++) {
            boolean isLast = i == candidates.length - 1;
            StandardProtocolFamily family = candidates[i] instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
            Connection connection = null;
            try {
                connection = new Connection(background, SocketChannel.open(family));
                long end = isLast ? until + GRACE : Math.min(until, Time.now() + TIME_PER_ADDRESS);
                connection.channel.socket().connect(new InetSocketAddress(candidates[i], address.port()), millisUntil(end));
                connection.prepare(tls, adjust, certifiedHost, address.port(), until + GRACE);
                return connection;
            } catch (IOException | RuntimeException e) {
                if (connection != null) {
                    connection.close();
                }
                if (isLast) {
                    throw e;
                }
            }
        }
    }

    private void prepare(SSLContext tls, Consumer<SSLParameters> adjust, String certifiedHost, int port, long until) throws IOException {
        socket = channel.socket();
        socket.setTcpNoDelay(true);
        socket.setKeepAlive(true);
        if (tls != null) {
            SSLSocket secure = (SSLSocket) tls.getSocketFactory().createSocket(socket, certifiedHost, port, true);
            SSLParameters parameters = secure.getSSLParameters();
            adjust.accept(parameters);
            parameters.setEndpointIdentificationAlgorithm("HTTPS"); // Without this, any certificate of the CA would pass for this node.
            secure.setSSLParameters(parameters);
            secure.setSoTimeout(millisUntil(until));
            secure.startHandshake();
            socket = secure;
        }
        input = socket.getInputStream();
        output = socket.getOutputStream();
    }

    /** Starts a request, and returns the writer for its fields. */
    WireWriter begin(Method method) {
        sequence = sequence % Integer.MAX_VALUE + 1;
        request.begin(method, sequence);
        return request;
    }

    /** Sends the request and reads its response. After any exception but {@link LateResponse}, the connection must be closed. */
    <T> WireReader.Reply<T> exchange(long until, WireReader.Struct<T> success) throws IOException {
        request.end();
        if (request.size() <= UNBLOCKED_BYTES) {
            output.write(request.array(), 0, request.size());
        } else {
            writeLarge(until + GRACE);
        }
        return receive(until + GRACE, success);
    }

    /** A socket has no write timeout, so a timer closes it if the node stops reading. */
    private void writeLarge(long until) throws IOException {
        Future<?> timer = background.schedule(this::close, until);
        try {
            for (int offset = 0; offset < request.size(); offset += MAX_TRANSFER_BYTES) {
                output.write(request.array(), offset, Math.min(MAX_TRANSFER_BYTES, request.size() - offset));
            }
        } catch (IOException e) {
            throw Time.now() >= until ? new SocketTimeoutException() : e;
        } finally {
            timer.cancel(false);
            request.shrink();
        }
    }

    <T> WireReader.Reply<T> receive(long until, WireReader.Struct<T> success) throws IOException {
        byte[] frame = buffer;
        int filled;
        try {
            filled = read(frame, 0, until);
        } catch (SocketTimeoutException e) {
            throw new LateResponse();
        }
        while (filled < Integer.BYTES) {
            filled += read(frame, filled, until);
        }
        int size = ByteBuffer.wrap(frame).getInt();
        if (size < 0 || size > MAX_FRAME_BYTES) {
            throw new ProtocolException("malformed response: it claims to have " + Integer.toUnsignedString(size) + " bytes");
        }
        int total = Integer.BYTES + size;
        while (filled < total) {
            if (filled == frame.length) { // The frame grows as its bytes arrive, because the length prefix may be wrong.
                frame = Arrays.copyOf(frame, (int) Math.min(total, 4L * filled));
            }
            filled += read(frame, filled, until);
        }
        if (filled > total) {
            throw new ProtocolException("malformed response: more bytes follow it");
        }
        lastUsed = Time.now();
        return new WireReader(ByteBuffer.wrap(frame, Integer.BYTES, size)).reply(sequence, success);
    }

    private int read(byte[] target, int offset, long until) throws IOException {
        socket.setSoTimeout(millisUntil(until));
        int count = input.read(target, offset, Math.min(MAX_TRANSFER_BYTES, target.length - offset));
        if (count < 0) {
            throw new EOFException("the node closed the connection");
        }
        return count;
    }

    /** The result is at least 1, because a socket takes 0 to mean no timeout. */
    private static int millisUntil(long until) {
        return (int) Math.max(1, (until - Time.now() + Time.MILLISECOND - 1) / Time.MILLISECOND);
    }

    /** Whether an idle connection is still open. It becomes readable only when the node closes it. */
    boolean isAlive() {
        try {
            channel.configureBlocking(false);
            boolean isQuiet = channel.read(ByteBuffer.allocate(1)) == 0;
            channel.configureBlocking(true);
            return isQuiet;
        } catch (IOException e) {
            return false;
        }
    }

    /** Closes the channel directly, because closing a TLS socket writes to it and can block. */
    void close() {
        try {
            channel.close();
        } catch (IOException e) {
            // The connection is being discarded, so its failure no longer matters.
        }
    }
}
