package org.ashlar.client;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** The certificates and the private key of some PEM text. Its exceptions never quote the text, which contains a secret. */
final class Pem {
    private static final String BEGIN = "-----BEGIN ";
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 1, 0};

    final List<X509Certificate> certificates = new ArrayList<>();
    private byte[] key;
    private boolean isPkcs8;

    /** Parses PEM text, whose line breaks may be missing. The message of an exception continues a sentence that names the text. */
    Pem(String text) throws GeneralSecurityException {
        for (int begin = text.indexOf(BEGIN); begin >= 0; begin = text.indexOf(BEGIN, begin + 1)) {
            int labelEnd = text.indexOf("-----", begin + BEGIN.length());
            String label = labelEnd < 0 ? "" : text.substring(begin + BEGIN.length(), labelEnd);
            int end = labelEnd < 0 ? -1 : text.indexOf("-----END " + label + "-----", labelEnd + 5);
            if (end < 0) {
                throw new GeneralSecurityException("contains an incomplete PEM block");
            }
            add(label, text.substring(labelEnd + 5, end));
        }
    }

    /** Decodes base64 with any white space and padding, or returns null. */
    static byte[] decodeBase64(String text) {
        try {
            return Base64.getDecoder().decode(text.replaceAll("[\\s=]", ""));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private void add(String label, String body) throws GeneralSecurityException {
        if (label.contains("ENCRYPTED") || body.contains(",ENCRYPTED")) {
            throw new GeneralSecurityException("contains a private key that is protected by a password");
        }
        byte[] data = decodeBase64(body);
        if (data == null) {
            throw new GeneralSecurityException("contains a damaged PEM block");
        } else if (label.equals("CERTIFICATE")) {
            try {
                certificates.add((X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(data)));
            } catch (CertificateException e) {
                throw new GeneralSecurityException("contains a damaged certificate");
            }
        } else if (label.endsWith("PRIVATE KEY")) {
            if (key != null) {
                throw new GeneralSecurityException("contains several private keys instead of one");
            }
            key = data;
            isPkcs8 = label.equals("PRIVATE KEY");
        }
    }

    boolean hasKey() {
        return key != null;
    }

    /** Returns the private key if it belongs to this certificate, and otherwise null. */
    PrivateKey keyFor(X509Certificate certificate) {
        PublicKey publicKey = certificate.getPublicKey();
        String algorithm = publicKey.getAlgorithm();
        try {
            PrivateKey candidate = KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(isPkcs8 ? key : toPkcs8(publicKey)));
            Signature signature = Signature.getInstance(switch (algorithm) {
                case "RSA" -> "SHA256withRSA";
                case "EC" -> "SHA256withECDSA";
                default -> algorithm;
            });
            signature.initSign(candidate);
            signature.update((byte) 0);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update((byte) 0);
            return signature.verify(signed) ? candidate : null;
        } catch (GeneralSecurityException e) {
            return null; // The key is of another type.
        }
    }

    /**
     * Wraps an "RSA PRIVATE KEY" or an "EC PRIVATE KEY", which cert-manager writes by default and the JDK cannot read. The identifier
     * of the algorithm is the first element of the encoded public key.
     */
    private byte[] toPkcs8(PublicKey publicKey) {
        byte[] encoded = publicKey.getEncoded();
        int start = 2 + (encoded[1] < 0 ? encoded[1] & 0x7F : 0);
        byte[] algorithm = Arrays.copyOfRange(encoded, start, start + 2 + (encoded[start + 1] & 0x7F));
        return der(SEQUENCE, VERSION_0, algorithm, der(OCTET_STRING, key));
    }

    private static byte[] der(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        int size = content.size();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (size > 0xFF) {
            out.write(0x82);
            out.write(size >> 8);
        } else if (size > 0x7F) {
            out.write(0x81);
        }
        out.write(size);
        out.writeBytes(content.toByteArray());
        return out.toByteArray();
    }
}
