package org.ashlar.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Supplies the TLS context for a directory of certificates, and loads the files again when they have changed. */
final class TlsDirectory implements Supplier<SSLContext> {
    // The names of the CA, the certificate and the key.
    private static final List<String> ASHLAR_FILES = List.of("authority.crt", "client.crt", "client.key");
    private static final List<String> CERT_MANAGER_FILES = List.of("ca.crt", "tls.crt", "tls.key");

    private final Path directory;
    private final Log log;
    private final ReentrantLock lock = new ReentrantLock();
    private List<String> loaded = List.of();
    private SSLContext context;

    TlsDirectory(Path directory, Log log) {
        this.directory = directory;
        this.log = log;
        try {
            reloadIfChanged();
        } catch (IOException | GeneralSecurityException e) {
            throw new RejectedException(ErrorCode.INVALID_REQUEST, describe(e) + ". Create it with `ashlar cert client NAME`", e);
        }
    }

    @Override
    public SSLContext get() {
        lock.lock();
        try {
            reloadIfChanged();
            return context;
        } catch (IOException | GeneralSecurityException e) { // A renewal may have replaced only some of the files so far.
            log.warn("certificates", describe(e) + ", so the previous certificates remain in use", null);
            return context;
        } finally {
            lock.unlock();
        }
    }

    private void reloadIfChanged() throws IOException, GeneralSecurityException {
        boolean isCertManager = !Files.exists(directory.resolve(ASHLAR_FILES.get(0))) && Files.exists(directory.resolve(CERT_MANAGER_FILES.get(0)));
        List<String> texts = new ArrayList<>();
        for (String name : isCertManager ? CERT_MANAGER_FILES : ASHLAR_FILES) {
            texts.add(Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1));
        }
        if (!texts.equals(loaded)) {
            // One file may be a copy of the other and contain both the certificate and the key.
            String identity = texts.get(1).equals(texts.get(2)) ? texts.get(1) : texts.get(1) + "\n" + texts.get(2);
            context = Tls.context(new Pem(identity), new Pem(texts.get(0)).certificates);
            loaded = texts;
        }
    }

    private String describe(Exception failure) {
        String problem = failure instanceof IOException ? "cannot be read (" + failure + ")" : failure.getMessage();
        return "the TLS directory " + directory + " " + problem;
    }
}
