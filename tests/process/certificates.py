"""Creates valid and invalid keys and certificates with openssl. The valid ones resemble those of `ashlar cert`."""

import os
import ssl
import subprocess

CLUSTER = "ashlar"

# Settings for cases that do not test the handshake timeout. A client on a busy machine may need more than the default five
# seconds.
SLOW_HANDSHAKES = {"limits__handshake_timeout": "1 h"}


def openssl(*arguments):
    done = subprocess.run(["openssl", *arguments], capture_output=True, text=True, check=False)
    if done.returncode:
        raise AssertionError("openssl %s: %s" % (" ".join(arguments), done.stderr))
    return done.stdout


def read(path):
    with open(path, encoding="ascii") as text:
        return text.read()


def serial_of(certificate):
    return openssl("x509", "-noout", "-serial", "-in", certificate).strip().split("=")[1]


class Authority:
    """A cluster's CA, with its files in a directory of its own. With `issuer` it is an intermediate CA, and `more` is passed to
    issue()."""

    def __init__(self, folder, cluster=CLUSTER, issuer=None, **more):
        self.folder, self.cluster = folder, cluster
        os.makedirs(folder)
        self.key, self.certificate = self.at("authority.key"), self.at("authority.crt")
        if issuer:
            made = issuer.issue("%s issuer" % cluster, "authority", "serverAuth,clientAuth\nbasicConstraints=critical,CA:TRUE", **more)
            os.rename(made[0], self.key)
            os.rename(made[1], self.certificate)
            return
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "3650",
                "-keyout", self.key, "-out", self.certificate, "-subj", "/O=%s/CN=%s authority" % (cluster, cluster))

    def at(self, name):
        return os.path.join(self.folder, name)

    def issue(self, name, kind="client", usage="clientAuth", names="", begins=None, ends=None, cluster=None, curve="P-256",
              subject=None, serial=None):
        """Returns the paths of a private key and a certificate. Dates have the form 20270131000000Z. With dates, `subject` and
        `serial` have no effect."""
        key, request, certificate = (self.at("%s-%s.%s" % (kind.replace("/", "-"), name, end)) for end in ("key", "csr", "crt"))
        extensions = self.at("extensions")
        with open(extensions, "w", encoding="ascii") as out:
            out.write("extendedKeyUsage=%s\n" % usage + ("subjectAltName=%s\n" % names if names else ""))
        openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:" + curve, "-nodes", "-keyout", key, "-out", request,
                "-subj", subject or "/O=%s/OU=%s/CN=%s" % (cluster or self.cluster, kind, name))
        if begins or ends:
            self.issue_dated(request, certificate, extensions, begins or "20200101000000Z", ends or "20990101000000Z")
        else:
            openssl("x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key, "-days", "365",
                    "-extfile", extensions, "-out", certificate, *(["-set_serial", "0x" + serial] if serial else []))
        os.chmod(key, 0o600)
        return key, certificate

    def issue_dated(self, request, certificate, extensions, begins, ends):
        """Signs with `openssl ca`, the only command that accepts explicit dates."""
        for name in ("index", "index.attr"):
            with open(self.at(name), "w", encoding="ascii"):
                pass
        config = self.at("ca.conf")
        with open(config, "w", encoding="ascii") as out:
            out.write("[ca]\ndefault_ca=own\n[own]\ndatabase=%s\nnew_certs_dir=%s\nrand_serial=yes\ndefault_md=sha256\n"
                      "policy=any\n[any]\norganizationName=optional\norganizationalUnitName=optional\ncommonName=optional\n"
                      % (self.at("index"), self.folder))
        openssl("ca", "-batch", "-notext", "-config", config, "-in", request, "-out", certificate, "-cert",
                self.certificate, "-keyfile", self.key, "-startdate", begins, "-enddate", ends, "-extfile", extensions)

    def revocation_list(self, serials, issued, released=(), delta=False, part=None):
        """Returns the path of a CRL in PEM format. `issued` has the form 20260131000000Z, and `part` names the distribution
        point."""
        with open(self.at("revoked"), "w", encoding="ascii") as out:
            for serial in [*serials, *released]:
                out.write("R\t20990101000000Z\t200101000000Z%s\t%s\tunknown\t/CN=%s\n"
                          % (",removeFromCRL" if serial in released else "", serial, serial))
        with open(self.at("crl.conf"), "w", encoding="ascii") as out:
            out.write("[ca]\ndefault_ca=own\n[own]\ndatabase=%s\ndefault_md=sha256\ncrl_extensions=more\n[more]\n" % self.at("revoked"))
            out.write("2.5.29.27=critical,ASN1:INTEGER:1\n" if delta else "")
            out.write("issuingDistributionPoint=critical,@part\n[part]\nfullname=URI:urn:%s\n" % part if part else "")
        openssl("ca", "-gencrl", "-config", self.at("crl.conf"), "-cert", self.certificate, "-keyfile", self.key,
                "-crl_lastupdate", issued, "-crl_nextupdate", "20990101000000Z", "-out", self.at("list.pem"))
        return self.at("list.pem")

    def with_chain(self, files):
        """Appends this CA's certificate to a certificate that it has issued, for peers that trust only the root CA."""
        with open(files[1], "a", encoding="ascii") as out:
            out.write(read(self.certificate))
        return files

    def bundle(self, node="node1", path=None, **more):
        """Writes a node's key, its certificate and the CA certificate into one file, and returns its path."""
        key, certificate = self.issue(node, "node", "serverAuth,clientAuth",
                                      "DNS:%s,DNS:localhost,IP:127.0.0.1,IP:::1" % node, **more)
        path = path or self.at("node-%s.pem" % node)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as out:
            out.write(read(key) + read(certificate) + read(self.certificate))
        return path

    def context(self, files=None):
        """Returns an SSL context for a client that trusts this CA and presents the given key and certificate."""
        out = ssl.create_default_context(cafile=self.certificate)
        if files:
            key, certificate = files
            out.load_cert_chain(certificate, key)
        return out


def client_context(folder):
    """Returns an SSL context for a client with the files from `ashlar cert client`."""
    out = ssl.create_default_context(cafile=os.path.join(folder, "authority.crt"))
    out.load_cert_chain(os.path.join(folder, "client.crt"), os.path.join(folder, "client.key"))
    return out
