package ashlar

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"os"
	"regexp"
	"strings"
)

// tlsOfEnvironment builds the TLS configuration from the environment variables, or returns nil if they name no certificates.
func tlsOfEnvironment() (*tls.Config, error) {
	if bundle := os.Getenv("ASHLAR_TLS_BUNDLE"); strings.TrimSpace(bundle) != "" {
		return tlsOfBundle(bundle)
	}
	for _, name := range []string{"ASHLAR_TLS_DIR", "ASHLAR_KEYS"} {
		if folder := os.Getenv(name); folder != "" {
			return Keys(folder)
		}
	}
	return nil, nil
}

// badBundle returns the error for an unusable ASHLAR_TLS_BUNDLE. why must never quote the bundle, which contains a private key.
func badBundle(why string) error {
	return rejected("ASHLAR_TLS_BUNDLE %s. Set it to the output of `ashlar cert client NAME --bundle`", why)
}

// unwrapped undoes what platforms and editors do to a variable: they escape its line breaks once or twice, keep its quotes, or add a byte
// order mark.
func unwrapped(text string) string {
	return regexp.MustCompile(`\\+[rn]|["'\x{FEFF}]`).ReplaceAllString(text, "\n")
}

// fromBase64 decodes base64, ignoring white space and padding.
func fromBase64(text string) ([]byte, error) {
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(text), ""), "="))
}

// blocksOf returns the PEM blocks of the text, or of the text that it encodes in base64. It cannot use pem.Decode, because the line breaks
// may have become spaces or be missing.
func blocksOf(text string) (blocks []*pem.Block, err error) {
	text = unwrapped(text)
	if decoded, err := fromBase64(text); err == nil {
		text = unwrapped(string(decoded))
	}
	for _, part := range strings.Split(text, "-----BEGIN ")[1:] {
		label, rest, _ := strings.Cut(part, "-----")
		body, _, isComplete := strings.Cut(rest, "-----END "+label+"-----")
		if !isComplete {
			return nil, badBundle("contains an incomplete PEM block")
		} else if strings.Contains(label, "ENCRYPTED") || strings.Contains(body, ",ENCRYPTED") {
			return nil, badBundle("contains a private key that is protected by a password")
		}
		data, err := fromBase64(body)
		if err != nil {
			return nil, badBundle("contains a damaged PEM block")
		}
		blocks = append(blocks, &pem.Block{Type: label, Bytes: data})
	}
	if len(blocks) == 0 {
		return nil, badBundle("is neither PEM text nor the base64 encoding of PEM text")
	}
	return blocks, nil
}

// partsOf returns the bundle's private key as PEM text, and its certificates.
func partsOf(text string) (key []byte, certificates []*x509.Certificate, err error) {
	blocks, err := blocksOf(text)
	if err != nil {
		return nil, nil, err
	}
	for _, block := range blocks {
		switch {
		case block.Type == "CERTIFICATE":
			one, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, nil, badBundle("contains a damaged certificate")
			}
			certificates = append(certificates, one)
		case !strings.HasSuffix(block.Type, "PRIVATE KEY"):
		case key != nil:
			return nil, nil, badBundle("contains several private keys instead of one")
		default:
			key = pem.EncodeToMemory(block)
		}
	}
	if key == nil {
		return nil, nil, badBundle("contains no private key")
	}
	return key, certificates, nil
}

// tlsOfBundle uses the certificate that matches the key as the client's own, and trusts all others as CAs.
func tlsOfBundle(text string) (*tls.Config, error) {
	key, certificates, err := partsOf(text)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	var authorities []*x509.Certificate
	for _, one := range certificates {
		own, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: one.Raw}), key)
		if err != nil {
			authorities = append(authorities, one)
			config.RootCAs.AddCert(one)
		} else if own.Leaf = one; config.Certificates == nil {
			config.Certificates = []tls.Certificate{own}
		}
	}
	if config.Certificates == nil {
		return nil, badBundle("contains no certificate that belongs to its private key")
	} else if len(authorities) == 0 {
		return nil, badBundle("contains no CA certificate")
	}
	addIntermediates(&config.Certificates[0], authorities)
	return config, nil
}

// addIntermediates adds the intermediate CAs to the client's certificate chain, because a node may know only the root CA.
func addIntermediates(own *tls.Certificate, authorities []*x509.Certificate) {
	last := own.Leaf
	for range authorities {
		for _, one := range authorities {
			if one != last && !bytes.Equal(one.RawSubject, one.RawIssuer) && last.CheckSignatureFrom(one) == nil {
				own.Certificate, last = append(own.Certificate, one.Raw), one
				break
			}
		}
	}
}
