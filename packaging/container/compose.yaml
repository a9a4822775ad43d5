# A three-node cluster on one machine. Build the image with packaging/container/build, then run:
#   docker compose up --detach
#   docker compose exec n1 ashlar status
x-node: &node
  image: ashlar
  environment:
    ASHLAR_CLUSTER_SEEDS: n1:7314,n2:7314
    ASHLAR_CLUSTER_INITIAL_SIZE: 3
  restart: unless-stopped
  stop_grace_period: 90s

services:
  n1:
    <<: *node
    hostname: n1
    volumes: [n1:/var/lib/ashlar]
    ports: ["127.0.0.1:7311:7311", "127.0.0.1:7312:7312"]
  n2:
    <<: *node
    hostname: n2
    volumes: [n2:/var/lib/ashlar]
  n3:
    <<: *node
    hostname: n3
    volumes: [n3:/var/lib/ashlar]

volumes: {n1: , n2: , n3: }
