package org.ashlar.client;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** The validated options of a store. The timeout is in nanoseconds, and {@code tls} is null for plaintext. */
record Settings(List<Address> seeds, long timeout, Quorum quorum, String datacentre, int connections,
        Supplier<SSLContext> tls, Consumer<SSLParameters> tlsParameters, Map<String, String> addresses) {}
