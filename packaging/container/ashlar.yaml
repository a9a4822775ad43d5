# The container's default configuration. Override it in conf.d/*.yaml or in the environment (ASHLAR_LOG_LEVEL=debug).
# The node listens on all IPv4 and IPv6 addresses of the container. Enable TLS (ASHLAR_SECURITY_MODE=required, ASHLAR_SECURITY_BUNDLE=FILE), or
# publish the ports only to trusted networks. The entrypoint repeats these addresses in case another file is mounted over this one.
node:
  data_directory: /var/lib/ashlar
listen:
  clients: '[::]:7311'
  admin: '[::]:7312'
  peers: '[::]:7313'
  background: '[::]:7314'
  http: '[::]:7315'
  # The HTTP API is off. To enable it, set ASHLAR_LISTEN_API=[::]:7316 and publish that port.
  insecure_without_tls: yes-i-know  # has no effect when TLS is required
