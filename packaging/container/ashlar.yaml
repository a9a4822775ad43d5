# What a container starts with. Settings in conf.d/*.yaml beside this file and in the environment win (ASHLAR_LOG_LEVEL=debug).
# It listens at all its addresses, of IPv4 and of IPv6, since its network is its own. Give it keys (ASHLAR_SECURITY_MODE=required, ASHLAR_SECURITY_BUNDLE=FILE), or
# publish only the ports that strangers may reach. The entrypoint repeats these addresses for the case that another file is mounted over this one.
node:
  data_directory: /var/lib/ashlar
listen:
  clients: '[::]:7311'
  admin: '[::]:7312'
  peers: '[::]:7313'
  background: '[::]:7314'
  http: '[::]:7315'
  insecure_without_tls: yes-i-know  # counts only without keys
