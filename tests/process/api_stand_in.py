"""Stands in for the API server of Kubernetes in the tests that CI runs. It has the objects of the release `ashlar` in the namespace `shop`."""

import http.server
import json
import ssl
import threading

from certificates import Authority
from network import inside

STATEFULSET = "/apis/apps/v1/namespaces/shop/statefulsets/ashlar"
CLAIMS = "/api/v1/namespaces/shop/persistentvolumeclaims/"


def status(code, message="refused by the test"):
    return code, {"kind": "Status", "code": code, "message": message}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        code, answer = self.server.api.answer(self.command, self.path, self.headers, body and json.loads(body))
        answer = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
        self.send_response(code)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_PATCH = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class ApiStandIn:
    """Listens on the last of the machines, and gives its address to all containers. With `issuer`, its CA is an intermediate one. Call close()
    afterwards."""

    def __init__(self, machines, names=None, issuer=None):
        self.machines, self.token = machines, "first-token"
        self.replicas, self.ready, self.version = 3, 3, 1
        self.scripted = {}  # A status and a body for a method and a path, which replace the usual answer.
        self.requests = []
        self.server_names = []  # The name that each TLS handshake has asked for, or None.
        address = machines.addresses[-1]
        self.authority = Authority(machines.workspace.file("api-%d" % id(self)), issuer=issuer)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.sni_callback = lambda _socket, name, _context: self.server_names.append(name)
        context.load_cert_chain(*reversed(self.authority.issue("api", "node", "serverAuth", names or "IP:" + address)))
        with inside(machines.network.namespaces[-1]):
            self.server = http.server.socketserver.ThreadingTCPServer((address, 0), Handler)
        self.server.api, self.server.daemon_threads, self.server.handle_error = self, True, lambda *_: None
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        machines.everywhere = {"KUBERNETES_SERVICE_HOST": address, "KUBERNETES_SERVICE_PORT": str(self.server.server_address[1])}

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def give_account(self, pod):
        self.machines.give_account(pod, "ashlar-account", self.token + "\n", self.authority.certificate)

    def answer(self, method, path, headers, body):
        self.requests.append((method, path))
        if headers["Authorization"] != "Bearer " + self.token:
            return status(401, "Unauthorized")
        if (method, path) in self.scripted:
            return self.scripted[method, path]
        if (method, path) == ("GET", STATEFULSET):
            return 200, {"kind": "StatefulSet", "metadata": {"resourceVersion": str(self.version)}, "spec": {"replicas": self.replicas},
                         "status": {"replicas": self.replicas, "readyReplicas": self.ready}}
        if (method, path, headers["Content-Type"]) == ("PATCH", STATEFULSET + "/scale", "application/merge-patch+json"):
            if body["metadata"]["resourceVersion"] != str(self.version):
                return status(409)
            self.replicas, self.version = body["spec"]["replicas"], self.version + 1
            return 200, {"kind": "Scale"}
        if method == "DELETE" and path.startswith(CLAIMS):
            return 200, {"kind": "PersistentVolumeClaim"}
        return status(404, "not found")
