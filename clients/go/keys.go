package ashlar

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"sync"
)

// The file names of the CA, the certificate and the key, as written by `ashlar cert client` and by cert-manager.
var keyFiles = [2][3]string{{"authority.crt", "client.crt", "client.key"}, {"ca.crt", "tls.crt", "tls.key"}}

// Keys loads the TLS certificates in a directory created by `ashlar cert client NAME`. A Store checks the files again for each new
// connection, so certificates can be renewed while the program runs.
func Keys(folder string) (*tls.Config, error) {
	keys := &keyFolder{path: folder}
	out := &tls.Config{MinVersion: tls.VersionTLS12, ClientSessionCache: keys}
	if err := keys.read(); err != nil {
		return nil, err
	}
	keys.use(out)
	return out, nil
}

// keyFolder holds the certificates of a directory. It poses as the ClientSessionCache of a tls.Config, so that a clone of the config still
// knows the directory. It caches no sessions, so each connection presents the current certificates.
type keyFolder struct {
	path    string
	mutex   sync.Mutex
	seen    [3]os.FileInfo
	trusted *x509.CertPool
	own     tls.Certificate
}

func (k *keyFolder) Get(string) (*tls.ClientSessionState, bool) { return nil, false }
func (k *keyFolder) Put(string, *tls.ClientSessionState)        {}

// read reloads the files if they have changed.
func (k *keyFolder) read() error {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	names := keyFiles[0]
	if _, err := os.Stat(filepath.Join(k.path, names[0])); err != nil {
		if _, err := os.Stat(filepath.Join(k.path, keyFiles[1][0])); err == nil {
			names = keyFiles[1]
		}
	}
	var paths [3]string
	var seen [3]os.FileInfo
	same := k.trusted != nil
	for at, name := range names {
		paths[at] = filepath.Join(k.path, name)
		facts, err := os.Stat(paths[at])
		if err != nil {
			return err
		}
		seen[at] = facts
		same = same && os.SameFile(facts, k.seen[at]) && facts.ModTime().Equal(k.seen[at].ModTime()) && facts.Size() == k.seen[at].Size()
	}
	if same {
		return nil
	}
	authority, err := os.ReadFile(paths[0])
	if err != nil {
		return err
	}
	own, err := tls.LoadX509KeyPair(paths[1], paths[2])
	if err != nil {
		return err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM(authority) {
		return rejected("%s contains no certificate", paths[0])
	}
	k.seen, k.trusted, k.own = seen, trusted, own
	return nil
}

func (k *keyFolder) use(config *tls.Config) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	config.RootCAs, config.Certificates = k.trusted, []tls.Certificate{k.own}
}

// tls returns the TLS configuration for a new connection to the node, or nil for plaintext.
func (n *node) tls() *tls.Config {
	given := n.caller.options.TLS
	if given == nil {
		return nil
	}
	out := given.Clone()
	if keys, is := given.ClientSessionCache.(*keyFolder); is {
		if err := keys.read(); err != nil {
			n.caller.print("the certificates in %s cannot be read, so the previous ones remain in use: %v", keys.path, err)
		}
		keys.use(out)
	}
	if out.ServerName == "" {
		out.ServerName = n.host
	}
	return out
}
