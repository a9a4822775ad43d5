package org.ashlar.client;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;

/** Builds TLS contexts from PEM text. */
final class Tls {
    private Tls() {}

    /** Returns the source of contexts that the environment variables name, or null if they name none. */
    static Supplier<SSLContext> fromEnvironment(Log log) {
        String bundle = System.getenv("ASHLAR_TLS_BUNDLE");
        if (bundle != null && !bundle.isBlank()) {
            SSLContext context = fromBundle(bundle);
            return () -> context;
        }
        for (String variable : List.of("ASHLAR_TLS_DIR", "ASHLAR_KEYS")) {
            String directory = System.getenv(variable);
            if (directory != null && !directory.isEmpty()) {
                return new TlsDirectory(Path.of(directory), log);
            }
        }
        return null;
    }

    private static SSLContext fromBundle(String bundle) {
        String text = unescape(bundle);
        byte[] decoded = Pem.decodeBase64(text);
        text = decoded == null ? text : unescape(new String(decoded, StandardCharsets.UTF_8));
        try {
            Pem pem = new Pem(text);
            if (!pem.hasKey() && pem.certificates.isEmpty()) {
                throw new GeneralSecurityException("is neither PEM text nor the base64 encoding of PEM text");
            }
            return context(pem, null);
        } catch (GeneralSecurityException | IOException e) {
            throw new RejectedException("ASHLAR_TLS_BUNDLE " + e.getMessage() + ". Set it to the output of `ashlar cert client NAME --bundle`");
        }
    }

    /** Undoes what platforms and editors do to a variable: they escape its line breaks, keep its quotes, or add a byte order mark. */
    private static String unescape(String text) {
        return text.replaceAll("\\\\+[rn]|[\"'\\x{FEFF}]", "\n");
    }

    /** Presents the certificate that matches the key. It trusts {@code authorities}, or all other certificates if that is null. */
    static SSLContext context(Pem identity, List<X509Certificate> authorities) throws GeneralSecurityException, IOException {
        if (!identity.hasKey()) {
            throw new GeneralSecurityException("contains no private key");
        }
        PrivateKey key = null;
        List<X509Certificate> chain = new ArrayList<>();
        List<X509Certificate> others = new ArrayList<>();
        for (X509Certificate certificate : identity.certificates) {
            PrivateKey matching = identity.keyFor(certificate);
            if (matching == null) {
                others.add(certificate);
            } else if (key == null) {
                key = matching;
                chain.add(certificate);
            }
        }
        List<X509Certificate> trusted = authorities == null ? others : authorities;
        if (key == null) {
            throw new GeneralSecurityException("contains no certificate that belongs to its private key");
        } else if (trusted.isEmpty()) {
            throw new GeneralSecurityException("contains no CA certificate");
        }
        addIntermediates(chain, others);
        KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
        anchors.load(null, null);
        for (X509Certificate authority : trusted) {
            anchors.setCertificateEntry("ca" + anchors.size(), authority);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(anchors);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {new Identity(key, chain.toArray(new X509Certificate[0]))}, trust.getTrustManagers(), null);
        return context;
    }

    /** A node may know only the root CA, so the client sends the CAs in between. */
    private static void addIntermediates(List<X509Certificate> chain, List<X509Certificate> candidates) {
        for (int i = 0; i < chain.size(); i++) {
            for (X509Certificate candidate : candidates) {
                boolean isRoot = candidate.getSubjectX500Principal().equals(candidate.getIssuerX500Principal());
                if (!isRoot && !chain.contains(candidate) && isSignedBy(chain.get(i), candidate)) {
                    chain.add(candidate);
                    break;
                }
            }
        }
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Presents the client's certificate whichever CAs the node names, so that the node can say what is wrong with it. */
    private static final class Identity extends X509ExtendedKeyManager {
        private static final String ALIAS = "client";

        private final PrivateKey key;
        private final X509Certificate[] chain;

        Identity(PrivateKey key, X509Certificate[] chain) {
            this.key = key;
            this.chain = chain;
        }

        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return Arrays.asList(keyTypes).contains(key.getAlgorithm()) ? ALIAS : null;
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return key.getAlgorithm().equals(keyType) ? new String[] {ALIAS} : null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return chain.clone();
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return null;
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return null;
        }
    }
}
