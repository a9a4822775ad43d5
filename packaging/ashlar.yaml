# Configuration of this node. `ashlard --explain` describes every setting, and `ashlard --print-default-config` prints the
# defaults. Put your own settings here or in conf.d/*.yaml, which package upgrades never touch.
#
# By default the node runs on its own and listens only on loopback. To form a cluster, set cluster.name, cluster.seeds,
# cluster.initial_size, node.name and the listen addresses before the first start.
#
# To enable the HTTP API, set listen.api to 127.0.0.1:7316, restart the node, and run `ashlar token create USER`. An address
# other than loopback needs TLS.
node:
  data_directory: /var/lib/ashlar
